"""The HTTP side of the API server.

The `run` module starts and stops a server. The `app` module lists the steps that every request passes through, such
as authentication and authorization.
"""
