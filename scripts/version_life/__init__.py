"""Takes CRDs through the four releases that replace a version, on a real control plane, with their usual clients."""
