"""The table of all exemptions. The page ``docs/reference/exemptions.md`` is generated from it."""

from __future__ import annotations

from collections.abc import Callable
from typing import Final, NamedTuple, TypeAlias

from crdkit.explore.verdicts.differences import Difference
from crdkit.explore.verdicts.exemptions import declines, inconclusive, objects, status, values
from crdkit.explore.verdicts.exemptions.context import Context

_Applies: TypeAlias = Callable[[Difference, Context], bool]


class Exemption(NamedTuple):
    """A rule by which one difference is no finding. A history with only such differences passes."""

    name: str
    applies: _Applies
    description: str
    reason: str


class StepExemption(NamedTuple):
    """An exemption for all remaining differences of a step. It makes the history inconclusive."""

    name: str
    evidence: Callable[[Context], str]
    description: str
    reason: str


def _any(*cases: _Applies) -> _Applies:
    return lambda difference, context: any(applies(difference, context) for applies in cases)


EXEMPTIONS: Final = (
    Exemption(
        "ignored",
        values.is_ignored,
        "The object or field matches an entry of `--ignore`, or of `ignore` in the scenario.",
        "You have accepted it.",
    ),
    Exemption(
        "random-value",
        _any(values.is_timestamp, values.is_random, values.is_allocated_port),
        "You have set neither value, and they differ only in a recent time, in a Service's node port, or in words that "
        "also vary between runs with the same input. Copies of one value must still agree.",
        "Times, ports, passwords and hashes of them are different in each run.",
    ),
    Exemption(
        "replaceable-secret",
        _any(values.is_derived_value, values.is_reissued_certificate, objects.is_after_deleted_secret),
        "A generated value in a Secret is new, but it is a certificate or its key, it comes back when the edit is "
        "undone, or the history has deleted its source.",
        "The operator has lost nothing that it should have kept, as it should a password.",
    ),
    Exemption(
        "list-order",
        values.is_list_order,
        "A list whose items have no name or type has the same items in another order.",
        "The order of tolerations or RBAC rules has no meaning. If that of your lists has, turn this off.",
    ),
    Exemption(
        "also-in-reference",
        values.is_also_in_reference,
        "A reference that has waited for the whole recovery timeout differs in the same place.",
        "The operator does that by itself, for example on a timer.",
    ),
    Exemption(
        "exit-to-retry",
        objects.is_exit_to_retry,
        "The operator exits without a panic in the step with the fault, and is restarted.",
        "Exiting is one way to retry. The objects must still end up right.",
    ),
    Exemption(
        "declined",
        declines.is_declined,
        "The server or a webhook rejects the change. Or the operator explains why it does not act on an unusual name "
        "or a second custom resource, in the status or in a Warning Event, with a text that no reference has. The text "
        "needs three words, or one if the operator creates no child. If the operator retries a rejected write, the "
        "text must quote the server's error. A second custom resource with a recurring error in the log is a warning.",
        "The user learns what is wrong.",
    ),
    Exemption(
        "same-condition",
        _any(status.is_condition_log, status.is_condition_detail, status.is_false_condition),
        "A condition has the expected status, where an absent one counts as False. If some run has listed one type of "
        "condition twice, only the last entries must agree.",
        "Reasons, messages and earlier entries describe how the status came about.",
    ),
    Exemption(
        "record-of-change",
        _any(status.is_counter, status.is_extra_status_field, status.is_change_marker),
        "A change has left a value that no fresh install has in a label, an annotation or a new field of a status, or "
        "it has raised a count in a status. Conditions do not count.",
        "It records the change, as `lastScaleTime` or a revision does, or restarts pods.",
    ),
    Exemption(
        "zero-value",
        status.is_zero_value,
        "A field in the edited sample's spec is absent in one run, and `false`, `0` or empty in the other.",
        "Go programs add and drop such values when they write an object back.",
    ),
    Exemption(
        "record-of-work",
        _any(objects.is_revision_history, objects.is_finished_job),
        "The ControllerRevisions differ, but there is at least one. Or a Job that has finished is left as it was after "
        "a change.",
        "They record earlier specs, and work that has been done.",
    ),
    Exemption(
        "kept-data",
        objects.is_kept_data,
        "A claim or a volume is left. So is a Secret, or a Certificate or Issuer of cert-manager, after an edit. After "
        "the deletion of the custom resource, a Secret may stay only beside a claim.",
        "Deleting it could lose data, or the password for that data.",
    ),
    Exemption(
        "finding-of-reference",
        objects.is_finding_of_reference,
        "A reference has the same panic, or violates the same invariant with an object of the same kind.",
        "It is reported once, for the reference.",
    ),
    Exemption(
        "running-job",
        objects.is_due_to_running_job,
        "In an edit with a Job kept running, that Job is no longer needed, or some other object differs. Crashes, "
        "rejected requests, lost data and orphaned pods still count.",
        "The Job is deleted when it finishes, and the operator may be waiting for that.",
    ),
    Exemption(
        "replaced-object",
        objects.is_replaced_object,
        "A change has led to an object being deleted and created again, other than a claim, a volume or a Namespace.",
        "That is how an immutable field is changed.",
    ),
    Exemption(
        "claim-size",
        _any(objects.is_immutable_claim_template, objects.is_claim_that_cannot_shrink),
        "After a change, the size of a claim or in a StatefulSet's claim template differs, but no claim is too small.",
        "Kubernetes neither shrinks a volume nor lets that template change.",
    ),
    Exemption(
        "skipped-work",
        objects.is_skipped_work,
        "After the operator was down for a step, an object is missing that the reference only has as a leftover.",
        "The operator never saw the state that needed it.",
    ),
    Exemption(
        "installed-manifest",
        objects.is_installed_manifest,
        "After an upgrade, an object from the manifests differs, and the operator has not written it.",
        "It can keep old defaults, and the operator's own pods have to restart.",
    ),
)

STEP_EXEMPTIONS: Final = (
    StepExemption(
        "needs-application",
        inconclusive.needed_application,
        "After a change, the operator keeps failing to reach a pod, in a way that no fresh install does.",
        "Simulated pods run no application.",
    ),
    StepExemption(
        "pending-retry",
        inconclusive.pending_retry,
        "After a fault, a kopf handler has failed once, and its retry is due after the end of the recovery timeout. "
        "Crashes, duplicates and lost data still count.",
        "The operator has not had a chance to recover. Raise `--recovery-timeout`.",
    ),
    StepExemption(
        "rewritten-spec",
        inconclusive.rewritten_spec,
        "The spec of the edited sample differs from that of the fresh create.",
        "The operator or a webhook keeps values that it has written earlier, so the inputs are not the same.",
    ),
)

NAMES: Final = (*(exemption.name for exemption in EXEMPTIONS), *(exemption.name for exemption in STEP_EXEMPTIONS))
