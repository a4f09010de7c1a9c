"""``crdkit explore``: takes an operator through many histories, and compares each result with a fresh install.

``plans`` chooses the histories, ``runs`` turns each into a trace, and ``verdicts`` evaluates the traces.
"""
