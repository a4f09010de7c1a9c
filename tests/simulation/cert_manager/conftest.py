"""Builders for cert-manager's objects."""

from __future__ import annotations
