"""An etcd store with kube-apiserver's key layout, which several servers can share."""
