"""Implements the batch API group: CronJob and Job."""
