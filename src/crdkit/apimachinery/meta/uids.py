"""Object UIDs and other random identifiers."""

from __future__ import annotations

import uuid


def new_uid() -> str:
    """Return a random (version 4) UUID."""
    return str(uuid.uuid4())
