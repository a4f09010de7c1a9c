"""Lint rules that inspect a whole CRD or compare it with other CRDs."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Final

from crdkit.conversion.losses import find_pruned_fields
from crdkit.crd.model import CRD, CRDVersion
from crdkit.meta.records import record
from crdkit.offline.lint.rules import CRDRule, Rule, Violation, rule
from crdkit.offline.report.formats import abbreviate
from crdkit.scheme.kinds import all_kinds


@rule(
    "conversion-loses-fields",
    why="With conversion strategy None, fields missing from the target version's schema are silently pruned.",
    fix="Declare the same fields in all versions, or use a conversion webhook.",
)
def conversion_loses_fields(crd: CRD) -> Iterator[Violation]:
    """Report fields that are lost when objects are converted with the conversion strategy ``None``.

    A field is lost if a served version declares it and the storage version does not, or the other way around.
    """
    if crd.conversion.get("strategy") != "None":
        return
    storage = crd.storage_version
    for index, version in enumerate(crd.versions):
        if version is storage or not version.served:
            continue
        losses = []
        if lost := _pruned_fields(version, storage):
            losses.append(f"storing as {storage.name} drops these {version.name} fields: {abbreviate(lost)}")
        if hidden := _pruned_fields(storage, version):
            losses.append(f"writing through {version.name} drops these {storage.name} fields: {abbreviate(hidden)}")
        if losses:
            yield Violation(f"spec.versions[{index}].schema", "; ".join(losses))


def _pruned_fields(version: CRDVersion, other: CRDVersion) -> list[str]:
    """Return the paths of the fields that are lost when an object of ``version`` is converted to ``other``."""
    return [f".{path}" for path in find_pruned_fields(version.compiled.structural, other.compiled.structural)]


@record
class CRDWithPeers:
    """A CRD being linted, together with those linted before it, for rules that look for name clashes."""

    crd: CRD
    previous: Sequence[CRD]


@rule(
    "short-name-taken",
    why="kubectl resolves a short name to only one resource. Within one group, the second CRD is not served.",
    fix="Choose another short name.",
)
def short_name_taken(target: CRDWithPeers) -> Iterator[Violation]:
    """Report short names that another resource already uses."""
    for index, name in enumerate(target.crd.spec_names.short_names):
        path = f"spec.names.shortNames[{index}]"
        if any(name in (kind.plural, *kind.short_names) for kind in all_kinds(target.crd.kube)):
            yield Violation(path, f'short name "{name}" is also used by a built-in resource')
        if other := next(
            (peer for peer in target.previous if name in _names(peer) and peer.name != target.crd.name), None
        ):
            yield Violation(path, f'short name "{name}" is also used by {other.name}')


def _names(crd: CRD) -> tuple[str, ...]:
    names = crd.spec_names
    return (*names.short_names, names.plural, names.singular)


RULES: Final[tuple[CRDRule, ...]] = (conversion_loses_fields,)
PEER_RULES: Final[tuple[Rule[CRDWithPeers], ...]] = (short_name_taken,)
