"""Installs manifests in a running server, for ``crdkit run``, ``crdkit ui``, ``crdkit explore`` and `Server.apply`.

`steps.to_steps` decides what happens and in which order, with the rules in `order`. It does not touch the server.
`installer.Installer` then runs those steps. The callers differ in how they send an object and report a problem.
"""
