"""Reports the CEL rules that one served version of the new CRD has and another lacks, unless that was so before.

The server validates a write only against the version that the client uses. So if ``spec.zone`` is immutable in v1 and
not in v1beta1, anyone can change it through v1beta1. Such a *gap* is between a *strict* and a *lax* version. It breaks
no request, so it needs review. A `Sampler` stands for one version of one CRD, and has its schema as ``root``.
"""

from collections.abc import Iterator
from dataclasses import replace
from itertools import permutations
from typing import NamedTuple

from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.checkers.cel_terms import OLD_SELF, parse_term, read_paths, subterms
from crdkit.checkers.diff.changes import CRDChange, Probe, Verdict
from crdkit.checkers.diff.proofs.writes import prove
from crdkit.checkers.diff.schema.rules import rule_source
from crdkit.checkers.diff.schema.schemas import compare_schemas, type_name
from crdkit.checkers.dry_run.crd import InternalCRD
from crdkit.checkers.samples.nodes import Node
from crdkit.checkers.samples.sampler import Sampler


class _Gap(NamedTuple):
    """The ``rules`` at ``path`` that only the strict version has. Without a ``probe``, the lax one lacks the field."""

    path: FieldPath
    rules: tuple[str, ...]
    probe: Probe | None = None


def new_rule_gaps(old: InternalCRD, new: InternalCRD) -> Iterator[CRDChange]:
    """Yield a change for each rule that a client of the new CRD can bypass, and a client of the old CRD could not."""
    before = {name: Sampler(old, name) for name in old.versions}
    reported = set()
    for strict, lax in permutations([Sampler(new, version.name) for version in new.stored.served_versions], 2):
        gaps = list(_gaps(strict, lax))
        earlier = [before[side.version.name] for side in (strict, lax) if side.version.name in before]
        known = {(gap.path, gap.rules) for gap in _gaps(*earlier)} if gaps and len(earlier) == 2 else set()
        for gap in gaps:
            key = lax.version.name, gap.path, gap.rules
            if (gap.path, gap.rules) not in known and key not in reported and (change := _change(gap, strict, lax)):
                reported.add(key)
                yield change


def _gaps(strict: Sampler, lax: Sampler) -> Iterator[_Gap]:
    """Yield the rules of ``strict`` that the schema of ``lax`` does not provably guarantee."""
    if not strict.root.schema.contains_rules or strict.version.schema == lax.version.schema:
        return
    for difference in compare_schemas(lax.root, strict.root):
        if difference.unproven_rules:
            yield _Gap(difference.path, difference.unproven_rules, difference.probe)
    if strict.crd.uses_webhook:
        yield from _gaps_of_moved_fields(strict.root, lax.root)


def _gaps_of_moved_fields(strict: Node, lax: Node) -> Iterator[_Gap]:
    """Yield the transition rules of the fields that a webhook may fill from fields of ``lax`` which are all mutable.

    Which field becomes which is unknown, so this applies only if none of the candidates has a transition rule.
    """
    candidates = _own_fields(lax, strict)
    if candidates and not any(_transition_rules(node) for field in candidates for node in (field, *field.ancestors())):
        for node in _own_fields(strict, lax):
            yield from (_Gap(node.field, (rule,)) for rule in _transition_rules(node))


def _own_fields(root: Node, other: Node) -> list[Node]:
    """Return the fields of ``root`` that ``other`` lacks, or has with another type."""
    return [node for path, node in root.descendants() if not _is_alike(node, other.find(path))]


def _is_alike(node: Node | None, other: Node | None) -> bool:
    return node is not None and other is not None and type_name(node.schema) == type_name(other.schema)


def _transition_rules(node: Node) -> list[str]:
    return [rule_source(spec) for spec in node.schema.validations if OLD_SELF in subterms(parse_term(spec["rule"]))]


def _change(gap: _Gap, strict: Sampler, lax: Sampler) -> CRDChange | None:
    """Return the change for a gap, or None if the rules may only concern fields that the lax version cannot set."""
    name = lax.version.name
    rules = " and ".join(f"`{rule}`" for rule in gap.rules)
    problem = f"{name} lacks the rule {rules} of {strict.version.name}"
    if gap.probe is None:
        message = f"{problem}, so a client can bypass it through {name} if the webhook converts this field to another"
        return CRDChange(strict.crd.name, strict.version.name, gap.path, Verdict.REVIEW, message)
    fields = (gap.path.join(path) for rule in gap.probe.rules for path in read_paths(rule))
    reads_common_fields = all(_is_alike(strict.root.find(path), lax.root.find(path)) for path in fields if path)
    # An example that lacks a field proves nothing if a webhook can fill that field.
    proof = prove(gap.probe, lax, strict) if reads_common_fields or not strict.crd.uses_webhook else None
    if proof:
        proof = replace(proof, contrast=f"in {name}, but in {strict.version.name}")
    elif not reads_common_fields:
        return None
    message = f"{problem}, so a client {'can' if proof else 'may be able to'} bypass it through {name}"
    return CRDChange(strict.crd.name, name, gap.path, Verdict.REVIEW, message, proof, undecided=not proof)
