"""Finds the references in a chart's ``values.schema.json`` files that Helm must not follow."""

from __future__ import annotations

import io
import os
import re
import tarfile
import zlib
from collections.abc import Iterator
from functools import lru_cache
from pathlib import Path
from typing import Final
from urllib.parse import unquote, urljoin, urlsplit

from crdkit.apimachinery.gocompat import json
from crdkit.checkers.manifests import causes, documents
from crdkit.checkers.manifests.renderers.helm.charts import Chart

_NAMES: Final = ("values.schema.json", ".tgz")
_REFERENCES: Final = ("$ref", "$dynamicRef", "$recursiveRef", "$schema", "$id", "id")
_LOOPBACK: Final = re.compile(r"localhost|127\..*+|[^:]*+:.*+")
"""The hosts for which Go uses no proxy, so that `programs.run` cannot keep Helm from them."""
_MAX_NESTING: Final = 5


@lru_cache(maxsize=16)
def unsafe_reference(chart: Chart, *, allow_remote: bool) -> str:
    """Return a reference to a local file or, unless ``allow_remote``, to this machine, or else an empty string."""
    own = (file for _, part in chart.parts for file in part.files)
    paths = [it for file in own for it in (file.rglob("*") if file.is_dir() else [file]) if it.name.endswith(_NAMES)]
    try:
        for file in filter(Path.is_file, paths):
            for schema in _schemas(file.name, documents.read_bytes(str(file)), _MAX_NESTING):
                for path, value in causes.scalars(json.decode(schema)):
                    if path and path[-1] in _REFERENCES and _is_unsafe(str(value), allow_remote=allow_remote):
                        return str(value)
    except (ValueError, OSError, EOFError, tarfile.TarError, zlib.error) as error:
        return f"unreadable: {error}"
    return ""


def _schemas(name: str, data: bytes, depth: int) -> Iterator[bytes]:
    """Yield a schema, or those in a packaged chart. Raises `ValueError` if that is too large."""
    if not name.endswith(".tgz"):
        yield from filter(None, [data.strip()])
        return
    with tarfile.open(fileobj=io.BytesIO(data)) as archive:
        for member in archive:
            if not depth or member.offset_data + member.size > documents.MAX_BYTES:
                raise ValueError(f"{name} is too large")
            inner = os.path.normpath(member.name)
            if member.isfile() and inner.endswith(_NAMES) and (file := archive.extractfile(member)):
                yield from _schemas(inner, file.read(), depth - 1)


def _is_unsafe(reference: str, *, allow_remote: bool) -> bool:
    url = urlsplit(urljoin("file:///", reference))
    if _LOOPBACK.fullmatch(url.hostname or "") and not allow_remote:
        return True
    # Helm resolves a relative reference from the root directory, unless it is to a part of the same schema.
    top = os.path.normpath(unquote(url.path)).strip("/").partition("/")[0]
    return url.scheme == "file" and top not in ("", ".") and os.path.lexists(f"/{top}")
