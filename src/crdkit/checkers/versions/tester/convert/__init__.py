"""Sends an object through the conversion, as a server would."""
