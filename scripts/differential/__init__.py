"""Sends the same random histories of requests to crdkit and to a real kube-apiserver, and reports differences."""
