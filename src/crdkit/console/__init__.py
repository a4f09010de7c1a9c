"""The web console, which gives a browser read-only access to an API server, crdkit's CRD tools and traces.

``static`` holds the built front end, whose sources are in the repository's ``console`` directory.
"""
