"""Works out how the API server would respond to a write, without running one. Implements `crdkit.CRD`."""
