"""The rules shared by workloads: the kinds in the core, apps and batch groups that have a pod template."""
