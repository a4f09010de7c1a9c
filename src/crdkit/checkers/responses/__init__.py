"""Turns the API server's response to a manifest into findings, for every checker that submits manifests.

`results` gives each error and warning of a response its line and its severity. `unknown_kinds` supplies the response
for a kind that the server does not serve, which kubectl reports without sending a request. `crds` uses both to pick
the valid CRDs out of an input, for the checkers that analyze CRDs.
"""
