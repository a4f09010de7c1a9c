"""Keeps validated CRDs in the user's cache directory, because large CRDs are slow to prepare."""

import contextlib
import re
from collections.abc import Callable, Iterable
from dataclasses import replace
from pathlib import Path
from typing import Final

from crdkit.apiextensions.crd.ca_bundle import has_valid_ca_bundle
from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.values import deep_copy, string_at
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.checkers.manifests.parse import documents
from crdkit.checkers.manifests.parse.documents import Document, DocumentText, Input
from crdkit.checkers.manifests.parse.identity import is_crd
from crdkit.checkers.manifests.render import cache
from crdkit.checkers.manifests.render.cache import Rendered

_MIN_BYTES: Final = 2048
"""The size of content below which the cache is not used.

A CRD of a few dozen lines is quick to validate, so a file for it would save next to nothing. The number is rough, and
affects only the speed.
"""
_CA_BUNDLE: Final = ("spec", "conversion", "webhook", "clientConfig", "caBundle")
_BASE64: Final = re.compile(r"[A-Za-z0-9+/]+={0,2}")


def validated(name: str, content: bytes, kube: KubeVersion, parse: Callable[[], list[Input]]) -> list[Input]:
    """Return the CRDs and errors that ``parse`` finds in ``content``, with each valid CRD as a server stores it.

    ``name`` says where the content is from. The result is cached for as long as the content stays the same.
    """
    if len(content) < _MIN_BYTES:
        return [_validate(item, kube) for item in crds_and_errors(parse())]
    key = f"{kube.release} {sorted(kube.flipped_gates)} {Path.cwd()} {name}".encode(errors="replace")
    entry = cache.of_working_directory().entry(cache.installation(), key, content)
    result = entry.read()
    if result is None:
        inputs = [_validate(item, kube) for item in crds_and_errors(parse())]
        stored = [document for document in documents.objects(inputs) if document.is_stored]
        if len(stored) < len(inputs):  # The faulty documents must be reported, and the cache cannot hold them.
            return inputs
        result = entry.write(Rendered(json.encode([[crd.file, crd.source.first_line, crd.value] for crd in stored])))
    crds = json.decode(result.output)
    return [Input(file, Document(file, crd, DocumentText(b"", line), is_stored=True)) for file, line, crd in crds]


def crds_and_errors(inputs: Iterable[Input]) -> list[Input]:
    """Return the CRDs and the syntax errors among some inputs."""
    return [item for item in inputs if not isinstance(item.document, Document) or is_crd(item.document.value)]


def _validate(item: Input, kube: KubeVersion) -> Input:
    """Return a valid CRD as a server stores it, marked ``is_stored``, and any other item unmarked.

    The descriptions in a v1 CRD's schemas are removed in place, even if the CRD is invalid. An invalid CRD is reported
    later, when the runner creates it.
    """
    from crdkit.checkers.dry_run.crd import InternalCRD, InvalidCRD  # noqa: PLC0415 (start-up time)

    file, document = item
    if not isinstance(document, Document) or document.value["apiVersion"] != "apiextensions.k8s.io/v1":
        return item
    # An exported CRD has server-set metadata, which a create may not have.
    metadata: JsonObject = {"name": string_at(document.value, "metadata", "name")}
    manifest = without_placeholder_ca(document.value)
    with contextlib.suppress(KeyError, TypeError):  # Validation reports what is malformed.
        for version in manifest["spec"]["versions"]:
            _drop_descriptions(version["schema"]["openAPIV3Schema"])
        metadata["annotations"] = manifest["metadata"]["annotations"]
    try:
        crd = InternalCRD.from_manifest(manifest | {"metadata": metadata}, kube)
    except InvalidCRD:
        return item
    source = DocumentText(b"", document.source.first_line)
    return Input(file, replace(document, value=crd.stored.raw, source=source, is_stored=True))


def _drop_descriptions(schema: Json) -> None:
    """Remove the descriptions from a schema. They can be most of a CRD's size, and do not affect validation."""
    if not isinstance(schema, dict):
        return
    schema.pop("description", None)
    if isinstance(schema.get("properties"), dict):
        for child in schema["properties"].values():
            _drop_descriptions(child)
    _drop_descriptions(schema.get("items"))
    _drop_descriptions(schema.get("additionalProperties"))


def has_certificate(crd: JsonObject) -> bool:
    """Return whether the conversion webhook of a CRD has a ``caBundle`` that is no placeholder."""
    return bool(string_at(crd, *_CA_BUNDLE)) and without_placeholder_ca(crd) is crd


def without_placeholder_ca(manifest: JsonObject) -> JsonObject:
    """Return a manifest without the ``caBundle`` of a CRD's conversion webhook, unless the bundle has a certificate.

    Manifests often have a placeholder there, which would keep the CRD from being served. Kubeflow's notebook controller
    has ``Cg==``, for example. A bundle that is not even base64 is kept, so that validation reports it.
    """
    bundle = string_at(manifest, *_CA_BUNDLE)
    is_base64 = bundle and len(bundle) % 4 == 0 and _BASE64.fullmatch(bundle)
    if is_base64 and is_crd(manifest) and not has_valid_ca_bundle(manifest["spec"]["conversion"]):
        manifest = deep_copy(manifest)
        del manifest["spec"]["conversion"]["webhook"]["clientConfig"]["caBundle"]
    return manifest
