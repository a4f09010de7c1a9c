"""``crdkit versions test``: sends custom resources through the conversion of a CRD, and reports what goes wrong."""
