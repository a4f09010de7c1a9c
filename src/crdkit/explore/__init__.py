"""``crdkit explore``: takes an operator through many histories, and compares each result with a fresh install."""
