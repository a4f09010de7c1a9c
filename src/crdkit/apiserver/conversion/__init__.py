"""Convert custom resources between the versions of a CRD: by apiVersion alone, by webhook or by a Python function."""
