"""Implements the resources that the server serves, with one package for each built-in API group.

`custom` implements custom resources, and `registry` keeps track of all served resources.
"""
