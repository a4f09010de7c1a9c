"""The network layer: sockets, TLS and uvicorn. It can serve any ASGI application."""
