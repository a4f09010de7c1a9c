"""Service (v1), including the allocation of cluster IPs and node ports."""
