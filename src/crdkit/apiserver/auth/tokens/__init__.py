"""The optional ways to authenticate a bearer token."""
