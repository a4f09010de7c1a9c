"""Lint rules that inspect a whole CRD or compare it with other CRDs."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Final

from crdkit.crd.model import CRD, CRDVersion
from crdkit.meta.records import record
from crdkit.offline.lint.rules import Concern, DefinitionRule, Rule, rule

_SHOWN: Final = 3
_BUILTIN_SHORT_NAMES: Final = frozenset(
    [
        "cm",
        "cs",
        "ep",
        "ev",
        "limits",
        "ns",
        "no",
        "pvc",
        "pv",
        "po",
        "rc",
        "quota",
        "sa",
        "svc",
        "crd",
        "crds",
        "ds",
        "deploy",
        "rs",
        "sts",
        "hpa",
        "cj",
        "csr",
        "ing",
        "netpol",
        "pdb",
        "pc",
        "sc",
        "leases",
    ]
)
"""Short names of built-in resources."""


@rule(
    "conversion-loses-fields",
    why="With the conversion strategy None an object is stored in the storage version as it is, and what that version's schema does not name is"
    " pruned: such fields vanish without a word.",
    fix="Give the versions the same fields, or convert between them by a webhook.",
)
def conversion_loses_fields(definition: CRD) -> Iterator[Concern]:
    """Report fields that exist in only one of a served version and the storage version."""
    if definition.conversion.get("strategy") != "None":
        return
    storage = definition.storage_version
    for index, version in enumerate(definition.versions):
        if version is storage or not version.served:
            continue
        path = f"spec.versions[{index}].schema"
        if lost := _pruned_fields(version, storage):
            yield Concern(
                path, f"fields of {version.name} are not stored, since {storage.name} does not have them: {_some(lost)}"
            )
        if hidden := _pruned_fields(storage, version):
            yield Concern(path, f"who writes {version.name} drops fields that only {storage.name} has: {_some(hidden)}")


def _pruned_fields(version: CRDVersion, other: CRDVersion) -> list[str]:
    """Return the outermost fields of ``version`` that ``other`` prunes."""
    lost: list[str] = []
    _compare(version.schema, other.schema, "", lost)
    return lost


def _compare(source: dict[str, object], target: dict[str, object], field: str, lost: list[str]) -> None:
    if target.get("x-kubernetes-preserve-unknown-fields") and not target.get("properties"):
        return
    names, other_names = _children(source), _children(target)
    for name, child in names.items():
        path = f"{field}{name}"
        if name in other_names:
            _compare(child, other_names[name], path, lost)
        elif not _preserves_unknown(target):
            lost.append(path)


def _children(schema: dict[str, object]) -> dict[str, dict[str, object]]:
    children: dict[str, dict[str, object]] = {}
    properties, items, values = schema.get("properties"), schema.get("items"), schema.get("additionalProperties")
    if isinstance(properties, dict):
        children.update({f".{name}": child or {} for name, child in properties.items()})
    if isinstance(items, dict):
        children["[]"] = items
    if isinstance(values, dict):
        children[".*"] = values
    return children


def _preserves_unknown(schema: dict[str, object]) -> bool:
    """Return whether a schema preserves fields that it does not declare."""
    return any(
        schema.get(key)
        for key in ("x-kubernetes-preserve-unknown-fields", "additionalProperties", "x-kubernetes-embedded-resource")
    )


def _some(fields: Sequence[str]) -> str:
    shown = ", ".join(fields[:_SHOWN])
    return f"{shown} and {len(fields) - _SHOWN} more" if len(fields) > _SHOWN else shown


@record
class Neighbours:
    """A CRD and the CRDs that precede it in the input."""

    definition: CRD
    before: Sequence[CRD]


@rule(
    "short-name-taken",
    why="A short name that two resources have leads kubectl to one of them, and not always the same; within a group the second definition is"
    " not served at all.",
    fix="Choose another short name.",
)
def short_name_taken(target: Neighbours) -> Iterator[Concern]:
    """Report short names that another resource already uses."""
    for index, name in enumerate(target.definition.spec_names.short_names):
        path = f"spec.names.shortNames[{index}]"
        if name in _BUILTIN_SHORT_NAMES:
            yield Concern(path, f"the short name {name} is that of a kind which every cluster has")
        if other := next(
            (peer for peer in target.before if name in _names(peer) and peer.name != target.definition.name), None
        ):
            yield Concern(path, f"the short name {name} is one of {other.name} too")


def _names(definition: CRD) -> tuple[str, ...]:
    names = definition.spec_names
    return (*names.short_names, names.plural, names.singular)


RULES: Final[tuple[DefinitionRule, ...]] = (conversion_loses_fields,)
NEIGHBOUR_RULES: Final[tuple[Rule[Neighbours], ...]] = (short_name_taken,)
