"""The interface through which long operations report their progress."""

from typing import Final


class Progress:
    """Receives the progress of a long operation. This base class ignores it."""

    def begin(self, description: str, total: int = 0) -> None:
        """Start a new phase of ``total`` steps; 0 means that the number is unknown."""

    def advance(self, steps: int = 1) -> None:
        """Count some completed steps. A long step can count 0, to show that it is still running."""


NO_PROGRESS: Final = Progress()
