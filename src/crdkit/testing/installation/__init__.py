"""Installs manifests in a running server, for ``crdkit run``, ``crdkit ui``, ``crdkit explore`` and `Server.apply`.

`steps.to_steps` decides what happens and in which order, with the rules in `order`. It does not touch the server.
`installer.Installer` then runs those steps and returns a report. Each caller has a subclass that sends the objects.
"""
