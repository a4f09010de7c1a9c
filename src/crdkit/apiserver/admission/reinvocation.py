"""Track which mutating webhooks or policies must run again under ``reinvocationPolicy: IfNeeded``."""

from collections.abc import Hashable

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import deep_equal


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
        """Start a round of mutation, scheduling reruns if ``obj`` has changed since the previous round ended.

        For example, if a webhook changed the object after the policies ran, the policies with ``reinvocationPolicy:
        IfNeeded`` must run again.
        """
        if self.is_second_pass and not deep_equal(self._output, obj):
            self.record_change()

    def end(self, obj: JsonObject | None) -> None:
        """Remember the object at the end of a round of mutation, so that the next round can detect changes to it."""
        self._output = obj

    def record_change(self) -> None:
        """Record that the object was mutated.

        Every webhook or policy that has already run and has ``reinvocationPolicy: IfNeeded`` must now run again.
        """
        self.changed = True
        self._pending |= self._invoked
        self._invoked.clear()

    def record_invocation(self, key: Hashable, spec: JsonObject) -> None:
        """Record that a webhook or policy has run, so that it runs again if the object is changed afterwards.

        ``key`` identifies it. Nothing is recorded unless its ``spec`` has ``reinvocationPolicy: IfNeeded``.
        """
        if spec.get("reinvocationPolicy") == "IfNeeded":
            self._invoked.add(key)

    def skips(self, key: Hashable) -> bool:
        """Return whether to skip the mutating webhook or policy identified by ``key``.

        The first round of mutation skips nothing. The second skips all but those scheduled to run again.
        """
        return self.is_second_pass and key not in self._pending
