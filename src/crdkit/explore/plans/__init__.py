"""Chooses the histories to try, from the scenario and the reference. The most promising come first."""
