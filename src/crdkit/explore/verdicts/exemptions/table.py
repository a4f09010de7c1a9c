"""The table of all exemptions. The page ``docs/reference/exemptions.md`` is generated from it."""

from __future__ import annotations

from collections.abc import Callable
from typing import Final, NamedTuple

from crdkit.explore.verdicts.differences import Difference
from crdkit.explore.verdicts.exemptions import objects, obstacles, status, values
from crdkit.explore.verdicts.exemptions.context import Context


class Exemption(NamedTuple):
    """A rule by which one difference is no finding. A history with only such differences passes."""

    name: str
    applies: Callable[[Difference, Context], bool]
    description: str
    reason: str


class Obstacle(NamedTuple):
    """An exemption for all remaining differences of a step. It makes the history inconclusive."""

    name: str
    evidence: Callable[[Context], str]
    description: str
    reason: str


EXEMPTIONS: Final = (
    Exemption(
        "ignored",
        values.is_ignored,
        "The object or field matches an entry of `--ignore`, or of `ignore` in the scenario.",
        "You have accepted it.",
    ),
    Exemption(
        "timestamp",
        values.is_timestamp,
        "Two values differ only in recent or future times, and you have set neither.",
        "Each run has its own clock.",
    ),
    Exemption(
        "random-value",
        values.is_random,
        "The field also varies between the references, or between two fresh creates of an edited sample, and you have "
        "set neither value. The words that do not vary must be equal. Unless it is a label or an annotation, the field "
        "must exist in both runs.",
        "Passwords, keys and hashes of them are random. Copies of one value must still agree.",
    ),
    Exemption(
        "derived-value",
        values.is_derived_value,
        "An edit changes a random value in a Secret, and undoing the edit brings the old value back.",
        "It is computed from the spec and another random value, so nothing is lost.",
    ),
    Exemption(
        "list-order",
        values.is_list_order,
        "A list whose items have no name or type has the same items in another order.",
        "The order of tolerations or RBAC rules has no meaning. If that of your lists has, turn this off.",
    ),
    Exemption(
        "allocated-port",
        values.is_allocated_port,
        "A Service has another node port, and you have set neither.",
        "The server chooses it at random.",
    ),
    Exemption(
        "also-in-reference",
        values.is_also_in_reference,
        "A reference that has waited for the whole recovery timeout differs in the same place.",
        "The operator does that by itself, for example on a timer.",
    ),
    Exemption(
        "known-panic",
        objects.is_known_panic,
        "The operator recovers from a panic that a reference has too, with the same message and in the same function.",
        "It is reported once, as a finding of the reference.",
    ),
    Exemption(
        "exit-to-retry",
        objects.is_exit_to_retry,
        "The operator exits without a panic in the step with the fault, and is restarted.",
        "Exiting is one way to retry. The objects must still end up right.",
    ),
    Exemption(
        "rejected-change",
        objects.is_rejected_change,
        "The server or a webhook rejects the edit, its undoing or the deletion.",
        "That is the right way to forbid a change.",
    ),
    Exemption(
        "condition-log",
        status.is_condition_log,
        "The conditions differ but end with the same entry, and some run has listed one type of condition twice.",
        "The operator keeps its conditions as a log.",
    ),
    Exemption(
        "condition-detail",
        status.is_condition_detail,
        "A condition has the expected status, and differs in another field such as its reason.",
        "Those fields describe how the status came about.",
    ),
    Exemption(
        "false-condition",
        status.is_false_condition,
        "A condition is False in one run and absent in the other.",
        "Many operators add a condition only when it first becomes true.",
    ),
    Exemption(
        "counter",
        status.is_counter,
        "A change has raised a positive number in a status, which is the same in the fresh installs before and after.",
        "It counts revisions or updates.",
    ),
    Exemption(
        "extra-status-field",
        status.is_extra_status_field,
        "A change has added a field to a status, with a value that no fresh install has. Conditions do not count.",
        "It records the change, as `lastScaleTime` does.",
    ),
    Exemption(
        "change-marker",
        status.is_change_marker,
        "A change has left a label or an annotation with a value that no fresh install has.",
        "It records the change, or restarts pods.",
    ),
    Exemption(
        "zero-value",
        status.is_zero_value,
        "A field in the edited sample's spec is absent in one run, and `false`, `0` or empty in the other.",
        "Go programs add and drop such values when they write an object back.",
    ),
    Exemption(
        "revision-history",
        objects.is_revision_history,
        "The ControllerRevisions differ, but there is at least one.",
        "They are a numbered record of earlier specs.",
    ),
    Exemption(
        "kept-data",
        objects.is_kept_data,
        "A claim, a volume, a Secret, or a Certificate or Issuer of cert-manager is left after a change.",
        "Deleting it could lose data.",
    ),
    Exemption(
        "finished-job",
        objects.is_finished_job,
        "A Job that has finished is left after a change, or has not been updated.",
        "It records work that has been done.",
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
        "reissued-certificate",
        values.is_reissued_certificate,
        "A PEM or binary value was generated again, in a Secret that contains a certificate.",
        "A certificate can be issued again at any time, unlike a password or an encryption key.",
    ),
    Exemption(
        "immutable-claim-template",
        objects.is_immutable_claim_template,
        "The size in a StatefulSet's claim template differs after a change, but none of the claims is too small.",
        "The template cannot be changed, so operators resize the claims.",
    ),
    Exemption(
        "claims-cannot-shrink",
        objects.is_claim_that_cannot_shrink,
        "A claim has kept its size, although a change asks for a smaller one.",
        "Kubernetes does not shrink volumes.",
    ),
    Exemption(
        "deleted-secret",
        objects.is_after_deleted_secret,
        "After the deletion of a Secret, copies of its random values are new or disagree.",
        "The operator cannot know the old ones.",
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

OBSTACLES: Final = (
    Obstacle(
        "fresh-create-fails",
        obstacles.failing_fresh_create,
        "The fresh create of the edited sample fails: a create is rejected, a kopf handler fails, or objects are "
        "lacking while nothing is created, the condition Ready is False or a new error is logged again and again.",
        "The edit may be invalid in itself, and there is nothing to compare with.",
    ),
    Obstacle(
        "blocked-rollout",
        obstacles.blocked_rollout,
        "An edit leaves pods unable to start, even in a fresh create, and such a pod holds up the run.",
        "A rolling update stops at a broken pod on purpose.",
    ),
    Obstacle(
        "needs-application",
        obstacles.needed_application,
        "After a change, the operator keeps failing to reach a pod, in a way that no fresh install does.",
        "Simulated pods run no application.",
    ),
    Obstacle(
        "pending-retry",
        obstacles.pending_retry,
        "After a fault, a kopf handler has failed once, and its retry is due after the end of the recovery timeout. "
        "Crashes, duplicates and lost data still count.",
        "The operator has not had a chance to recover. Raise `--recovery-timeout`.",
    ),
    Obstacle(
        "declined-in-status",
        obstacles.declined_in_status,
        "The operator changes no other object, and the status has a text that no fresh install has until the edit is "
        "undone.",
        "The operator may be declining the edit on purpose, or be stuck. Only its author can say which.",
    ),
    Obstacle(
        "rewritten-spec",
        obstacles.rewritten_spec,
        "The spec of the edited sample differs from that of the fresh create.",
        "The operator or a webhook keeps values that it has written earlier, so the inputs are not the same.",
    ),
)

NAMES: Final = (*(exemption.name for exemption in EXEMPTIONS), *(obstacle.name for obstacle in OBSTACLES))
