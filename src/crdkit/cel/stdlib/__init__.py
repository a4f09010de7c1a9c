"""The CEL standard library, and the optional type.

This file imports no module of the package: two threads that import the package and such a module would deadlock.
"""
