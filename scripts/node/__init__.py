"""Records how pods live on a real node, and compares any cluster with the recordings."""
