"""The exemptions, which remove the differences that vary between runs or that every operator has.

Each function says whether an exemption applies to one difference. In a difference, ``expected`` is the value of a fresh
install, and ``actual`` is the value in the history. The *masks* are the fields that vary between the reference runs.
The page ``docs/reference/exemptions.md`` is generated from the table at the end.
"""

from collections import Counter
from collections.abc import Callable
from typing import Final, NamedTuple

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.paths import FieldPath, Key, PathStep
from crdkit.apimachinery.meta.quantity import parse_quantity
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.values import items_at, value_at
from crdkit.checkers.comparison import is_empty_or_zero
from crdkit.checkers.manifests.parse.identity import ObjectKey, defined_kind
from crdkit.explore.transcripts import keys
from crdkit.explore.transcripts.fields import ORDERED_LISTS, without_times
from crdkit.explore.transcripts.histories import AlteredSamples
from crdkit.explore.transcripts.ignore import Ignore
from crdkit.explore.transcripts.transcript import Phase, requests_in
from crdkit.explore.verdicts.comparison import Comparison
from crdkit.explore.verdicts.differences import Difference
from crdkit.explore.verdicts.rules import DifferenceRule, Trait
from crdkit.explore.verdicts.state import State, line_count, words

_NODE_PORTS: Final = ("nodePort", "healthCheckNodePort")
"""The fields of a Service in which the server allocates a port unless the client sets one."""
_MIN_GIVEN_LENGTH: Final = 5
"""The length, as JSON, from which a value that the user has set is recognized in a child.

A shorter value, such as ``3`` or ``true``, may equal one of the user's by chance.
"""
_CHANGES: Final = (Phase.EDIT, Phase.UNDO, Phase.DELETION, Phase.EXTERNAL_CHANGE)
"""The phases in which crdkit sends a change of its own making, which the server has every right to reject."""
_REQUESTED_SIZE: Final = ("spec", "resources", "requests", "storage")
_CAPACITIES: Final = (("status", "capacity", "storage"), ("spec", "capacity", "storage"))


class Policy(NamedTuple):
    """The user's choices that a verdict depends on."""

    ignore: Ignore = Ignore()
    disabled: frozenset[str] = frozenset()
    """The names of the exemptions that are turned off."""
    given: frozenset[str] = frozenset()
    """The scalars that the user has set in the scenario or by the edit, as JSON."""
    installed: frozenset[ObjectKey] = frozenset()
    """The objects in the manifests of the releases, each with an empty namespace."""


class Context(NamedTuple):
    """A comparison, and what the user has said."""

    comparison: Comparison
    policy: Policy


type _Applies = Callable[[Difference, Context], bool]


class Exemption(NamedTuple):
    """A rule by which one difference is no finding. A history with only such differences passes."""

    name: str
    applies: _Applies
    description: str
    reason: str


def _is_ignored(difference: Difference, context: Context) -> bool:
    """Return whether the user ignores the object or the field."""
    return difference.key is not None and context.policy.ignore.matches(difference.key, difference.ignored_as)


def _is_timestamp(difference: Difference, context: Context) -> bool:
    """Return whether two values differ only in times that the operator has taken from its clock.

    For example, the ``lastTransitionTime`` of a LeaderWorkerSet's conditions is different in each run.
    """
    if not _has_two_values(difference) or _is_given(difference, context):
        return False
    now = context.comparison.transcript.start_time
    return without_times(difference.expected or "", now) == without_times(difference.actual or "", now)


def _is_random(difference: Difference, context: Context) -> bool:
    """Return whether a field differs only in the parts that also vary between reference runs.

    CrateDB's operator generates a password, which may differ as a whole. Azimuth's CaaS operator puts a generated SSH
    key into a file in a ConfigMap. Such a value must keep its number of lines and the words that all references share,
    so that a lost setting beside the key is still found. It must not have the UID of a deleted object either. A field
    that only some references have is always exempted, and so are the random keys of a map, unless it has none at all.
    """
    if difference.rule is not DifferenceRule.DIFFERENT or difference.key is None or _is_given(difference, context):
        return False
    masks = context.comparison.actual.masks
    path = difference.path
    for length in range(1, len(path) + 1):
        if (difference.key, path[:length]) in masks.subtrees:
            return length == len(path) or not _lacks(context.comparison.actual, difference.key, path[:length])
    common = masks.values.get((difference.key, path))
    if common is None or difference.is_outdated:
        return False
    if difference.expected is None or difference.actual is None:
        # Only the value of a random field may vary, so it must not be absent. An extra one is allowed in metadata and
        # in the annotations of a template: it may be the hash of a Secret, which an earlier change has left there.
        return difference.expected is None and (path[0] == "metadata" or path[-2:-1] == ("annotations",))
    expected = _fixed_words(difference.expected, common, context.comparison.transcript.start_time)
    return expected == _fixed_words(difference.actual, common, context.comparison.transcript.start_time)


def _lacks(state: State, key: ObjectKey, path: FieldPath) -> bool:
    """Return whether no object with a key has a field at or below a path."""
    return not any(other.is_within(path) for fields in state.fields(key) for other in fields)


def _fixed_words(value: str, common: frozenset[str], now: float) -> tuple[frozenset[str], int]:
    """Return the words of a value that do not vary between runs, and its number of lines."""
    return words(without_times(value, now)) & common, line_count(value)


def _is_allocated_port(difference: Difference, context: Context) -> bool:
    """Return whether two node ports differ that the server has allocated, and that the user has not chosen."""
    if not _has_two_values(difference):
        return False
    is_node_port = difference.is_about(keys.SERVICE) and difference.path[-1] in _NODE_PORTS
    return is_node_port and not _is_given(difference, context)


def _has_two_values(difference: Difference) -> bool:
    return (
        difference.rule is DifferenceRule.DIFFERENT
        and difference.expected is not None
        and difference.actual is not None
    )


def _is_given(difference: Difference, context: Context) -> bool:
    """Return whether the user has set the expected or the actual value. Such a value is never excused as random."""
    values = [value for value in (difference.expected, difference.actual) if value]
    return any(len(value) >= _MIN_GIVEN_LENGTH and value in context.policy.given for value in values)


def _is_list_order(difference: Difference, context: Context) -> bool:
    """Return whether a field is in a list whose items have no names, and are only in another order.

    For example, an operator builds ``tolerations`` from a Go map. Lists whose order matters, such as ``args``, are not
    exempted. `flatten` already ignores the order of items with names.
    """
    if difference.rule is not DifferenceRule.DIFFERENT or difference.key is None:
        return False
    comparison = context.comparison
    path = difference.path
    for length in range(1, len(path)):
        if isinstance(path[length], int) and path[length - 1] not in (*ORDERED_LISTS, "conditions"):
            expected = _items(comparison.expected, difference.key, path[:length])
            if expected and expected == _items(comparison.actual, difference.key, path[:length]):
                return True
    return False


def _items(state: State, key: ObjectKey, path: FieldPath) -> Counter[frozenset[tuple[FieldPath, str]]]:
    """Return how often each item occurs in the list at a path. An item is represented by the set of its fields."""
    items: dict[PathStep, set[tuple[FieldPath, str]]] = {}
    for fields in state.fields(key)[:1]:
        for other, value in fields.items():
            if other.is_within(path) and len(other) > len(path):
                items.setdefault(other[len(path)], set()).add((other[len(path) + 1 :], value))
    return Counter(map(frozenset, items.values()))


def _is_condition_log(difference: Difference, context: Context) -> bool:
    """Return whether a field is in conditions that list one type twice, as those of Percona's operators do.

    Percona XtraDB Cluster's operator appends a condition for each change of state, so the list depends on timing.
    """
    if difference.path[:2] != ("status", "conditions"):
        return False
    for state in (context.comparison.expected, context.comparison.actual):
        types = [
            str(value_at(entry, "type")) for entry in items_at(state.first(difference.key), "status", "conditions")
        ]
        if len(set(types)) < len(types):
            return True
    return False


def _is_also_in_reference(difference: Difference, context: Context) -> bool:
    """Return whether a run without any fault or edit has the difference too, so that the history is not its cause.

    There are three cases:

    - The references have the same finding. Prefect's operator leaves a claim behind after every deletion, which is
      reported once, and not for each history.
    - Only some references have the object.
    - Runs without any fault or edit differ among themselves in the same place, through a timer or a race. Amalthea
      copies a StatefulSet's ``currentRevision`` to its own status in only some runs.

    The last case does not excuse a field that an edit or an upgrade should have changed, nor the absence of a field
    that all those runs have.
    """
    comparison = context.comparison
    reference = comparison.reference
    if reference.has_symptom(difference):
        return True
    if (comparison.step.index, difference.key) in reference.disputed and difference.rule.has(Trait.OF_OBJECTS):
        return True
    if difference.place not in reference.places:
        return False
    is_absent = difference.rule is DifferenceRule.DIFFERENT and difference.actual is None
    if is_absent and None not in reference.places[difference.place]:
        return False
    is_undone = comparison.step.phase is Phase.UNDO
    if comparison.counterpart is None or (is_undone and difference.actual in reference.places[difference.place]):
        return True
    # The step is a change. The field is exempted only if its expected value is the same without the change.
    if difference.rule is DifferenceRule.DIFFERENT:
        return comparison.counterpart.value(difference.key, difference.path) == difference.expected
    # An edit is compared with a run that has waited equally long, so a timer explains no missing or extra object.
    return comparison.step.phase is not Phase.EDIT


def _is_restart_time(difference: Difference, context: Context) -> bool:
    """Return whether a change has left a pod template with the annotation of ``kubectl rollout restart``.

    Without a change, as after a fault, the operator has no reason to restart pods.
    """
    is_extra = difference.rule is DifferenceRule.DIFFERENT and difference.expected is None
    is_restart = is_extra and difference.path == keys.RESTART_TIME
    return is_restart and context.comparison.is_change and not _is_given(difference, context)


def _is_rejected_change(difference: Difference, context: Context) -> bool:
    """Return whether the server or a webhook has rejected what the history does.

    For example, the CRD of Ceph's CSI operator allows only certain names for a Driver, and rejects a renamed sample.
    """
    comparison = context.comparison
    is_change = comparison.step.phase in _CHANGES or isinstance(comparison.transcript.history, AlteredSamples)
    return difference.rule is DifferenceRule.STEP_REJECTED and is_change


def _is_default_value(difference: Difference, context: Context) -> bool:
    """Return whether a field in the edited sample's spec is absent in one run, and zero or its default in the other.

    For example, an edit removes ``paused: false``, and a Go operator writes it back. A LeaderWorkerSet has differed in
    this way by an empty item in ``volumeClaimTemplates``.
    """
    comparison = context.comparison
    values = [value for value in (difference.expected, difference.actual) if value is not None]
    if difference.key != comparison.sample or difference.path[:1] != ("spec",) or len(values) != 1:
        return False
    value = json.decode(values[0].encode())
    crds = [crd for crd in comparison.reference.transcripts[0].crds if difference.is_about(defined_kind(crd))]
    return is_empty_or_zero(value) or any(_default_of(crd, difference.path) == value for crd in crds)


def _default_of(crd: JsonObject, path: FieldPath) -> Json:
    """Return the default of a field in the storage version of a CRD, or None."""
    version = next(version for version in crd["spec"]["versions"] if version["storage"])
    schema = value_at(version, "schema", "openAPIV3Schema")
    for step in path:
        schema = value_at(schema, "items") if isinstance(step, int | Key) else value_at(schema, "properties", str(step))
    return value_at(schema, "default")


def _is_revision_history(difference: Difference, context: Context) -> bool:
    """Return whether ControllerRevisions differ, while the run has at least one.

    LeaderWorkerSet's controller keeps a revision for the spec before an edit, which a fresh install never had.
    """
    return difference.is_about(keys.REVISION) and bool(context.comparison.actual.of_kind(keys.REVISION))


def _is_kept_claim(difference: Difference, context: Context) -> bool:
    """Return whether a claim is left that the operator has not created, such as that of a StatefulSet's pod.

    CrateDB's operator runs StatefulSets, and Kubernetes keeps their claims after an edit has removed the pods.
    """
    comparison = context.comparison
    if difference.rule is not DifferenceRule.EXTRA or not difference.is_about(keys.CLAIM):
        return False
    return difference.key not in comparison.actual.created_by(comparison.transcript.steps)


def _is_claim_that_cannot_shrink(difference: Difference, context: Context) -> bool:
    """Return whether a difference is due to a claim that has kept a size which is larger than the expected one.

    In an exploration of an Odoo operator, a claim has stayed at 3Gi where a fresh install has 2Gi, since Kubernetes
    never shrinks a volume. The server's rejection of an attempt to shrink a claim is exempted too.
    """
    comparison = context.comparison
    if not (comparison.is_change and difference.is_about(keys.CLAIM, keys.VOLUME)):
        return False
    if difference.rule is DifferenceRule.REJECTED_WRITE:
        sizes = [other for other in comparison.differences if other.key == difference.key]
        return any(other.path == _REQUESTED_SIZE and _is_larger(other) for other in sizes)
    is_kept = comparison.previous.value(difference.key, difference.path) == difference.actual
    return difference.path in (_REQUESTED_SIZE, *_CAPACITIES) and is_kept and _is_larger(difference)


def _is_larger(difference: Difference) -> bool:
    """Return whether the actual value, a quantity, is greater than the expected one."""
    if difference.actual is None or difference.expected is None:
        return False
    actual, expected = (parse_quantity(value.strip('"')) for value in (difference.actual, difference.expected))
    return actual.compare(expected) > 0


def _is_skipped_work(difference: Difference, context: Context) -> bool:
    """Return whether an object is missing because the samples came and went while the operator was down.

    Ceph's CSI operator creates a CSIDriver for a Driver, and leaves it when the Driver is deleted. An operator that
    never saw the Driver rightly has no CSIDriver. So the object must be one that the reference creates in the step with
    the outage, and none of the custom resources that the user creates in that step may remain.
    """
    comparison = context.comparison
    skipped = next((step.index for step in comparison.transcript.steps if step.phase is Phase.DOWN), 0)
    if difference.rule is not DifferenceRule.MISSING or not skipped:
        return False
    before, after = comparison.reference.states[skipped - 1 : skipped + 1]
    created = after.keys - before.keys
    samples = created - after.created_by(comparison.reference.transcripts[0].steps)
    remaining = [key for key in samples if keys.is_custom(key) and key in comparison.expected.objects]
    return difference.key in created and not remaining and any(map(keys.is_custom, samples))


def _is_installed_manifest(difference: Difference, context: Context) -> bool:
    """Return whether, after an upgrade, an object from the manifests differs that the operator has not written.

    For example, the operator's own Deployment keeps a default that the server filled in for the previous release. The
    restart of such a workload is always exempted. A custom resource that can no longer be read is never exempted.
    """
    comparison = context.comparison
    if (
        comparison.step.phase is not Phase.UPGRADE
        or difference.key is None
        or difference.rule is DifferenceRule.UNUSABLE
    ):
        return False
    if difference.key._replace(namespace="") not in context.policy.installed:
        return False
    requests = requests_in(comparison.transcript.steps)
    is_written = any(request.key == difference.key and (request.changed or request.is_rejected) for request in requests)
    return difference.rule is DifferenceRule.RESTARTED or not is_written


def _any(*cases: _Applies) -> _Applies:
    return lambda difference, context: any(applies(difference, context) for applies in cases)


IGNORED: Final = Exemption(
    "ignored",
    _is_ignored,
    "The object or field matches an entry of `--ignore`, or of `ignore` in the scenario.",
    "You have accepted it.",
)
EXEMPTIONS: Final = (
    IGNORED,
    Exemption(
        "random-value",
        _any(_is_timestamp, _is_random, _is_allocated_port),
        "A field differs only in a recent time, in a Service's node port, or in a part that also varies between the "
        "reference runs, and neither value comes from your manifests. If several objects have a copy of one random "
        "value, the copies must still agree. A field that all reference runs have must not be absent.",
        "Times, ports, passwords and hashes of them are different in each run.",
    ),
    Exemption(
        "list-order",
        _is_list_order,
        "A list whose items have no name or type has the same items in another order. This does not apply to `args`, "
        "`command`, `initContainers` or `conditions`.",
        "A list that is made from a map or a set has another order in each run.",
    ),
    Exemption(
        "condition-log",
        _is_condition_log,
        "The `conditions` of a status have several entries of the same type.",
        "The operator then uses them as a log of the states that it has seen, which depend on timing.",
    ),
    Exemption(
        "also-in-reference",
        _is_also_in_reference,
        "A reference run, which has no fault or edit, differs in the same field or has the same finding.",
        "The operator does that by itself, for example on a timer. A finding is reported once, for the reference.",
    ),
    Exemption(
        "rejected-change",
        _is_rejected_change,
        "The server or a webhook rejects the edit, the name or the other change that a history makes.",
        "The change never reaches the cluster.",
    ),
    Exemption(
        "default-value",
        _is_default_value,
        "A field in the edited sample's spec is absent in one run. In the other, it has its default, or is `false`, "
        "`0` or empty.",
        "The server fills in defaults when it reads an object, and Go programs add and drop zero values.",
    ),
    Exemption(
        "revision-history",
        _is_revision_history,
        "The ControllerRevisions differ, but there is at least one.",
        "Their purpose is to record earlier specs.",
    ),
    Exemption(
        "restart-time",
        _is_restart_time,
        "After an edit, an upgrade or drift, a pod template has the annotation `kubectl.kubernetes.io/restartedAt`, "
        "which it lacks in a fresh install.",
        "That is how a client restarts pods. To remove the annotation would restart them again.",
    ),
    Exemption(
        "kept-claim",
        _any(_is_kept_claim, _is_claim_that_cannot_shrink),
        "The PersistentVolumeClaim of a StatefulSet's pod remains after that pod has gone, or a claim keeps a larger "
        "size than it has in a fresh install.",
        "Kubernetes keeps those claims, and never shrinks a volume.",
    ),
    Exemption(
        "skipped-work",
        _is_skipped_work,
        "The samples were created and deleted while the operator was down. The reference has an object that the "
        "operator left behind for them, and this run lacks it.",
        "The operator never saw the state that needed the object.",
    ),
    Exemption(
        "installed-manifest",
        _is_installed_manifest,
        "After an upgrade, an object from the operator's own manifests differs from a fresh install, and the operator "
        "has not written it.",
        "Such an object can keep the defaults of the previous release, and the operator's own pods have to restart.",
    ),
)
NAMES: Final = tuple(exemption.name for exemption in EXEMPTIONS)
