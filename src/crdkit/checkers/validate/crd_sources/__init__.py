"""Finds the CRDs that the input lacks, in the places that ``--crds`` names.

`library` tries the places in order, for each kind that the manifests use. A place is either a *collection*, such as a
directory or a cluster, whose files are all read and searched, or a *catalog* (`catalog`): a template such as
``crds/{group}/{kind}.yaml``, from which only the files for the kinds in use are read or downloaded.

A catalog may have JSON Schemas in place of CRDs, which `json_schemas` converts. `crd_cache` validates each CRD that is
found, and keeps the result for later runs.
"""
