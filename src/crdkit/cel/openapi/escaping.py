"""Escaping of property names as CEL identifiers: ``a-b`` becomes ``a__dash__b``."""

import re
from typing import Final

from crdkit.apimachinery.gocompat.lru import cache_short_strings
from crdkit.cel.parser.tokens import RESERVED

_SPECIAL: Final = {"__": "__underscores__", ".": "__dot__", "-": "__dash__", "/": "__slash__"}
_EXPAND: Final = re.compile(r"__|[-./]")
_ALLOWED: Final = re.compile(r"\A[A-Za-z_./-][A-Za-z0-9_./-]*+\Z")
_ESCAPED: Final = re.compile(r"__[^_]++__")
_NAMES: Final = {"underscores": "__", "dot": ".", "dash": "-", "slash": "/"}


@cache_short_strings
def escape(name: str) -> str | None:
    """Return the CEL identifier for a property name: ``a-b`` gives ``a__dash__b``.

    Returns None if the name cannot be escaped, as with ``a b``.
    """
    if name in RESERVED:
        return f"__{name}__"
    if not _ALLOWED.match(name):
        return None
    return _EXPAND.sub(lambda match: _SPECIAL[match[0]], name)


@cache_short_strings
def unescape(identifier: str) -> str | None:
    """Return the property name for a CEL identifier (``a-b`` for ``a__dash__b``), or None if an escape is invalid."""
    position, parts = 0, list[str]()
    for match in _ESCAPED.finditer(identifier):
        word = match[0][2:-2]
        name = _NAMES.get(word)
        if name is None:
            if word not in RESERVED or match[0] != identifier:
                return None
            name = word
        parts += (identifier[position : match.start()], name)
        position = match.end()
    return "".join(parts) + identifier[position:]
