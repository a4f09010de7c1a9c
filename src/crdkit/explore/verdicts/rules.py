"""The table of rules: each sort of difference, with its title and all else that verdicts and reports do with it.

To add a rule, give it a row here, and yield a `Difference` with it from `invariants`, `activity` or a comparison.
Decide first whether it is `Trait.IRREVERSIBLE`. Describe it in ``docs/reference/explore.md``, and test it on built
transcripts in ``tests/explore/verdicts``.
"""

import enum
from typing import Self


class Error(enum.Enum):
    """The complete list of errors. One run shows each of them in its requests, its objects or its exit status."""

    CRASH = "crash"
    REJECTED_WRITE = "rejected-write"
    NO_REST = "no-rest"
    STUCK_DELETION = "stuck-deletion"
    LEFTOVER = "leftover"
    DELETED_DATA = "deleted-data"
    OVERLAPPING_SELECTOR = "overlapping-selector"


class Trait(enum.Flag):
    """The properties that several rules share."""

    IRREVERSIBLE = enum.auto()
    """It is about something that has happened, so that no waiting can undo it.

    A difference without this trait becomes a finding only if it lasts for the recovery timeout.
    """
    FAILURE = enum.auto()
    """Something has failed, which explains the differences of objects beside it. Reports name it first."""
    DESTRUCTIVE = enum.auto()
    """The step has destroyed something, and has not only left something undone."""
    RECORD = enum.auto()
    """It is in what the operator records about its work, and usually follows from another difference."""
    OF_OBJECTS = enum.auto()
    """It follows merely from the presence or the content of an object."""
    FROM_LOG = enum.auto()
    """It is found in the operator's output. It has no object, so reports group it by its signature."""
    OF_ONE_RUN = enum.auto()
    """A baseline that accepts it for the references also accepts it in every other history."""
    ONE_REMEDY = enum.auto()
    """One fix, such as setting owners, usually covers all objects, so reports have one finding for the rule."""
    CONVENTION = enum.auto()
    """Many operators do this on purpose, so it comes last among the findings."""
    HANDLER_FAILURE = enum.auto()
    """Warnings beside it are grouped by its signature, since they probably have that cause."""
    FAILED_WORK = enum.auto()
    """It counts as having lasted if the reference is broken, when no run can wait for the recovery timeout."""
    NO_CREATE = enum.auto()
    """It shows that the operator has not finished creating the objects for a sample."""
    NO_INSTALL = enum.auto()
    """If the operator also creates no object, it shows that the fresh install fails."""


_NONE = Trait(0)
_FAILED = Trait.FAILURE | Trait.IRREVERSIBLE
_DESTROYED = Trait.DESTRUCTIVE | Trait.IRREVERSIBLE
_LOGGED = Trait.FROM_LOG | Trait.IRREVERSIBLE | Trait.OF_ONE_RUN
_CONVENTION = Trait.CONVENTION | Trait.ONE_REMEDY


class DifferenceRule(enum.Enum):
    """The ways in which a run can differ.

    A row has the name for baselines and ``--ignore``, the end of a finding's title, the traits, and the error if the
    rule always is one. `errors` has the errors that depend on the objects. In a title, ``{subject}`` is the object,
    and ``{subjects}`` and ``{fields}`` are those of all similar differences.

    Differences that have the same severity and traits are reported in the order of the rows, so causes come first.
    """

    outcome: str
    traits: Trait
    error: Error | None

    def __new__(cls, name: str, outcome: str = "", traits: Trait = _NONE, error: Error | None = None) -> Self:
        """Make a row's name the value of its rule."""
        rule = object.__new__(cls)
        rule._value_, rule.outcome, rule.traits, rule.error = name, outcome, traits, error
        return rule

    def has(self, trait: Trait) -> bool:
        """Return whether the rule has a trait."""
        return trait in self.traits

    CRASH = "crash", "the operator crashes", _FAILED, Error.CRASH
    WEBHOOK_FAILED = "webhook-failed", "a webhook crashes or cannot be reached", _FAILED, Error.CRASH
    PANIC = "panic", "the operator logs a panic", _LOGGED | Trait.FAILURE
    STEP_FAILED = "step-failed", "a step of the scenario does not succeed", _FAILED
    STEP_REJECTED = "step-rejected", "the server rejects a step of the scenario", _FAILED
    REJECTED_WRITE = (
        "rejected",
        "the server rejects a write to {subjects}",
        Trait.FAILURE | Trait.OF_ONE_RUN | Trait.FAILED_WORK | Trait.NO_INSTALL,
    )
    UNUSABLE = "unusable", "a client cannot read or update {subjects}", Trait.FAILURE
    CREATED_DURING_DELETION = (
        "created-during-deletion",
        "the operator keeps creating {subjects} again",
        _CONVENTION | Trait.IRREVERSIBLE,
    )
    NOT_REPAIRED = "not-repaired", "the operator does not repair {subjects}", _CONVENTION
    TAKEN_OVER = (
        "taken-over",
        "the operator overwrites or deletes the user's {subjects}",
        _CONVENTION | Trait.IRREVERSIBLE,
    )
    RESTART_UNDONE = (
        "restart-undone",
        "the operator removes the annotation from the pod template of {subjects}",
        _CONVENTION | Trait.IRREVERSIBLE,
    )
    RECREATED = "recreated", "{subject} is deleted and created again", _DESTROYED
    TERMINATING = "terminating", "the deletion of {subjects} does not end", Trait.OF_ONE_RUN
    MISSING = "missing", "{subject} does not exist, unlike in a fresh install", Trait.OF_OBJECTS | Trait.NO_CREATE
    EXTRA = "extra", "{subject} exists, unlike in a fresh install", Trait.OF_OBJECTS
    REGENERATED = "regenerated", "{subject} has a new random value in {fields}", _DESTROYED | Trait.ONE_REMEDY
    INCONSISTENT = "inconsistent", "{subject} has another random value than its source in {fields}"
    DIFFERENT = "different", "{subject} differs from a fresh install in {fields}", Trait.OF_OBJECTS
    LEFTOVER = "leftover", "the deletion of the custom resource leaves {subjects}", Trait.OF_ONE_RUN | Trait.ONE_REMEDY
    OVERLAPPING_SELECTOR = (
        "overlapping-selector",
        "the pods of another custom resource are selected by {subjects}",
        Trait.ONE_REMEDY,
        Error.OVERLAPPING_SELECTOR,
    )
    STALE_PODS = "stale-pods", "the pods of {subjects} keep running with their earlier configuration", _CONVENTION
    ENDLESS_WRITES = "endless-writes", "the operator never stops writing {subjects}", Trait.OF_ONE_RUN, Error.NO_REST
    RESTARTED = "restarted", "the pods of {subjects} are restarted", _CONVENTION | Trait.IRREVERSIBLE
    FAILED_REQUEST = "failed-request", "a request for {subjects} does not succeed", Trait.OF_ONE_RUN | Trait.FAILED_WORK
    NOT_READY = "not-ready", "{subject} has fewer ready pods than in a fresh install", Trait.NO_CREATE
    EXCEPTION = "exception", "the operator logs a stack trace", _LOGGED | Trait.RECORD | Trait.HANDLER_FAILURE
    REPEATED_ERROR = "repeated-error", "the operator keeps logging an error", _LOGGED | Trait.NO_INSTALL
    UNFINISHED = (
        "unfinished",
        "a kopf handler does not finish for {subjects}",
        Trait.RECORD | Trait.HANDLER_FAILURE | Trait.FAILED_WORK | Trait.NO_CREATE,
    )
    WAIT = "wait", "a wait of the scenario times out", Trait.RECORD
