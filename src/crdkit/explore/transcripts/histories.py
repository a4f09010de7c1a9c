"""The histories that the checks try. ``str()`` describes each in a sentence.

A history's ``id`` is the value of ``--only`` that selects it. Histories with the same ``topic``, such as two faults at
the same request, often differ for the same cause. ``step`` is the number of a step of the scenario. The *samples* are
the user's custom resources, and a *reference* is a run without any fault or edit.
"""

import re
from collections.abc import Iterable
from dataclasses import field
from typing import ClassVar, Final, cast, override

from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.paths import FieldPath, format_path
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.checkers.manifests.parse.identity import ObjectKey
from crdkit.explore.transcripts.keys import describe, fits, is_custom, key_of, kind_name, place_of
from crdkit.explore.transcripts.requests import Target

FAULT_TYPES: Final = {
    "kill": "The operator is killed and restarted just after {request}.",
    "error": "The server responds with 500 to {request}.",
    "lost": "The response to {request} is lost.",
    "rewind": "The operator is restarted, and lists {resource} as they were just after the action of step {number}.",
    "lag": "The operator's watch of {resource} lags by a second.",
    "down": "The operator is killed just after {request}, and stays down through the next step.",
}
_FIELDS_IN_IDS: Final = (
    re.compile(r"edits:[^:]+:[^:]+:(.+?)(?::[\w*]+){0,2}"),
    re.compile(r"drift:change:[^:]+:[^\[]+:(.+)", re.DOTALL),
)
"""The two forms of ID that contain the path of a field, which is the first group."""


class _History:
    """The properties that all histories have."""

    @property
    def can_show_errors(self) -> bool:
        """Whether the history is usual enough that an error in it fails the command. Otherwise all is a warning."""
        return True

    @property
    def check(self) -> str:
        """The check, such as ``edits``, with which the ID begins."""
        return cast("History", self).id.partition(":")[0]

    @property
    def topic(self) -> object:
        """The sort of history, unless a subclass distinguishes further. It is None for a reference."""
        return None if self.check == "reference" else type(self)


@record
class ReferenceRun(_History):
    """One of the runs that follow the scenario and nothing else."""

    number: int

    @property
    def id(self) -> str:
        """Such as ``reference:1``."""
        return f"reference:{self.number + 1}"

    def __str__(self) -> str:
        return "The operator follows the scenario, without any fault or edit."


@record
class TimeoutReference(_History):
    """A reference that waits for the whole recovery timeout after a step. It shows what changes by itself."""

    step: int

    @property
    def id(self) -> str:
        """Such as ``reference:timeout:1``."""
        return f"reference:timeout:{self.step}"

    def __str__(self) -> str:
        return f"Nothing happens for a long time after step {self.step}."


@record
class Edit(_History):
    """A change to one field of a sample or of a dependency, which is then undone. ``step`` creates the last sample."""

    id: str
    step: int
    sample: ObjectKey
    path: FieldPath
    description: str
    edited: JsonObject = field(compare=False)
    """The manifest of the sample with the change."""
    can_be_copied: bool = True
    """Whether the edit may share a run, in a copy of the samples' namespace."""
    running_jobs: frozenset[ObjectKey] = frozenset()
    """The Jobs that are kept running, since they would otherwise be deleted before the edit."""
    is_guess: bool = False
    """Whether crdkit has made up the value, such as ``edited``, knowing only its schema."""

    @property
    @override
    def topic(self) -> object:
        """The sample, and the name of the field, with its index if it is a list item."""
        length = 2 if isinstance(self.path[-1], int) else 1
        return self.sample, self.path[-length:]

    def lacks_running_job(self, existing: Iterable[ObjectKey]) -> bool:
        """Return whether the edit is meant to meet a running Job, but no such Job is among the ``existing`` keys."""
        has_job = any(fits(key, job) for key in existing for job in self.running_jobs)
        return bool(self.running_jobs) and not has_job

    def __str__(self) -> str:
        moment = " while its Jobs are running" if self.running_jobs else ""
        return f"An edit of {self.sample.group_kind.kind} {self.sample.name}{moment}: {self.description}."


@record
class Deletion(_History):
    """The deletion of one of the operator's objects after a step. The name in ``key`` ends in ``*`` if it is random."""

    step: int
    key: ObjectKey

    @property
    def id(self) -> str:
        """Such as ``drift:delete:Service:default/web``."""
        return f"drift:delete:{_name_in_id(self.key)}"

    @property
    @override
    def topic(self) -> object:
        """The kind of the object."""
        return self.key.group_kind

    def __str__(self) -> str:
        return f"Someone deletes {describe(self.key)}."


@record
class ManualChange(_History):
    """A change by hand to one field of one of the operator's objects, after a step."""

    step: int
    key: ObjectKey
    path: FieldPath
    changed: JsonObject = field(compare=False)
    """The object with the change, as a snapshot has it."""

    @property
    def id(self) -> str:
        """Such as ``drift:change:ConfigMap:default/web:data.title``."""
        return f"drift:change:{_name_in_id(self.key)}:{format_path(self.path)}"

    def __str__(self) -> str:
        return f"Someone changes {format_path(self.path)} in {describe(self.key)}."


@record
class RolloutRestart(_History):
    """Another client restarts the operator's ``workloads`` after a step, as ``kubectl rollout restart`` does."""

    id: ClassVar[str] = "drift:add:annotation"
    step: int
    workloads: frozenset[ObjectKey]
    samples: frozenset[ObjectKey]
    """They are then annotated, so that an operator which does not watch its workloads looks at them too."""

    @property
    @override
    def can_show_errors(self) -> bool:
        return False

    def __str__(self) -> str:
        return "Someone restarts the operator's workloads as kubectl rollout restart does, and annotates the samples."


@record
class NamespaceDeletion(_History):
    """The deletion of a ``namespace`` in which the ``manifests`` of each step up to ``step`` have been applied."""

    id: ClassVar[str] = "drift:namespace"
    step: int
    namespace: str
    manifests: list[list[JsonObject]] = field(compare=False)
    changes: list[str] = field(compare=False, default_factory=list)
    """A phrase for each other field in which the manifests differ from the user's."""

    def __str__(self) -> str:
        sentence = f"The samples are created in the namespace {self.namespace}, which is then deleted."
        return _with_changes(sentence, self.changes)


@record
class ForegroundDeletion(_History):
    """The deletion of the ``samples`` with ``--cascade=foreground``, after a step."""

    id: ClassVar[str] = "drift:foreground"
    step: int
    samples: frozenset[ObjectKey]
    held: ObjectKey
    """The child whose finalizer prolongs the deletion."""

    def __str__(self) -> str:
        return f"The samples are deleted in the foreground, while a finalizer holds {describe(self.held)} for a while."


@record
class LateDependency(_History):
    """A Secret, ConfigMap or custom resource that a sample refers to is created only after the steps up to ``step``."""

    step: int
    key: ObjectKey
    manifest: JsonObject = field(compare=False)

    @property
    def id(self) -> str:
        """Such as ``drift:late:Secret:default/db``."""
        return f"drift:late:{_name_in_id(self.key)}"

    def __str__(self) -> str:
        return f"{describe(self.key)} is created after the samples that refer to it."


@record
class Neighbor(_History):
    """A copy of the samples, which differs in its ``name`` or its ``namespace``, comes and goes beside them."""

    step: int
    differs_in: str
    manifests: list[list[JsonObject]] = field(compare=False)
    """The copies of the objects that each step applies."""
    changes: list[str] = field(compare=False, default_factory=list)
    """A phrase for each field in which the manifests differ from the user's, apart from the namespace."""

    @property
    def id(self) -> str:
        """``neighbors:name`` or ``neighbors:namespace``."""
        return f"neighbors:{self.differs_in}"

    @property
    def custom_resources(self) -> list[JsonObject]:
        """The copies of the samples."""
        return [obj for objects in self.manifests for obj in objects if is_custom(key_of(obj))]

    def __str__(self) -> str:
        first = key_of(self.custom_resources[0])
        copy = f"A copy of the samples, with {describe(first)}, is created and deleted twice"
        return _with_changes(f"{copy}: first it is older than the samples, and then younger.", self.changes)


@record
class ExistingObject(_History):
    """The user already has an object with the name of one that the operator creates in the steps up to ``step``."""

    step: int
    key: ObjectKey
    path: FieldPath
    """The field in which the user's object differs from the operator's, and which shows whether it is overwritten."""
    changed: JsonObject = field(compare=False)
    """The user's object, as a snapshot has it."""

    @property
    def id(self) -> str:
        """Such as ``neighbors:existing:ConfigMap:default/web``."""
        return f"neighbors:existing:{_name_in_id(self.key)}"

    @property
    @override
    def can_show_errors(self) -> bool:
        return False

    def __str__(self) -> str:
        return (
            f"The user already has {describe(self.key)}, with another {format_path(self.path)} and without the "
            "operator's metadata. The samples are created and deleted."
        )


@record
class Renaming(_History):
    """The steps up to ``step``, with another valid ``name`` for one ``sample``."""

    id: str
    step: int
    sample: ObjectKey
    name: str
    description: str
    """The unusual property of the name, such as ``a dot``, or an empty string."""
    manifests: list[list[JsonObject]] = field(compare=False)
    changes: list[str] = field(compare=False, default_factory=list)
    """A phrase for each other field in which the manifests differ from the user's."""

    @property
    @override
    def topic(self) -> object:
        """The kind of the sample."""
        return "name", self.sample.group_kind

    @property
    def is_plain(self) -> bool:
        """Whether the new name is an ordinary one. A failure with it is not due to the form of the name."""
        return not self.description

    @property
    @override
    def can_show_errors(self) -> bool:
        return self.is_plain

    def __str__(self) -> str:
        sample = f"{self.sample.group_kind.kind} {self.sample.name}"
        sentence = f"The samples are created, with the name {self.name} for {sample}, and then deleted together."
        return _with_changes(sentence, self.changes)


@record
class InjectedFault(_History):
    """One of the `FAULT_TYPES` at one request in a step."""

    type: str
    step: int
    target: Target
    number: int = 1
    """Which of the step's changes to the target meets the fault. For ``rewind``, the step to go back to."""
    user: str = ""

    @property
    def id(self) -> str:
        """Such as ``faults:kill:1:create:secrets:default/db:1``."""
        return f"faults:{self.type}:{self.step}:{str(self.target).replace(' ', ':')}:{self.number}"

    @property
    @override
    def topic(self) -> object:
        """The request."""
        return self.step, self.target, self.number

    def __str__(self) -> str:
        request = f'"{self.target}"'
        if self.number > 1:
            request += f" (number {self.number})"
        sentence = FAULT_TYPES[self.type].format(request=request, resource=self.target.resource, number=self.number)
        preposition = "After" if self.type == "rewind" else "In"
        return f"{preposition} step {self.step}: {sentence}"


@record
class Upgrade(_History):
    """The switch from the previous release to the current one, after a step."""

    id: ClassVar[str] = "upgrade:previous"
    step: int

    def __str__(self) -> str:
        return "The operator is upgraded from the previous release."


def normalized_id(text: str) -> str:
    """Return the ID of a history with the path of its field in one standard spelling. Raises `MalformedPath`.

    A user may write ``data[title]`` or ``data.title``, and both must select the same history.
    """
    for pattern in _FIELDS_IN_IDS:
        if match := pattern.fullmatch(text):
            path = FieldPath(str(step) if isinstance(step, paths.Key) else step for step in paths.parse(match[1]))
            return text[: match.start(1)] + format_path(path) + text[match.end(1) :]
    return text


def selects(selector: str, history_id: str) -> bool:
    """Return whether a value of ``--only`` is the ID of a history, or its beginning up to a colon or a slash."""
    prefix = normalized_id(selector)
    return f"{normalized_id(history_id)}:".startswith((f"{prefix}:", f"{prefix}/"))


def _with_changes(sentence: str, changes: list[str]) -> str:
    return f"{sentence} To go with that, {', '.join(changes)}." if changes else sentence


def _name_in_id(key: ObjectKey) -> str:
    return f"{kind_name(key)}:{place_of(key)}"


Obstruction = ExistingObject | Renaming
"""The histories that may block the operator for good, so that it is right to keep trying."""
ExternalChange = (
    ManualChange | RolloutRestart | NamespaceDeletion | ForegroundDeletion | LateDependency | Neighbor | Obstruction
)
"""The histories that change the names or surroundings of the samples. Each has its own rule for what must hold."""
PassingChange = ManualChange | LateDependency
"""The external changes that must end with the objects of the reference."""
RenamedSamples = Neighbor | Renaming
"""The histories in which the samples get other names or another namespace."""
AlteredSamples = RenamedSamples | LateDependency
"""The histories that create the samples in another way than the scenario, so that a webhook may reject them."""
PlannedHistory = Edit | Deletion | ExternalChange | InjectedFault | Upgrade
History = ReferenceRun | TimeoutReference | PlannedHistory
