"""Implements the flowcontrol.apiserver.k8s.io API group: FlowSchema and PriorityLevelConfiguration."""
