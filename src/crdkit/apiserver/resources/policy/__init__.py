"""Implements the policy API group: PodDisruptionBudget."""
