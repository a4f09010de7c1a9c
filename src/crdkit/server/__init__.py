"""The API server: `run` assembles it, and `app` defines the handler chain that every request passes through."""
