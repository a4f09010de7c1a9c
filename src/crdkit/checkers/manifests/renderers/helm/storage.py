"""Checks that a release fits into the Secret in which Helm stores it.

See https://helm.sh/docs/topics/advanced/#storage-backends.
"""

from __future__ import annotations

import base64
import zlib
from collections.abc import Sequence
from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.checkers.manifests.documents import Document, DocumentError
from crdkit.checkers.manifests.renderers.helm.template import Command

_MAX_SECRET_BYTES: Final = 1 << 20
_MARGIN: Final = 1.02
"""Covers the differences between the estimate and Helm's own encoding."""


def check_size(command: Command, objects: Sequence[Document]) -> None:
    """Raise `DocumentError` if the record of a release is too large.

    The record is JSON with the chart's own files in base64, the values and the manifests. It is compressed with gzip,
    and encoded in base64 again.
    """
    own_files = [content for name, content in command.package.items() if not name.startswith("charts/")]
    manifests = [document.source.data for document in objects if not document.is_in_crds_directory]
    values = json.encode(list(command.values))
    if 2 * (sum(map(len, own_files)) + sum(map(len, manifests)) + len(values)) < _MAX_SECRET_BYTES:
        return
    content = b"".join([*map(base64.b64encode, own_files), values, *manifests])
    size = len(zlib.compress(content, level=9)) * 4 // 3
    if size > _MAX_SECRET_BYTES * _MARGIN:
        problem = f"Helm's Secret for the release would have about {size} bytes, and may have {_MAX_SECRET_BYTES}"
        raise DocumentError(f"{problem}; list the files that the templates do not need in .helmignore", 1)
