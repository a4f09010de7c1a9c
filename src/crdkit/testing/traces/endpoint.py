"""Serves ``GET /crdkit/summary``, with which a test in any language asks for its own summary."""

from __future__ import annotations

import os
import time
from collections import Counter
from collections.abc import Iterable
from datetime import datetime
from typing import TYPE_CHECKING, Final, override

from crdkit.apimachinery.meta.offload import run_in_thread
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.endpoints.messages import HttpResponse
from crdkit.apiserver.test_hooks.control import PREFIX, ControlHandler, check_types
from crdkit.testing.traces import TITLE

if TYPE_CHECKING:
    from crdkit.apiserver.run import Server
    from crdkit.apiserver.settings import Settings
    from crdkit.simulation.simulation import Simulation
    from crdkit.testing.traces.reading import Section

PATH: Final = f"{PREFIX}summary"
_MAX_SECONDS_AHEAD: Final = 60
"""How far ``since`` may lie in the future. A time in milliseconds lies much further."""


class SummaryHandler(ControlHandler):
    """Responds with the summary of a period, and saves the trace of that period in the cache directory."""

    def __init__(self, simulation: Simulation | None, server: Server, settings: Settings) -> None:
        self._simulation = simulation
        self._server = server
        self._settings = settings
        self._started = time.time()
        self._titles: Counter[str] = Counter()

    @override
    async def route(self, method: str, path: str, parameters: JsonObject) -> HttpResponse | None:
        if (method, PREFIX + path) != ("GET", PATH):
            return None
        # Most runs pass, and never need these.
        from crdkit.testing.traces import files, live, summary  # noqa: PLC0415
        from crdkit.testing.traces.scope import Scope  # noqa: PLC0415

        check_types(parameters, {"since": (str,), "test": (str,), "namespace": (str,)})
        since = _parse_time(parameters.get("since", ""))
        title = parameters.get("test") or f"since {parameters['since']}"
        self._titles[title] += 1
        if self._titles[title] > 1:  # The command for an earlier test with this title must not open this one.
            title += f" ({self._titles[title]})"
        scope = Scope(since, parameters.get("namespace", ""))
        section = live.LiveSection(self._server, self._settings, self._simulation, title, scope=scope)
        capture = await section.capture(has_failed=True)

        def explain() -> list[str]:
            trace_file = files.default_path(self._started, os.getpid(), of_tests=True)
            footer = files.save_test(trace_file, capture.title, capture.lines, capture.logs)
            return [f"crdkit: {TITLE}", *summary.render(capture.summarize(), footer), ""]

        return HttpResponse("\n".join(await run_in_thread(explain)).encode(), content_type="text/plain; charset=utf-8")


def was_asked(sections: Iterable[Section]) -> bool:
    """Return whether a test has got its own summary, so that one of the whole run would only repeat it."""
    lines = (line for section in sections for line in section.lines)
    return any(getattr(line, "path", "") == PATH and getattr(line, "code", 0) == 200 for line in lines)


def _parse_time(text: str) -> float:
    """Return a time in Unix seconds or in RFC 3339. Raises `ValueError`."""
    usage = "since must be a past time in Unix seconds or in RFC 3339, such as 2027-01-05T10:00:00.250Z"
    try:
        # The plus sign of a time zone arrives as a space if the client has not escaped it.
        moment = datetime.fromisoformat(text.replace(" ", "+")) if ":" in text else None
        seconds = moment.timestamp() if moment else float(text)
    except (ValueError, OverflowError) as error:
        raise ValueError(usage) from error
    if (moment and not moment.tzinfo) or not 0 <= seconds <= time.time() + _MAX_SECONDS_AHEAD:
        raise ValueError(usage)
    return seconds
