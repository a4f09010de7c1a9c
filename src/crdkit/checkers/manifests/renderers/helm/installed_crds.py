"""Lets the templates of a chart see the CRDs that an earlier release has installed.

Some charts render a CRD only if the cluster lacks it. Such a CRD leaves the release with the first upgrade.
"""

from __future__ import annotations

import base64
import re
from collections.abc import Sequence
from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import mapping_at, string_at, without
from crdkit.checkers.manifests.documents import Document
from crdkit.checkers.manifests.identity import defined_kind, served_versions
from crdkit.checkers.manifests.renderers.helm.template import Command

HOOK: Final = "helm.sh/hook"
MANAGED_BY: Final = "app.kubernetes.io/managed-by"
RELEASE_NAME: Final = "meta.helm.sh/release-name"
RELEASE_NAMESPACE: Final = "meta.helm.sh/release-namespace"
_LOOKUP: Final = re.compile(rb'\blookup\s++[^\s()]++\s++"CustomResourceDefinition"\s++[^\s()]++')
"""A call of ``lookup`` for a CRD, without its last argument, which is the name."""
_INDEX: Final = (
    b'index (b64dec "%s" | replace "RELEASE_NAMESPACE" $.Release.Namespace | replace "RELEASE_NAME" $.Release.Name'
    b" | fromJson)"
)
_LARGE_FIELDS: Final = ("schema", "managedFields", "kubectl.kubernetes.io/last-applied-configuration")


def may_read_crds(templates: bytes) -> bool:
    """Return whether the output of some templates may depend on the CRDs in the cluster."""
    return b".APIVersions" in templates or bool(_LOOKUP.search(templates))


def with_crds(command: Command, crds: Sequence[Document]) -> Command:
    """Return a command in which ``lookup`` and ``.Capabilities.APIVersions`` find some CRDs."""
    apis: set[str] = set()
    for crd in crds:
        for api_version in served_versions(crd.value):
            apis.update((api_version, f"{api_version}/{defined_kind(crd.value).kind}"))
    found = {string_at(crd.value, "metadata", "name"): _as_installed(crd) for crd in crds}
    found[""] = {"items": list(found.values())}
    index = _INDEX % base64.b64encode(json.encode(found))
    command = command.with_templates(lambda text: _LOOKUP.sub(index, text))
    return command.with_flags(f"--api-versions={','.join(sorted(apis))}")


def _as_installed(crd: Document) -> JsonObject:
    """Return a CRD without its schemas, and with the metadata that Helm gives to the objects of a release."""
    installed: JsonObject = without(crd.value, lambda name, _: name in _LARGE_FIELDS)
    metadata = mapping_at(installed, "metadata")
    annotations = mapping_at(metadata, "annotations")
    if not crd.template or crd.is_in_crds_directory or HOOK in annotations:
        return installed
    ownership = {
        "labels": mapping_at(metadata, "labels") | {MANAGED_BY: "Helm"},
        "annotations": annotations | {RELEASE_NAME: "RELEASE_NAME", RELEASE_NAMESPACE: "RELEASE_NAMESPACE"},
    }
    return installed | {"metadata": metadata | ownership}
