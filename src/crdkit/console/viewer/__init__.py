"""Shows a trace file in the web console, without an API server."""
