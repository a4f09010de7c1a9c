"""Tools that check CRDs and custom resources without a server.

They share `manifests` (reading files), `dry_run` (the server's write pipeline) and `report` (output).
"""
