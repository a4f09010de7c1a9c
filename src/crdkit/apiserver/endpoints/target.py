"""Decodes the path and query of a request target, following Go's ``net/url``."""

import re
from typing import Final
from urllib.parse import unquote

from crdkit.apimachinery.gocompat.lru import cache_short_strings
from crdkit.apiserver.registry.request import NO_QUERY, Query

_INVALID_ESCAPE: Final = re.compile(r"%(?![0-9A-Fa-f]{2})")
_MAX_PARAMETERS: Final = 10_000
"""Go ignores the whole of a query that has more, counting empty ones."""


class MalformedPathError(ValueError):
    """The path contains an invalid percent escape."""


def split(target: bytes) -> tuple[str, Query]:
    """Return the decoded path and the query of ``/path?query``. Raises `MalformedPathError`."""
    path, _, query = target.partition(b"?")
    return decode_path(path), parse_query(query)


def decode_path(raw: bytes) -> str:
    """Decode the percent escapes of a path. Raises `MalformedPathError`."""
    path = raw.decode("utf-8", "replace")
    if "%" not in path:
        return path
    if _INVALID_ESCAPE.search(path):
        raise MalformedPathError(path)
    return unquote(path)


def parse_query(raw: bytes) -> Query:
    """Parse a query string, skipping parameters that contain a semicolon or an invalid escape."""
    return _parse_query(raw.decode("utf-8", "replace")) if raw else NO_QUERY


@cache_short_strings
def _parse_query(query: str) -> Query:
    if query.count("&") >= _MAX_PARAMETERS:
        return NO_QUERY
    if ";" in query or "%" in query:
        query = "&".join(pair for pair in query.split("&") if ";" not in pair and not _INVALID_ESCAPE.search(pair))
    return Query.parse(query)
