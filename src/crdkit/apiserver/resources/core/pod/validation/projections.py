"""Validation of the volumes that project API data into files: secret, configMap, downwardAPI and projected."""

from collections.abc import Iterator
from typing import Final

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.validation import names
from crdkit.apiserver.resources.builtin.checks import TOKEN_LIFETIME, between
from crdkit.apiserver.resources.builtin.fields import items
from crdkit.apiserver.resources.builtin.rules import Required, Scope, each, repeated, reported_as, struct
from crdkit.apiserver.resources.core.pod.validation.certificate_projections import (
    CERTIFICATE_PATHS,
    CLUSTER_TRUST_BUNDLE,
    POD_CERTIFICATE,
)
from crdkit.apiserver.resources.core.pod.validation.common import FILE_PATH, LINUX_ID
from crdkit.apiserver.resources.core.pod.validation.environment import VOLUME_FIELD_REF, validate_resource_ref


def _validate_downward_source(item: JsonObject, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    resource_ref = item.get("resourceFieldRef")
    if "fieldRef" in item:
        if resource_ref:
            yield errors.invalid(path, "resource", "fieldRef and resourceFieldRef can not be specified simultaneously")
    elif not resource_ref:
        yield errors.required(path, "one of fieldRef and resourceFieldRef is required")
    elif "containerName" not in resource_ref:
        yield errors.required(path / "resourceFieldRef" / "containerName")
    else:
        yield from validate_resource_ref(resource_ref, path / "resourceFieldRef", scope)


def _validate_projections(volume: JsonObject, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    """Validate a projected volume's ``sources``.

    Each may set only one field, such as ``secret`` or ``configMap``, and no two files may have the same path.
    """
    files: list[tuple[str, str]] = []
    for source, source_path in items(volume, "sources", path):
        if token := source.get("serviceAccountToken"):
            yield from FILE_PATH.check(token["path"], path / "path", scope)
        if len(source) > 1:
            yield errors.forbidden(source_path, "may not specify more than 1 volume type per source")
        for kind, projection in source.items():
            files += _files(kind, projection)
    for index, _ in repeated(file_path or None for file_path, _ in files):
        yield errors.invalid(path, files[index][1][: names.SUBDOMAIN_LIMIT], "conflicting duplicate paths")


def _files(kind: str, projection: JsonObject) -> list[tuple[str, str]]:
    """Return the path of each file of a projection, with the value that an error about a duplicate path shows."""
    if kind in ("clusterTrustBundle", "podCertificate"):
        return [(projection[name], projection[name]) for name in ("path", *CERTIFICATE_PATHS) if name in projection]
    paths = [item["path"] for item in projection.get("items", ())]
    return [(path, path if kind == "downwardAPI" else projection.get("name", "")) for path in paths]


_MODE: Final = between(0, 0o777, "must be a number between 0 and 0777 (octal), both inclusive")
_KEYS: Final = each(struct(key=Required(), path=FILE_PATH, mode=_MODE, user=LINUX_ID))
_DOWNWARD_FILE: Final = struct(
    _validate_downward_source, path=FILE_PATH, fieldRef=VOLUME_FIELD_REF, mode=_MODE, user=LINUX_ID
)

SECRET: Final = struct(secretName=Required(), defaultMode=_MODE, defaultUser=LINUX_ID, items=_KEYS)
CONFIG_MAP: Final = struct(name=Required(), defaultMode=_MODE, defaultUser=LINUX_ID, items=_KEYS)
DOWNWARD_API: Final = struct(
    defaultMode=_MODE, defaultUser=LINUX_ID, items=reported_as("", each(_DOWNWARD_FILE, indexed=False))
)
_PROJECTION: Final = struct(
    secret=struct(name=Required(), items=_KEYS),
    configMap=CONFIG_MAP,
    downwardAPI=DOWNWARD_API,
    serviceAccountToken=struct(expirationSeconds=TOKEN_LIFETIME, user=LINUX_ID),
    clusterTrustBundle=CLUSTER_TRUST_BUNDLE,
    podCertificate=POD_CERTIFICATE,
)
PROJECTED: Final = struct(_validate_projections, defaultMode=_MODE, defaultUser=LINUX_ID, sources=each(_PROJECTION))
