"""``crdkit versions serve``: a conversion webhook for a real cluster, which calls a Python function.

`server` listens until it is stopped, with the TLS context of `certificate`. `application` reads each request, and
passes it to the `Responder` that crdkit's own servers use too.
"""
