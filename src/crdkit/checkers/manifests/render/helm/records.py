"""Reads the Secrets in which Helm records the revisions of a release.

See https://helm.sh/docs/topics/advanced/#storage-backends.
"""

import base64
import zlib
from collections.abc import Iterable

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import mapping_at, string_at
from crdkit.checkers.manifests.parse import documents


def is_record(obj: JsonObject) -> bool:
    """Return whether an object is a Secret in which Helm records a revision, with all its values and manifests."""
    return obj.get("type") == "helm.sh/release.v1"


def current_records(objects: Iterable[JsonObject]) -> dict[tuple[str, str], JsonObject]:
    """Return the record from which Helm would upgrade each release, by the release's namespace and name.

    That is the record of the deployed revision, or else of the last failed one.
    """
    usable = [obj for obj in objects if is_record(obj) and _label(obj, "status") in ("deployed", "failed")]
    usable.sort(key=lambda obj: (_label(obj, "status") == "deployed", number_of(obj)))
    return {(string_at(obj, "metadata", "namespace"), _label(obj, "name")): obj for obj in usable}


def number_of(secret: JsonObject) -> str:
    """Return a text by which the records of a release sort in the order of their revisions."""
    return _label(secret, "version").zfill(20)


def _label(secret: JsonObject, name: str) -> str:
    return string_at(secret, "metadata", "labels", name)


def decode(secret: JsonObject) -> JsonObject | None:
    """Return the revision that Helm has recorded in a Secret, or None if that is malformed."""
    try:
        compressed = base64.b64decode(base64.b64decode(string_at(secret, "data", "release")))
        decompressor = zlib.decompressobj(16 + zlib.MAX_WBITS)  # The 16 selects the gzip format.
        return mapping_at(json.decode(decompressor.decompress(compressed, documents.MAX_BYTES)))
    except ValueError, zlib.error:
        return None


def manifests_of(revision: JsonObject) -> list[JsonObject]:
    """Return the objects that a revision has installed, without its hooks."""
    parsed = documents.parse(string_at(revision, "manifest").encode(), "")
    return [document.value for document in documents.objects(parsed)]
