"""The search for example objects that prove a change breaking."""
