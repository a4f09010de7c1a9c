"""The API server: HTTP, authentication, admission, the registry of resources, storage and the built-in controllers.

The `run` module starts and stops a server. The `app` module lists the steps that every request passes through, such
as authentication and authorization. `cluster_components` is all that the server knows of a simulated cluster.
"""
