"""Controllers: background reconciliation of CRDs, namespaces, owner references, roles and migrations."""
