"""The web console: a read-only gateway to a server for browsers, and the offline tools behind its views.

``static`` holds the built front end, whose sources are in the repository's ``console`` directory.
"""
