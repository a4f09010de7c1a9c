"""Notices whether programs are still doing their start-up work, by their requests and their use of the CPU."""

from collections import Counter, deque
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Final

from crdkit.apiserver.endpoints.messages import HttpRequest
from crdkit.simulation.supervision import usage

SAMPLE_SECONDS: Final = 0.05
QUIET_SAMPLES: Final = 7
"""The number of samples in a row for which programs must be quiet. Go's clients poll their caches every 0.1 seconds."""
_MAX_BUSY_SAMPLES: Final = 2
"""An idle program wakes up now and then."""
_BUSY_CPU_SECONDS: Final = 0.015
_MAX_REPEATS: Final = 3
"""A request that is repeated more often, such as the renewal of a Lease, is routine and not start-up work."""
_MAX_DISTINCT_REQUESTS: Final = 100_000


class Requests:
    """Counts the requests of programs that are start-up work."""

    def __init__(self) -> None:
        self._repeats: Counter[int] = Counter()
        self._in_progress = 0
        self._is_new = False

    def restart(self) -> None:
        """Forget the requests so far."""
        self._repeats.clear()
        self._is_new = False

    @contextmanager
    def handling(self, request: HttpRequest) -> Iterator[None]:
        """Note that a program's request is being handled in the block."""
        key = hash((request.user.name, request.info.verb, request.path))
        if len(self._repeats) >= _MAX_DISTINCT_REQUESTS:
            self._repeats.clear()
        self._repeats[key] += 1
        is_work = self._repeats[key] <= _MAX_REPEATS
        if is_work:
            self._in_progress += 1
        try:
            yield
        finally:
            if is_work:
                self._in_progress -= 1
            # All objects of a resource are created at one path, and each is new.
            has_created = request.info.verb == "create" and request.changed and request.info.resource != "events"
            self._is_new |= is_work or has_created

    def take_activity(self) -> bool:
        """Return whether a request is in progress, or has been since the last call."""
        is_active = self._is_new or self._in_progress > 0
        self._is_new = False
        return is_active


class Processes:
    """Follows whether some processes are computing, or would be if the machine were not busy."""

    def __init__(self) -> None:
        self._seconds = 0.0
        self._samples: deque[bool] = deque(maxlen=QUIET_SAMPLES)

    def add(self, measured: usage.Usage) -> None:
        """Record whether the processes were busy since the previous sample. Call this every `SAMPLE_SECONDS`."""
        self._samples.append(measured.is_runnable or measured.seconds - self._seconds > _BUSY_CPU_SECONDS)
        self._seconds = measured.seconds

    @property
    def are_busy(self) -> bool:
        """Whether the processes were busy in more of the last samples than idle programs are."""
        return self._samples.count(True) > _MAX_BUSY_SAMPLES
