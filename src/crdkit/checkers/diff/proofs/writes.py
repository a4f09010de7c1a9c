"""Proves a CRD change breaking, by finding an object that the old CRD accepts and the new CRD rejects or prunes.

A `Probe` names the changed field and says what to look for: a value for which ``probe.violates`` is true or, without
that function, a value that is pruned. The search first tests many candidate values against the field's schema alone,
which is fast. It then puts the few promising values in whole objects, and writes those with both CRDs in a dry run. The
limits below only bound the time: a change without a proof is reported as undecided.
"""

from collections.abc import Callable, Iterator
from itertools import chain, islice, product
from typing import Final

from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.paths import format_path
from crdkit.apimachinery.meta.types import ABSENT, Json, JsonObject
from crdkit.checkers.diff.changes import Probe, Proof
from crdkit.checkers.diff.proofs.violations import violating_values
from crdkit.checkers.dry_run.result import ValidationResult
from crdkit.checkers.samples.nodes import Node
from crdkit.checkers.samples.sampler import Sampler

_MAX_TRANSITION_VALUES: Final = 25
"""How many valid values are paired as old and new value for a rule with ``oldSelf``. That gives 625 updates."""
_MAX_REPAIRS: Final = 3
"""How many invalid values `_repaired` tries to make valid, with up to 100 small changes each."""
_MAX_WRITES: Final = 6
"""How many promising values are put into whole objects and written, which is the slow part of the search."""


def prove(probe: Probe, old: Sampler, new: Sampler) -> Proof | None:
    """Search for an object that the old CRD accepts and the new one rejects or prunes. Return None if none is found.

    ``probe`` has the path of the field whose schema changed, and values to try in it. The samplers ``old`` and
    ``new`` generate and validate example objects for the old and the new CRD.
    """
    node = old.root.find(probe.path)
    if node is None or not (old.version.served and new.version.served):
        return None
    for value, old_value in islice(_candidates(probe, node, old), _MAX_WRITES):
        example = old.embed(probe.path, value)
        previous = None if old_value is None else old.embed(probe.path, old_value)
        for old_object, subresource in _writes(old, example, previous):
            before = old.write(example, old_object, subresource)
            if before.object is None or before.unknown_fields:
                continue
            after = new.write(example, old_object, subresource if new.version.has_status else "")
            if value is None and probe.violates and not after.accepted:
                # The old CRD dropped the null. If the same errors occur without the null, the null is harmless.
                control = new.write(before.object | {"metadata": example["metadata"]}, old_object, subresource)
                if set(after.errors) <= set(control.errors):
                    continue
            if outcome := _outcome(probe, new, before.object, after):
                return Proof(example, outcome, old_object, subresource)
    return None


def _candidates(probe: Probe, node: Node, old: Sampler) -> Iterator[tuple[Json, Json]]:
    """Yield values for a field that its old schema, ``node``, accepts but its new schema may reject or prune.

    Each is yielded as ``(value, None)`` to try it in a create, or ``(value, previous)`` to try it in an update. The
    order is: values built to violate the probe's CEL rules, suggested and generated values, repaired values, and for a
    rule with ``oldSelf``, pairs of valid values.
    """
    if probe.violates:
        for rule in probe.rules:
            for value, previous in violating_values(rule, node, old.generator):
                if probe.violates(value, previous) and not node.count_errors(value, previous):
                    yield value, previous
    sized = () if probe.size is None else (old.generator.sized(node, probe.size),)
    candidates = chain(probe.values, sized, old.generator.variants(node, probe.hints))
    valid, invalid = [], []
    for candidate in islice(candidates, probe.attempts):
        # A null is always worth a try: if the field is not nullable, the server drops the null before validation.
        if candidate is None or node.accepts(candidate):
            valid.append(candidate)
            if probe.violates is None or probe.violates(candidate, None):
                yield candidate, None
        else:
            invalid.append(candidate)
    if probe.violates is None:
        return
    yield from ((value, None) for value in _repaired(invalid, probe.violates, node, old))
    if probe.transition:
        for previous, value in product(valid[:_MAX_TRANSITION_VALUES], repeat=2):
            if probe.violates(value, previous) and not node.count_errors(value, previous):
                yield value, previous


def _repaired(values: list[Json], violates: Callable[[Json, Json], bool], node: Node, old: Sampler) -> Iterator[Json]:
    """Turn field values that both schemas reject into values that only the new schema rejects.

    For example, setting ``a`` violates the new rule ``!has(self.a)``, but also an old rule that ``a`` needs ``b``. The
    repair adds ``b``. ``node`` is the old schema, and ``violates`` tests whether the change rejects a value. Values
    that cannot be repaired are skipped.
    """

    def condition(value: Json) -> bool:
        return violates(value, None)

    for value in islice(filter(condition, values), _MAX_REPAIRS):
        repaired = old.generator.repair(node, value, attempts=100, condition=condition)
        if node.accepts(repaired):
            yield repaired


def _writes(old: Sampler, example: JsonObject, previous: JsonObject | None) -> Iterator[tuple[JsonObject | None, str]]:
    """Decide whether to test the custom resource ``example`` with a create, an update or a status update.

    Yields ``(object to update, subresource)`` pairs: ``(None, "")`` for a create, ``(previous, "")`` for an
    update, and a pair with ``"status"`` if the example's status can only be set through /status. Yields nothing if
    the old CRD rejects the object to update.
    """
    if previous is not None and not (old.root.accepts(previous) and old.write(previous).accepted):
        return
    if old.version.has_status and "status" in example:
        created = {name: value for name, value in example.items() if name != "status"}
        if old.write(created).accepted:
            yield previous or created, "status"
        if previous is not None and previous.get("status") == example["status"]:
            yield previous, ""
    else:
        yield previous, ""


def _outcome(probe: Probe, new: Sampler, stored: JsonObject, after: ValidationResult) -> str:
    """Describe how the new CRD breaks an example object: ``rejected: ...``, ``pruned: ...``, or "" if it does not.

    The example was written once with each CRD. The old CRD produced ``stored``, and the new CRD produced ``after``. A
    probe with ``violates`` needs a rejection. Any other probe needs a loss: the new schema lacks the field, a null is
    dropped or replaced by a default, or the value is missing from the result.
    """
    # Other changes may reject the example too. Prefer the errors at the probed field.
    errors = [error for error in after.errors if paths.matches(probe.path, error.path)] or after.errors
    rejection = "" if after.accepted else f"rejected: {'; '.join(map(str, errors))}"
    if probe.violates:
        return rejection
    if new.root.find(probe.path) is None:
        return f"pruned: {', '.join(after.unknown_fields)}" if after.unknown_fields else rejection
    old_value, new_value = paths.get(stored, probe.path), paths.get(after.object, probe.path)
    if old_value is None and new_value is not None:
        return rejection or f"pruned: the null in {format_path(probe.path)}"
    is_lost = after.accepted and old_value is not ABSENT and new_value is ABSENT
    return f"pruned: {format_path(probe.path)}" if is_lost else ""
