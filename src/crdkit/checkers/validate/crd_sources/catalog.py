"""Looks up CRDs and JSON Schemas by a path or URL template, and caches what it downloads."""

import os
import re
from collections.abc import Collection, Mapping
from pathlib import Path
from typing import Final

from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.checkers.manifests.find import files, sources
from crdkit.checkers.manifests.parse import crossplane, documents
from crdkit.checkers.manifests.parse.documents import Document, DocumentText, Input, NoInput
from crdkit.checkers.manifests.parse.identity import GroupKind, defined_kind, is_crd
from crdkit.checkers.manifests.render import cache
from crdkit.checkers.validate.crd_sources import crd_cache, json_schemas
from crdkit.system import lookup

_PLACEHOLDER: Final = re.compile(r"\{\{ *\.(\w+) *\}\}|\{(\w+)\}")
"""A placeholder in a template: ``{kind}``, or ``{{.ResourceKind}}`` as kubeconform writes it."""
_SAFE_NAME: Final = re.compile(r"[A-Za-z0-9][A-Za-z0-9.-]{0,252}")
"""A group or a kind that may be put into a path. It has no slash, and at most the 253 characters of a DNS name."""


def is_template(source: str) -> bool:
    """Return whether a source has placeholders such as ``{kind}``."""
    return _PLACEHOLDER.search(source) is not None


class Catalog:
    """The files that a template such as ``crds/{group}/{kind}.yaml`` names. Raises `NoInput` if it is malformed."""

    def __init__(self, template: str) -> None:
        self._template = os.path.expanduser(template)  # noqa: PTH111 (a URL is not a Path)
        self._locate(GroupKind("", ""), "")
        directory = Path(self._template.partition("{")[0] + "x").parent
        if not sources.is_remote(template) and not directory.is_dir():
            problem = lookup.problem(directory)
            raise NoInput(f"cannot read {directory}: {problem}" if problem else f"the path {directory} does not exist")

    def find(self, kind: GroupKind, versions: Collection[str], kube: KubeVersion) -> list[Input]:
        """Return a list with the CRD for a kind, or an empty list. Raises `NoInput` if its file is unreadable.

        The kind and the versions come from manifests, so names such as ``..`` that could lead elsewhere are not looked
        up.
        """
        if not all(_SAFE_NAME.fullmatch(name) and ".." not in name for name in kind):
            return []
        locations = {version: self._locate(kind, version) for version in sorted(versions) if version.isalnum()}
        contents = {location: _read(location) for location in dict.fromkeys(locations.values())}
        name = f"{kind} {locations}"
        return crd_cache.validated(name, b"\0".join(contents.values()), kube, lambda: _find(kind, locations, contents))

    def _locate(self, kind: GroupKind, version: str) -> str:
        """Return the path or URL for a version of a kind.

        The capitalized placeholders are those of kubeconform and flux-schema.
        """
        prefix = kind.group.partition(".")[0]
        values = {
            **dict.fromkeys(("group", "Group"), kind.group),
            **dict.fromkeys(("kind", "Kind", "ResourceKind"), kind.kind.lower()),
            **dict.fromkeys(("version", "Version", "ResourceAPIVersion"), version),
            "GroupPrefix": prefix,
            "KindSuffix": f"-{prefix}-{version}",
        }

        def expand(match: re.Match[str]) -> str:
            name = match[1] or match[2]
            if name not in values:
                raise NoInput(
                    f"unknown placeholder {match[0]} in {self._template}; use {{group}}, {{kind}} or {{version}}"
                )
            return values[name]

        return _PLACEHOLDER.sub(expand, self._template)


def _find(kind: GroupKind, locations: Mapping[str, str], contents: Mapping[str, bytes]) -> list[Input]:
    """Return the first CRD for a kind in the files for its versions, or else a CRD made of their JSON Schemas."""
    schemas = {}
    schema_file = ""
    for version, location in locations.items():
        for item in crossplane.with_derived_crds(documents.parse(contents[location], location)):
            if not isinstance(item.document, Document):
                raise NoInput(f"{location}:{item.document.line}: {item.document}")
            value = item.document.value
            if is_crd(value) and str(defined_kind(value)).lower() == str(kind).lower():
                return [item]
            if "apiVersion" not in value and value.keys() & {"properties", "type"}:
                schemas[version] = value
                schema_file = item.file
    if not schemas:
        return []
    return [Input(schema_file, Document(schema_file, json_schemas.to_crd(kind, schemas), DocumentText(b"", 1)))]


def _read(location: str) -> bytes:
    """Return the content of a file or URL, which is empty if it does not exist."""
    if sources.is_remote(location):
        return cache.of_working_directory().download(location, missing_ok=True)
    if not lookup.may_be_file(Path(location)):
        return b""
    files.Checkout.around(location).check(location)
    try:
        return documents.read_bytes(location)
    except OSError as error:
        raise NoInput(f"cannot read {location}: {error.strerror}") from error
