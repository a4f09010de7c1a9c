"""Serves the logs, exec and port-forward of simulated pods, over HTTP, WebSocket and SPDY."""
