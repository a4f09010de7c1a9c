"""Track which mutating webhooks or policies must run again under ``reinvocationPolicy: IfNeeded``."""

from __future__ import annotations

from collections.abc import Hashable

from crdkit.meta.types import JsonObject
from crdkit.meta.values import deep_equal


class Reinvocation:
    """The state of one mutating plugin across the two passes over a request."""

    def __init__(self) -> None:
        self.is_second_pass = False
        self.changed = False
        self._invoked: set[Hashable] = set()
        self._pending: set[Hashable] = set()
        self._output: JsonObject | None = None

    def begin(self, obj: JsonObject | None) -> None:
        """Start a pass, recording a change if another plugin has modified the object since this one ran."""
        if self.is_second_pass and not deep_equal(self._output, obj):
            self.record_change()

    def end(self, obj: JsonObject | None) -> None:
        """Remember the object as this plugin left it, so that `begin` can detect changes by other plugins.

        No copy is needed, because mutations replace the object instead of modifying it.
        """
        self._output = obj

    def record_change(self) -> None:
        """Record an object change, and schedule the ``IfNeeded`` webhooks or policies run so far to run again."""
        self.changed = True
        self._pending |= self._invoked
        self._invoked.clear()

    def record_invocation(self, key: Hashable, spec: JsonObject) -> None:
        """Remember a webhook or policy that has run, if its spec asks for reinvocation."""
        if spec.get("reinvocationPolicy") == "IfNeeded":
            self._invoked.add(key)

    def skips(self, key: Hashable) -> bool:
        """Return whether the current pass must skip a webhook or policy."""
        return self.is_second_pass and key not in self._pending
