"""Reads, summarizes and saves the traces of servers, to explain a failed test."""

from typing import Final

TITLE: Final = "what the API server saw"
"""The heading of a summary."""
