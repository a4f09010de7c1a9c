"""Installs manifests for ``crdkit run`` and ``crdkit explore``, in the order that hooks and operators require."""
