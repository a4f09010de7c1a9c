"""The named rules by which a difference is no finding. ``table`` has them all, and the other modules their tests."""
