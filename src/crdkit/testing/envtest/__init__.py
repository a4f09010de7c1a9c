"""Stand-ins for the ``kube-apiserver`` and ``etcd`` programs that envtest and fabric8's kube-api-test start."""
