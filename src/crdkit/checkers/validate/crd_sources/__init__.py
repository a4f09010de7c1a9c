"""Finds the CRDs that the input lacks, in the places that ``--crds`` names."""
