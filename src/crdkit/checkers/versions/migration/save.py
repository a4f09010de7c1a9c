"""The second stage: saves the objects to a file, as they read in their old versions, before any is written."""

import os
import tempfile
import time
from collections.abc import Sequence
from functools import partial
from http import HTTPStatus
from pathlib import Path
from typing import NamedTuple

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.paths import METADATA
from crdkit.apimachinery.meta.types import ABSENT, JsonObject
from crdkit.apiserver.managedfields.last_applied import ANNOTATION
from crdkit.checkers.remote.client import ApiError
from crdkit.checkers.versions.migration.crds import ObjectReference
from crdkit.checkers.versions.migration.objects import CustomResources, Listed, explain


class Saved(NamedTuple):
    """The file for each version, and the error for each object that could not be read, by its UID."""

    files: dict[str, str]
    unread: dict[str, str]


def save(resources: CustomResources, references: Sequence[ObjectReference], directory: Path) -> Saved:
    """Write each object to a new private file for each old version, as a line of JSON. Raises `OSError`.

    Without a served old version, the file is for the new one.
    """
    directory.mkdir(mode=0o700, parents=True, exist_ok=True)
    saved = Saved({}, {})
    for version in resources.old_versions or [resources.version]:
        prefix = f"{resources.name[:150]}-{version}-{time.strftime('%Y%m%dT%H%M%SZ', time.gmtime())}-"
        descriptor, path = tempfile.mkstemp(".json", prefix, directory)
        read = partial(_read, resources, version)
        with os.fdopen(descriptor, "wb") as file, resources.each(read, references, [version]) as objects:
            for reference, obj in objects:
                if isinstance(obj, ApiError):
                    saved.unread[reference.uid] = explain(obj)
                else:
                    file.write(json.encode(obj) + b"\n")
            file.flush()
            os.fsync(file.fileno())
        saved.files[version] = path
    return saved


def _read(
    resources: CustomResources, version: str, reference: ObjectReference, listed: Listed
) -> JsonObject | ApiError:
    """Return an object in a version, or in the new one if it cannot be converted to that, or else the error."""
    try:
        obj = resources.read(reference, version, listed)
    except ApiError as error:
        is_unconvertible = error.code == HTTPStatus.INTERNAL_SERVER_ERROR and version != resources.version
        return _read(resources, resources.version, reference, {}) if is_unconvertible else error
    # kubectl replace uses the current resourceVersion if the file has none. It would fill the last-applied annotation
    # with the whole object, so that the next kubectl apply deleted the fields of all other clients.
    obj = paths.replace(obj, METADATA / "resourceVersion", ABSENT)
    saved: JsonObject = paths.replace(obj, METADATA / "annotations" / ANNOTATION, ABSENT)
    return saved
