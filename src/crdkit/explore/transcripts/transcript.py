"""`Transcript`, the record of what happened in one attempt at a history. It contains observations, and no verdict."""

import enum
from collections.abc import Iterable
from dataclasses import field
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.checkers.manifests.parse.identity import ObjectKey
from crdkit.explore.transcripts.histories import History, InjectedFault, PlannedHistory
from crdkit.explore.transcripts.requests import Request

OUTDATED: Final = "<old "
"""The beginning of each placeholder for a value that is no longer current, such as ``<old UID of a Secret>``."""


class Phase(enum.Enum):
    """The role of a step in its history, which decides what the step is compared with."""

    SCENARIO = "scenario"
    """A step of the scenario, before anything else has happened."""
    FAULT = "fault"
    """A step with the fault, or after it."""
    DOWN = "down"
    """A step at the end of which the operator is not running."""
    EDIT = "edit"
    UNDO = "undo"
    """The edit is taken back."""
    DELETION = "deletion"
    """Someone deletes one of the operator's objects."""
    PREPARATION = "preparation"
    """A step that only prepares an external change."""
    EXTERNAL_CHANGE = "external change"
    PREVIOUS_RELEASE = "previous release"
    UPGRADE = "upgrade"

    @property
    def is_external(self) -> bool:
        """Whether the step prepares or makes an external change."""
        return self in (Phase.PREPARATION, Phase.EXTERNAL_CHANGE)


class Line(NamedTuple):
    """A line of the operator's output, ``seconds`` after the start of the run."""

    seconds: float
    text: str
    origin: str = ""
    """If the line reports a Go panic or an exception with a stack trace, the function that has caused it."""
    exception: str = ""
    """The type and the message of that exception."""
    quoted: Line | None = None
    """The line as a report, a baseline or an ``--ignore`` may quote it, if that differs. Checks read the original."""

    def mentions(self, name: str) -> bool:
        """Return whether a name is in the line or in the message of its exception."""
        return name in self.text or name in self.exception


class WarningEvent(NamedTuple):
    """The message of an Event about the object ``key``, if its type is not Normal."""

    seconds: float
    key: ObjectKey
    text: str


class Change(NamedTuple):
    """A change of an object, ``seconds`` after the start of the run."""

    seconds: float
    key: ObjectKey


class Failure(NamedTuple):
    """Why a step could not be completed. ``code`` is the HTTP status if the server rejected the step's request."""

    message: str
    code: int = 0
    is_crash: bool = False
    """Whether the operator has exited."""


@record(frozen=False)
class Snapshot:
    """The objects that have been written since the setup, at one moment.

    The values of a Secret are decoded if they are text. The others begin with `secrets.BINARY`.
    """

    objects: list[JsonObject] = field(default_factory=list)
    compared: frozenset[ObjectKey] = frozenset()
    """The objects that verdicts compare: all but those that Kubernetes derives from others, such as ReplicaSets.

    A derived object is compared too if the operator has written it.
    """
    deleted: list[JsonObject] = field(default_factory=list)
    """The kind and the names of a compared object, for each deletion since the start of the run."""
    originals: list[JsonObject] = field(default_factory=list)
    """The objects of the setup that have been written, as they were before."""
    with_status: frozenset[ObjectKey] = frozenset()
    """The objects whose status the operator has written."""
    scripted: frozenset[ObjectKey] = frozenset()
    """The pods that fail or wait because a rule or an annotation says so."""
    identifiers: dict[str, str] = field(default_factory=dict)
    """A placeholder for each UID and IP address in the objects that the cluster has assigned."""


@record(frozen=False)
class StepTranscript:
    """The record of one step. Times are in seconds since the start of the run."""

    title: str
    phase: Phase
    index: int
    """The last step of the scenario that has been performed."""
    began: float = 0
    ended: float = 0
    unobserved: float = 0
    """For how long before the end the run was not polled for requests, because its worker followed another run."""
    last_change: float = 0
    """When an object last changed in more than its timestamps."""
    snapshot: Snapshot = field(default_factory=Snapshot)
    """The objects at the end."""
    requests: list[Request] = field(default_factory=list)
    """The operator's requests, apart from those about Events and locks."""
    has_events: bool = False
    """Whether the operator has written an Event of any type."""
    output: list[Line] = field(default_factory=list)
    events: list[WarningEvent] = field(default_factory=list)
    """The warning Events that were written in this step."""
    changes: list[tuple[ObjectKey, int]] = field(default_factory=list)
    """How often each object has changed in more than its timestamps."""
    latest_changes: list[Change] = field(default_factory=list)
    """The last changes of the step, including those of timestamps alone."""
    unmet: list[str] = field(default_factory=list)
    """The conditions of the scenario's ``wait`` steps that do not hold."""
    unusable: list[tuple[ObjectKey, str]] = field(default_factory=list)
    """After an upgrade, the custom resources that a client cannot read or update, with the reason."""
    exits: list[int] = field(default_factory=list)
    """The status of each exit that the operator has made by itself after a fault. It was restarted each time."""
    failure: Failure | None = None
    is_idle: bool = True
    """Whether the operator had stopped writing and computing."""
    is_settled: bool = True
    """Whether the objects had stopped changing."""
    timed_out: bool = False
    """Whether the operator was given the whole recovery timeout."""

    @property
    def has_writes(self) -> bool:
        """Whether the operator has changed an object."""
        return any(request.changed for request in self.requests)


class Recording(NamedTuple):
    """A ``section`` of a trace file, compressed with zlib, and the Unix time at which its run began."""

    section: bytes
    start_time: float


@record(frozen=False)
class Transcript:
    """One attempt at a history."""

    history: History
    steps: list[StepTranscript]
    start_time: float = 0
    """The Unix time at which the run began."""
    fresh: list[StepTranscript] = field(default_factory=list)
    """For an edit, the steps of a second run, which creates the edited sample directly."""
    is_copy: bool = False
    """Whether the run used a copy of the samples in another namespace, which is given the original's name here."""
    has_fired: bool = False
    """Whether a request has met the injected fault."""
    is_cut_short: bool = False
    """Whether the time limit has ended the run."""
    error: str = ""
    """Why the history could not be tried, if that is not the operator's fault."""
    locks: list[ObjectKey] = field(default_factory=list)
    """The Leases and other locks that the operator has written."""
    gaps: list[str] = field(default_factory=list)
    """For a reference, what the operator relies on although it is not simulated."""
    missing_rules: list[str] = field(default_factory=list)
    """The ``gaps`` that a simulation rule would close: a command run in a pod, or a port that was opened."""
    crds: list[JsonObject] = field(default_factory=list)
    """For a reference, the CRDs of the samples. Snapshots have only a hash of each schema."""
    cpu_seconds: float = 0
    """For a reference, the CPU time that the operator has used after its start."""
    recordings: list[Recording] = field(default_factory=list)
    """If a report may refer to the run, the server's trace of it, and then that of the ``fresh`` run."""

    @property
    def has_failed(self) -> bool:
        """Whether a step could not be completed."""
        return any(step.failure for step in self.steps)

    @property
    def lacks_fault(self) -> bool:
        """Whether the history has a fault that no request has met."""
        return isinstance(self.history, InjectedFault) and not self.has_fired


class StepOutline(NamedTuple):
    """The title of a step of the scenario, and its line in the file."""

    title: str
    line: int


@record(frozen=False)
class Exploration:
    """Everything that verdicts and reports are based on, apart from the user's choice of what to accept."""

    file: str
    """The scenario, or the first path with manifests."""
    steps: list[StepOutline]
    given: frozenset[str] = frozenset()
    """The scalars in the objects and patches of the scenario's steps, as JSON."""
    installed: frozenset[ObjectKey] = frozenset()
    """The objects in the manifests of the releases, each with an empty namespace."""
    ignore: list[str] = field(default_factory=list)
    """The entries of ``ignore`` in the scenario, without those of ``--ignore``."""
    only: list[str] = field(default_factory=list)
    paths: list[str] = field(default_factory=list)
    options: list[str] = field(default_factory=list)
    """The options of ``crdkit explore`` that a replay needs."""
    command: list[str] = field(default_factory=list)
    unedited: dict[str, list[str]] = field(default_factory=dict)
    """The fields in the CRDs of the samples for which no edit was planned, by kind."""
    omissions: list[str] = field(default_factory=list)
    """A sentence for each thing that cannot be checked with this scenario and operator."""
    plan: list[PlannedHistory] = field(default_factory=list)
    transcripts: list[Transcript] = field(default_factory=list)
    is_interrupted: bool = False
    """Whether a signal has stopped the runs."""


def requests_in(steps: Iterable[StepTranscript]) -> list[Request]:
    """Return the operator's requests in some steps, in order."""
    return [request for step in steps for request in step.requests]
