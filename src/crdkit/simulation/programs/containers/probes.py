"""Repeats a probe, and counts its results against its thresholds.

See https://kubernetes.io/docs/concepts/configuration/liveness-readiness-startup-probes/.
"""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import suppress
from typing import Final

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.simulation.programs.containers.actions import Failure

_SHORTEST_PAUSE: Final = 0.025
_LONGEST_PAUSE: Final = 1.0
"""The bounds of the pause between early attempts, in seconds. It is a tenth of the time that they have taken."""


class Prober:
    """Runs the ``probe`` of a container by calling ``attempt``, and passes each failure that counts to ``report``."""

    def __init__(
        self, probe: JsonObject, attempt: Callable[[], Awaitable[Failure | None]], report: Callable[[Failure], None]
    ) -> None:
        self._probe = probe
        self._attempt = attempt
        self._report = report
        self._successes = 0
        self._failures = 0
        self.last_failure: Failure | None = None
        """The failure of the last attempt, even an early one."""

    async def wait_for_initial_delay(self, skip: asyncio.Event | None = None) -> None:
        """Wait for the probe's initialDelaySeconds, or until ``skip`` is set."""
        with suppress(TimeoutError):
            async with asyncio.timeout(self._probe.get("initialDelaySeconds", 0)):
                await (skip or asyncio.Event()).wait()

    async def results(self, *, is_eager: bool) -> AsyncIterator[bool]:
        """Yield whether the probe passes, each time that enough attempts in a row have had the same result.

        A probe that ``is_eager`` is also attempted early, between its periods, until it first succeeds. The failure
        of an early attempt does not count, since a kubelet might not have made it.
        """
        loop = asyncio.get_running_loop()
        began = loop.time()
        due = began
        if is_eager:
            due += self._probe["periodSeconds"]
        while True:
            is_due = not is_eager or loop.time() >= due
            started = loop.time()
            self.last_failure = failure = await self._attempt()
            if failure is None:
                is_eager = False
            if is_due or failure is None:
                due = started + self._probe["periodSeconds"]
                if self._reaches_threshold(failure):
                    yield failure is None
            pause = due - loop.time()
            if is_eager:
                early_pause = max((loop.time() - began) / 10, _SHORTEST_PAUSE)
                pause = min(pause, early_pause, _LONGEST_PAUSE)
            await asyncio.sleep(pause)

    def _reaches_threshold(self, failure: Failure | None) -> bool:
        if failure is None:
            self._failures = 0
            self._successes += 1
            return bool(self._successes >= self._probe["successThreshold"])
        self._report(failure)
        if failure.is_error:
            return False
        self._successes = 0
        self._failures += 1
        return bool(self._failures >= self._probe["failureThreshold"])
