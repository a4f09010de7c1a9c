"""The operations that differ between operating systems."""
