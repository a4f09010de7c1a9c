"""Compares two definitions of one CRD, and gives each change its final verdict.

A *release* here is the step from the old definition to the new one. Only `charts` uses the word in Helm's sense.

`crds` is the entry point. It compares the names and the storage settings, and checks added and removed versions.
`versions` compares a version that both definitions have: it gets the differences from `schema`, and asks `proofs` for
an example of each. `mismatches` compares each version with the storage version of the same definition, and reports the
disagreements that are new, such as a field that v2 gains and v1 lacks. `rule_gaps` does the same for the CEL
rules of the served versions.

Two modules depend on how the CRD is installed, and `revisions` calls them. `charts` predicts whether ``helm upgrade``
deletes or skips the CRD. `legacy` handles old CRDs that a cluster would no longer create.
"""
