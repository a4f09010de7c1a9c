"""Keeps the patch release from which each part of a version was recorded, in ``tests/compat/releases.json``."""

import json
from collections.abc import Collection
from typing import Final

from scripts.support import ROOT

FILE: Final = ROOT / "tests/compat/releases.json"


def minor(release: str) -> str:
    """Return the version of a patch release, such as ``1.37`` for ``1.37.2`` or ``1.37.0-rc.1``."""
    return ".".join(release.split(".")[:2])


def nearest(kube: str, versions: Collection[str]) -> str:
    """Return the newest of some versions that is not newer than ``kube``, or else the oldest."""
    return max((version for version in versions if version <= kube), default=min(versions))


def read() -> dict[str, dict[str, str]]:
    """Return the patch releases by version and part, as in ``{"1.37": {"apply": "1.37.2"}}``."""
    return json.loads(FILE.read_bytes())


def recorded_from(kube: str, part: str) -> str | None:
    """Return the patch release from which a part of a version was recorded, or None if it was not."""
    return read().get(kube, {}).get(part)


def mark_recorded(release: str, part: str) -> None:
    """Note that the recordings of a part now come from a patch release."""
    releases = read()
    releases.setdefault(minor(release), {})[part] = release
    FILE.write_text(json.dumps(releases, indent=2, sort_keys=True) + "\n", encoding="utf-8")
