"""Converts managedFields to the new version, so that each field manager keeps its fields. See `entry_conversion`."""
