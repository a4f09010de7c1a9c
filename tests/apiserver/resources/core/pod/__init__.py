"""Tests of pods and pod templates."""
