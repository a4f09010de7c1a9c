"""Collects the objects to apply from dictionaries, YAML or JSON strings, files and directories."""

from __future__ import annotations

import os
import textwrap
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Any, Final, TypeAlias

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.checkers.manifests import documents, loading
from crdkit.checkers.manifests.hooks import is_installed
from crdkit.checkers.manifests.options import CONFIG_FILE, SHARED_KEYS, ReadOptions, read_config
from crdkit.checkers.report.escaping import without_credentials
from crdkit.testing.errors import ManifestError

Manifest: TypeAlias = "str | bytes | os.PathLike[str] | Mapping[str, Any] | Sequence[Manifest] | Iterator[Manifest]"
_APPLY_ORDER: Final = {"CustomResourceDefinition": 0, "Namespace": 1}


def read(manifest: Manifest, options: Callable[[], ReadOptions], *, strict: bool) -> list[documents.Document]:
    """Return a manifest's objects in the order in which to apply them: CRDs, Namespaces, then all other kinds.

    Paths are read as by the commands, with the result of ``options``, which is not called for other manifests. Raises
    `ManifestError` for an empty or invalid manifest. With ``strict``, a duplicate YAML or JSON key is invalid.
    """
    try:
        objects = [_checked(document, strict=strict) for document in _documents(manifest, options)]
    except (documents.NoInput, OSError) as error:
        raise ManifestError(without_credentials(str(error))) from None
    if not objects:
        raise ManifestError("no objects to apply")
    return sorted(objects, key=lambda obj: _APPLY_ORDER.get(obj.value["kind"], len(_APPLY_ORDER)))


def _documents(manifest: Manifest, options: Callable[[], ReadOptions]) -> Iterator[documents.Document]:
    if isinstance(manifest, Mapping):
        yield from _parse(json.encode(dict(manifest)), "<dict>")
    elif isinstance(manifest, bytes):
        yield from _parse(manifest, "<bytes>")
    elif isinstance(manifest, str) and (not manifest or "\n" in manifest or manifest.lstrip().startswith("{")):
        yield from _parse(textwrap.dedent(manifest).encode(), "<string>")
    elif isinstance(manifest, str | os.PathLike):
        yield from _read_path(os.fspath(manifest), options())
    else:
        for entry in manifest:
            yield from _documents(entry, options)


def read_options(kube: KubeVersion, options: Mapping[str, Any]) -> ReadOptions:
    """Return the options in the configuration file, with those in ``options`` instead. Raises `ManifestError`."""
    if unknown := options.keys() - set(SHARED_KEYS):
        raise ManifestError(f"unknown option {min(unknown)!r}")
    try:
        config = read_config(CONFIG_FILE) if CONFIG_FILE.exists() else {}
        reading = ReadOptions.from_config(config | dict(options), kube)
    except ValueError as error:
        raise ManifestError(f"{CONFIG_FILE}: {error}") from None
    return replace(reading, trusts_helm_values="helm-values" in options)


def _read_path(path: str, options: ReadOptions) -> list[documents.Document]:
    manifests = loading.load([path], options)
    for warning in manifests.warnings:
        raise ManifestError(f"{warning.file}: {warning.message}")
    found = [document for document in documents.parsed(manifests.distinct()) if is_installed(document)]
    if not found:
        raise ManifestError(f"no objects to apply in {path}")
    return found


def _parse(data: bytes, file: str) -> Iterator[documents.Document]:
    return documents.parsed(documents.parse(data, file))


def _checked(document: documents.Document, *, strict: bool) -> documents.Document:
    origin = f"{document.file}:{document.source.first_line}"
    for field, expected in (("apiVersion", str), ("kind", str), ("metadata", dict)):
        if not isinstance(document.value.get(field), expected):
            raise ManifestError(f"{origin}: {field} is missing or invalid")
    if strict and document.duplicates:
        raise ManifestError(f"{document.file}:{document.duplicates[0].line}: {document.duplicates[0].message}")
    return document
