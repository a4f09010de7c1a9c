"""Collects the objects to apply from dictionaries, YAML or JSON strings, files and directories."""

import os
import textwrap
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Any

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.checkers.public import Document, NoInput, escaping, hooks, load, options, parse
from crdkit.system import lookup
from crdkit.testing.errors import ManifestError

type Manifest = str | bytes | os.PathLike[str] | Mapping[str, Any] | Sequence[Manifest] | Iterator[Manifest]


def read(manifest: Manifest, reading: Callable[[], options.ReadOptions], *, strict: bool) -> list[Document]:
    """Return a manifest's objects, in the order of its paths and other entries.

    Paths are read as by the commands, with the result of ``reading``, which is not called for other manifests. Raises
    `ManifestError` for an empty or invalid manifest. With ``strict``, a duplicate YAML or JSON key is invalid.
    """
    try:
        objects = [_checked(document, strict=strict) for document in _documents(manifest, reading)]
    except (NoInput, OSError) as error:
        raise ManifestError(escaping.without_credentials(str(error))) from None
    if not objects:
        raise ManifestError("no objects to apply")
    return objects


def _documents(manifest: Manifest, reading: Callable[[], options.ReadOptions]) -> Iterator[Document]:
    if isinstance(manifest, Mapping):
        yield from parse(json.encode(dict(manifest)), "<dict>")
    elif isinstance(manifest, bytes):
        yield from parse(manifest, "<bytes>")
    elif isinstance(manifest, str) and (not manifest or "\n" in manifest or manifest.lstrip().startswith("{")):
        yield from parse(textwrap.dedent(manifest).encode(), "<string>")
    elif isinstance(manifest, str | os.PathLike):
        found = load(os.fspath(manifest), reading())
        if not any(map(hooks.is_installed, found)):
            raise ManifestError(f"no objects to apply in {os.fspath(manifest)}")
        yield from found
    else:
        for entry in manifest:
            yield from _documents(entry, reading)


def read_options(kube: KubeVersion, overrides: Mapping[str, Any]) -> options.ReadOptions:
    """Return the options in the configuration file, with those in ``overrides`` instead. Raises `ManifestError`."""
    if unknown := overrides.keys() - set(options.SHARED_KEYS):
        raise ManifestError(f"unknown option {min(unknown)!r}")
    try:
        config = options.read_config(options.CONFIG_FILE).values if lookup.may_exist(options.CONFIG_FILE) else {}
        reading = options.ReadOptions.from_config(config | dict(overrides), kube)
    except ValueError as error:
        raise ManifestError(f"{options.CONFIG_FILE}: {error}") from None
    return replace(reading, trusts_helm_values="helm-values" in overrides)


def in_namespace(document: Document, namespace: str) -> Document:
    """Return a manifest with a namespace, unless it has its own. The server ignores that for a cluster-scoped kind."""
    metadata = document.value["metadata"]
    metadata = metadata | {"namespace": metadata.get("namespace") or namespace}
    return replace(document, value=document.value | {"metadata": metadata})


def _checked(document: Document, *, strict: bool) -> Document:
    origin = f"{document.file}:{document.source.first_line}"
    for field, expected in (("apiVersion", str), ("kind", str), ("metadata", dict)):
        if not isinstance(document.value.get(field), expected):
            raise ManifestError(f"{origin}: {field} is missing or invalid")
    if strict and document.duplicates:
        raise ManifestError(f"{document.file}:{document.duplicates[0].line}: {document.duplicates[0].message}")
    return document
