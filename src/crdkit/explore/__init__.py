"""``crdkit explore``: runs an operator once per fault, and compares the results with those of undisturbed runs."""
