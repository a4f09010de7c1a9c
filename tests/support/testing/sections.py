"""Builds sections of a trace line by line, so that a test can choose their times."""

import json
import re
from typing import Any, Final

from crdkit.testing.traces import reading, summary

START: Final = 1_800_000_000
_CLOCK: Final = re.compile(r"\d\d:\d\d:\d\d\.\d{3}")
_KITE: Final = {"group": "example.com", "resource": "kites", "namespace": "default", "name": "a"}


def without_clock(text: str) -> list[str]:
    """Return the lines of a summary without their indentation and first time, and with ``T`` for other times."""
    return [_CLOCK.sub("T", line.strip()).removeprefix("T ") for line in text.splitlines()]


class SectionBuilder:
    """Collects lines about Kites, by default about ``default/a``. Times are seconds since the start."""

    def __init__(self, **fields: Any) -> None:
        self._header = {"type": "section", "time": START, "controllers": True, "simulate": True, **fields}
        self._lines: list[dict[str, Any]] = []
        self._existing: set[str] = set()
        self.revision = 0

    def add(self, line_type: str, time: float, **fields: Any) -> None:
        self._lines.append({"type": line_type, "time": START + time, **_KITE, **fields})

    def request(self, time: float, verb: str, code: int = 200, client: str = "suite", **fields: Any) -> None:
        manager = "" if verb in ("get", "list", "watch") else client
        defaults = {"origin": "network", "user": "admin", "manager": manager, "notFound": code == 404}
        self.add("request", time, verb=verb, code=code, client=client, **(defaults | fields))

    def poll(self, start: float, end: float, interval: float = 0.5, code: int = 200, **fields: Any) -> None:
        """Add reads from ``start`` to ``end``, both included."""
        for number in range(round((end - start) / interval) + 1):
            self.request(start + number * interval, fields.get("verb", "get"), code, **_without(fields, "verb"))

    def write(self, time: float, content: dict[str, Any] | None, manager: str = "operator", **fields: Any) -> None:
        """Add a change that leaves an object with some ``content``, or deletes it."""
        names = _KITE | fields
        key = f"{names['resource']}/{names['namespace']}/{names['name']}"
        operation = "update" if key in self._existing else "create"
        self._existing.add(key)
        self.revision += 1
        line = {"kind": "Kite", "origin": "network", "user": "admin", "manager": manager, "revision": self.revision}
        if content is None:
            operation = "delete"
            self._existing.remove(key)
        else:
            metadata = {"namespace": names["namespace"], "name": names["name"], **content.get("metadata", {})}
            line["object"] = content | {"metadata": metadata}
        self.add("change", time, key=key, operation=operation, **(line | {"verb": operation} | fields))

    def build(self, end: float = 0) -> reading.Section:
        lines = [
            self._header,
            *sorted(self._lines, key=lambda line: line["time"]),
            {"type": "end", "time": START + end},
        ]
        return reading.parse(json.dumps(line).encode() + b"\n" for line in lines)[0]

    def summary(self, end: float = 0) -> list[str]:
        """Return the summary as `without_clock` does."""
        return without_clock("\n".join(summary.render(summary.summarize([self.build(end)]))))


def _without(fields: dict[str, Any], name: str) -> dict[str, Any]:
    return {key: value for key, value in fields.items() if key != name}
