"""Warns when a configMap, secret, downwardAPI or projected volume would write two files to overlapping paths."""

from collections.abc import Iterator
from typing import Final

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.validation import names

_KINDS: Final = {
    "configMap": "ConfigMap",
    "secret": "Secret",
    "downwardAPI": "DownwardAPI",
    "serviceAccountToken": "ServiceAccountToken",
}
_MAX_FILES: Final = 100
"""Files are compared in pairs, so only this many are checked in each volume."""


def overlapping_file_warnings(volume: JsonObject) -> Iterator[str]:
    """Warn about each pair of paths in a volume that are equal, or of which one is inside the other."""
    for kind in volume.keys() & _KINDS.keys():
        for pair in _overlaps([(item["path"], "") for item in volume[kind].get("items", ())]):
            yield f'volume "{volume["name"]}" ({_describe(kind, volume[kind])}): overlapping paths: {pair}'
    if not (sources := volume.get("projected", {}).get("sources")):
        return
    if not all(sources):
        yield f'volume "{volume["name"]}" (Projected) has no sources provided'
    files = [
        (item["path"], f" ({_describe(kind, source[kind])})")
        for source in sources
        for kind in source.keys() & _KINDS.keys()
        for item in ([source[kind]] if "path" in source[kind] else source[kind].get("items", ()))
    ]
    for pair in _overlaps(files):
        yield f'volume "{volume["name"]}" (Projected): overlapping paths: {pair}'


def _describe(kind: str, source: JsonObject) -> str:
    name = source.get("name") or source.get("secretName")
    return f"{_KINDS[kind]} {fmt.quote(name[: names.SUBDOMAIN_LIMIT])}" if name else _KINDS[kind]


def _overlaps(files: list[tuple[str, str]]) -> Iterator[str]:
    """Find the file paths in a volume that collide, and yield a phrase such as ``"a" with "a/b"`` for each pair.

    ``files`` holds ``(path, origin)`` pairs. The origin, such as ``(Secret "tls")``, is printed after the path.
    """
    directories = [(f"{path.rstrip('/')}/", origin) for path, origin in files[:_MAX_FILES]]
    for index, (path, origin) in enumerate(directories):
        for earlier, earlier_origin in directories[:index]:
            if path.startswith(earlier) or earlier.startswith(path):
                yield f"{fmt.quote(earlier[:-1])}{earlier_origin} with {fmt.quote(path[:-1])}{origin}"
