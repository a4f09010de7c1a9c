"""Reads the state of a cluster for ``--against cluster:``. Only GET requests are sent.

`connection` asks for the release and the APIs before anything is rendered. `objects` then reads what the manifests
would update or be affected by, and `hiding` replaces the values of Secrets. `state` has the other facts, such as the
Namespaces that are missing and the objects that the user may not read.
"""
