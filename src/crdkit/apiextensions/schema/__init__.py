"""The OpenAPI schemas of CRDs.

`compiled.CompiledSchema` prunes, defaults and validates custom resources. `checks` validates the schema itself.
"""
