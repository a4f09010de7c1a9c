"""The workload controllers. They react to the status of pods and Nodes, as on a real cluster."""
