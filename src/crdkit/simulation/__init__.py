"""A cluster without containers: workload controllers, a scheduler, a kubelet and a volume provisioner."""
