"""Passes requests on to other servers: extension API servers, kubelets, and the programs in pods."""
