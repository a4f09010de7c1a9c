"""YAML encoding as in sigs.k8s.io/yaml: sorted keys, quotes only where needed, and lines folded at 80 columns."""

import math
import re
from collections.abc import Iterator
from typing import Any, Final

import yaml as pyyaml

from crdkit.apimachinery.gocompat import fmt, numeric
from crdkit.apimachinery.gocompat.yaml.scalars import format_non_finite, is_timestamp, resolve

_Emitter: Any = getattr(pyyaml, "CSafeDumper", pyyaml.SafeDumper)
_BASE_60: Final = re.compile(r"[-+]?[0-9][0-9_]*(?::[0-5]?[0-9])+(?:\.[0-9_]*)?")
_KEY_PARTS: Final = re.compile(r"\d+|\D")


def encode(value: Any) -> bytes:
    """Encode a JSON value as YAML. This takes milliseconds per 10 kB, so use a worker thread for large values."""
    document: str = pyyaml.emit(_document(value), Dumper=_Emitter, allow_unicode=True)
    return (document.removesuffix("...\n") if document.endswith("\n...\n") else document).encode()


def _document(value: Any) -> Iterator[pyyaml.Event]:
    yield from (pyyaml.StreamStartEvent(), pyyaml.DocumentStartEvent())
    pending = [value]
    while pending:
        item = pending.pop()
        if isinstance(item, dict):
            yield pyyaml.MappingStartEvent(None, None, implicit=True, flow_style=False)
            pending.append(pyyaml.MappingEndEvent())
            for key in sorted(item, key=_natural_order, reverse=True):
                pending += item[key], key
        elif isinstance(item, list):
            yield pyyaml.SequenceStartEvent(None, None, implicit=True, flow_style=False)
            pending += pyyaml.SequenceEndEvent(), *reversed(item)
        else:
            yield item if isinstance(item, pyyaml.Event) else _scalar(item)
    yield from (pyyaml.DocumentEndEvent(), pyyaml.StreamEndEvent())


def _natural_order(key: str) -> list[tuple[int, int, str]]:
    """Return a sort key that orders map keys as go-yaml does, with ``a2`` before ``a10``.

    Digits sort before punctuation, and punctuation before letters.
    """
    return [
        (0, numeric.parse_decimal(part), part) if part.isdecimal() else (2 if part.isalpha() else 1, 0, part)
        for part in _KEY_PARTS.findall(key)
    ]


def _scalar(value: Any) -> pyyaml.ScalarEvent:
    style = None
    if isinstance(value, str):
        style = "|" if "\n" in value else '"' if _needs_quotes(value) else None
    elif value is None:
        value = "null"
    else:
        value = fmt.format_value(value) if math.isfinite(value) else format_non_finite(value)
    return pyyaml.ScalarEvent(None, None, (True, True), value, style=style)


def _needs_quotes(string: str) -> bool:
    """Return whether a string, such as ``yes`` or ``1.5``, needs quotes for YAML to read it back as a string."""
    return not isinstance(resolve(string), str) or bool(_BASE_60.fullmatch(string) or is_timestamp(string))
