"""The objects that an API server creates for itself at start-up."""
