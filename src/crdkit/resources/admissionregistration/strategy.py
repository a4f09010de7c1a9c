"""What all kinds that configure admission have in common."""

from __future__ import annotations

from functools import partial
from typing import Final

from crdkit.resources.admissionregistration import reserved
from crdkit.resources.builtin.strategy import NEW_RULES, Behaviour

configuring: Final = partial(
    Behaviour,
    metadata=NEW_RULES,
    unconditional_update=False,
    warnings=reserved.warnings,
    counts_generations=True,
)
"""Makes the behaviour of such a kind, of what is its own."""
