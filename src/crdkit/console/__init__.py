"""The web console, which gives a browser read-only access to an API server and to crdkit's offline CRD tools.

``static`` holds the built front end, whose sources are in the repository's ``console`` directory.
"""
