"""Implements the autoscaling API group: HorizontalPodAutoscaler."""
