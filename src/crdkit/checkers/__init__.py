"""Tools that check manifests and CRDs without a running server.

`manifests` reads their input, `dry_run` gives them the server's write pipeline, and `report` formats their findings.
"""
