"""Implements the API verbs (get, list, watch, create, update, patch, delete) once for all kinds.

This is the counterpart of kube-apiserver's generic registry. Start reading at `pipeline`. The rules of individual
kinds are in `crdkit.apiserver.resources`.
"""
