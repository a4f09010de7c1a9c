"""Track which mutating webhooks or policies must run again under ``reinvocationPolicy: IfNeeded``."""

from __future__ import annotations

from collections.abc import Hashable

from crdkit.meta.types import JsonObject
from crdkit.meta.values import deep_equal


class Reinvocation:
    """Tracks which mutating webhooks or policies must run a second time for one request.

    One with ``reinvocationPolicy: IfNeeded`` runs again if the object changed after its first run. The webhook
    plugin and the policy plugin each have their own instance.
    """

    def __init__(self) -> None:
        self.is_second_pass = False
        self.changed = False
        self._invoked: set[Hashable] = set()
        self._pending: set[Hashable] = set()
        self._output: JsonObject | None = None

    def begin(self, obj: JsonObject | None) -> None:
        """Note that a plugin (webhooks or policies) is about to run on ``obj``.

        If the other plugin has changed the object since this one's first pass, its ``IfNeeded`` members run again.
        """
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
        """Note that the webhook or policy ``key`` has run, so that a later change can make it run again.

        This has no effect unless its ``spec`` has ``reinvocationPolicy: IfNeeded``.
        """
        if spec.get("reinvocationPolicy") == "IfNeeded":
            self._invoked.add(key)

    def skips(self, key: Hashable) -> bool:
        """Return whether this is the second round of mutation and a webhook or policy does not need to run again."""
        return self.is_second_pass and key not in self._pending
