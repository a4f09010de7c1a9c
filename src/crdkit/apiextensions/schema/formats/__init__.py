"""The ``format`` keyword: which formats each Kubernetes version recognizes, and how strings are checked."""
