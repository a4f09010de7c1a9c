"""Reads, summarizes and saves the traces of servers, to explain a failed test."""
