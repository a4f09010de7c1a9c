"""Checks what no single request to a server would show: how the objects of the input fit together."""
