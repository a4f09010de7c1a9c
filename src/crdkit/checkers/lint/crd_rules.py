"""Lint rules that inspect a whole CRD or compare it with other CRDs."""

import json
from collections.abc import Iterator, Sequence
from typing import Final

from crdkit.apiextensions.crd.model import CRD, CRDVersion
from crdkit.apimachinery.meta.paths import ROOT, SPEC, FieldPath
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.shortening import abbreviate
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.scheme.kinds import all_kinds
from crdkit.apiserver.conversion.losses import find_pruned_fields
from crdkit.checkers.lint.rules import Rules, Violation
from crdkit.checkers.report.findings import Severity, field_label

_SET_ON_STORAGE: Final = ("creationTimestamp", "generation", "managedFields", "resourceVersion", "uid")
"""The metadata that every stored CRD has, but the response to an offline write may lack."""
RULES: Final = Rules[CRD]()


@RULES.rule(
    "conversion-loses-fields",
    why="With conversion strategy None, fields missing from the target version's schema are silently pruned.",
    fix="Declare the same fields in all versions, or use a conversion webhook.",
)
def conversion_loses_fields(crd: CRD) -> Iterator[Violation]:
    """Report the fields of a served version that the storage version drops, with the conversion strategy ``None``."""
    storage = crd.storage_version
    for path, version in _unconverted_versions(crd):
        if lost := _pruned_fields(version, storage):
            yield Violation(path, f"storing as {storage.name} drops these {version.name} fields: {abbreviate(lost)}")


@RULES.rule(
    "version-lacks-fields",
    why="A client that reads and updates an object in this version removes the fields that the version lacks.",
    fix="Declare the same fields in all versions, or stop serving this one.",
    severity=Severity.NOTE,
)
def version_lacks_fields(crd: CRD) -> Iterator[Violation]:
    """Report the fields of the storage version that a served version lacks, as older versions usually do."""
    storage = crd.storage_version
    for path, version in _unconverted_versions(crd):
        if lost := _pruned_fields(storage, version):
            yield Violation(
                path, f"writing through {version.name} drops these {storage.name} fields: {abbreviate(lost)}"
            )


def _unconverted_versions(crd: CRD) -> Iterator[tuple[FieldPath, CRDVersion]]:
    """Yield the schema's path and each served version that is stored as another one without a conversion webhook."""
    for index, version in enumerate(crd.versions):
        if version.served and not version.storage and crd.conversion.get("strategy") == "None":
            yield (SPEC / "versions").index(index) / "schema", version


def _pruned_fields(version: CRDVersion, other: CRDVersion) -> list[str]:
    """Return the paths of the fields that are lost when an object of ``version`` is converted to ``other``."""
    return [field_label(path) for path in find_pruned_fields(version.compiled.structural, other.compiled.structural)]


@record
class CRDInInput:
    """A CRD as the server stores it, together with its manifest and the CRDs that were linted before it."""

    crd: CRD
    manifest: JsonObject
    previous: Sequence[CRD]


INPUT_RULES: Final = Rules[CRDInInput]()


@INPUT_RULES.rule(
    "short-name-taken",
    why="kubectl resolves a short name to only one resource. Within one group, the second CRD is not served.",
    fix="Choose another short name.",
)
def short_name_taken(target: CRDInInput) -> Iterator[Violation]:
    """Report short names that another resource already uses."""
    for index, name in enumerate(target.crd.spec_names.short_names):
        path = (SPEC / "names" / "shortNames").index(index)
        if any(name in (kind.plural, *kind.short_names) for kind in all_kinds(target.crd.kube)):
            yield Violation(path, f'short name "{name}" is also used by a built-in resource')
        if other := next(
            (peer for peer in target.previous if name in _names(peer) and peer.name != target.crd.name), None
        ):
            yield Violation(path, f'short name "{name}" is also used by {other.name}')


def _names(crd: CRD) -> tuple[str, ...]:
    names = crd.spec_names
    return (*names.short_names, names.plural, names.singular)


@INPUT_RULES.rule(
    "dropped-by-server",
    why="The stored CRD differs from its manifest, so a tool such as Argo CD can show it as out of sync for ever.",
    fix="Remove the field, which has no effect.",
    severity=Severity.NOTE,
)
def dropped_by_server(target: CRDInInput) -> Iterator[Violation]:
    """Report the fields of a manifest that the stored CRD lacks. Those with the same name and value are one finding."""
    places: dict[str, list[FieldPath]] = {}
    metadata = {name: value for name, value in target.manifest["metadata"].items() if name not in _SET_ON_STORAGE}
    for path, name, value in _dropped({"metadata": metadata, "spec": target.manifest["spec"]}, target.crd.raw, ROOT):
        places.setdefault(f"{name}: {json.dumps(value)}", []).append(path)
    for text, paths in places.items():
        count = f" in {len(paths)} places" if len(paths) > 1 else ""
        yield Violation(paths[0], f"the API server drops {text}{count}")


def _dropped(
    written: Json, stored: Json, path: FieldPath, *, is_properties: bool = False
) -> Iterator[tuple[FieldPath, str, Json]]:
    """Yield the path, the name and the value of each field that was written but not stored."""
    if isinstance(written, list) and isinstance(stored, list):
        for index, (item, stored_item) in enumerate(zip(written, stored, strict=False)):
            yield from _dropped(item, stored_item, path.index(index))
    elif isinstance(written, dict) and isinstance(stored, dict):
        for name, value in written.items():
            child = path.key(name) if is_properties else path / name
            if name in stored:
                yield from _dropped(
                    value, stored[name], child, is_properties=name == "properties" and not is_properties
                )
            else:
                yield child, name, value
