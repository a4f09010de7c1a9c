"""The histories that the checks try. ``str()`` describes each in a sentence.

A history's ``id`` is the value of ``--only`` that selects it. Histories with the same ``topic`` often fail for the same
cause.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass, field
from typing import ClassVar, Final

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.checkers.manifests.identity import ObjectKey
from crdkit.explore.traces.keys import describe, fits, place_of
from crdkit.explore.traces.requests import Target

CHECKS: Final = ("reference", "upgrade", "edits", "drift", "faults")
FAULT_TYPES: Final = {
    "kill": "The operator is killed and restarted just after {request}.",
    "error": "The server responds with 500 to {request}.",
    "lost": "The response to {request} is lost.",
    "rewind": "The operator is restarted, and lists {resource} as they were just after the action of step {number}.",
    "lag": "The operator's watch of {resource} lags by a second.",
    "down": "The operator is killed just after {request}, and stays down through the next step.",
    "stale": "The operator is killed just after {request}, and then lists {resource} as they were before the step.",
    "discovery": "The server responds with 503 to {request}.",
}


@dataclass(frozen=True)
class ReferenceRun:
    """One of the runs that follow the scenario and nothing else."""

    check: ClassVar[str] = "reference"
    number: int

    @property
    def id(self) -> str:
        """Such as ``reference:1``."""
        return f"reference:{self.number + 1}"

    def __str__(self) -> str:
        return "The operator follows the scenario, without any fault or edit."


@dataclass(frozen=True)
class LongReference:
    """A reference that waits for the whole recovery timeout after a step. It shows what changes by itself."""

    check: ClassVar[str] = "reference"
    step: int

    @property
    def id(self) -> str:
        """Such as ``reference:long:1``."""
        return f"reference:long:{self.step}"

    def __str__(self) -> str:
        return f"Nothing happens for a long time after step {self.step}."


@dataclass(frozen=True)
class Edit:
    """A change to one field of a sample, which is then undone. The steps up to ``step`` create the samples."""

    check: ClassVar[str] = "edits"
    id: str
    step: int
    sample: ObjectKey
    field_name: str
    """The path of the field, such as ``spec.pools[0].size``."""
    description: str
    edited: JsonObject = field(compare=False)
    """The manifest of the sample with the change."""
    running_jobs: frozenset[ObjectKey] = frozenset()
    """The Jobs that are kept running, since they would otherwise be deleted before the edit."""

    @property
    def topic(self) -> object:
        """The sample, and the last part of the field's path."""
        return self.sample, self.field_name.rpartition(".")[2]

    def lacks_running_job(self, existing: Iterable[ObjectKey]) -> bool:
        """Return whether the edit needs a running Job, although none of its Jobs is among some objects."""
        has_job = any(fits(key, job) for key in existing for job in self.running_jobs)
        return bool(self.running_jobs) and not has_job

    def __str__(self) -> str:
        moment = " while its Jobs are running" if self.running_jobs else ""
        return f"An edit of {self.sample.group_kind.kind} {self.sample.name}{moment}: {self.description}."


@dataclass(frozen=True)
class Deletion:
    """The deletion of one of the operator's objects after a step. The name in ``key`` ends in ``*`` if it is random."""

    check: ClassVar[str] = "drift"
    step: int
    key: ObjectKey

    @property
    def id(self) -> str:
        """Such as ``drift:Service:default/web``."""
        return f"drift:{describe(self.key).split()[0]}:{place_of(self.key)}"

    @property
    def topic(self) -> object:
        """The kind of the object."""
        return self.key.group_kind

    def __str__(self) -> str:
        return f"Someone deletes {describe(self.key)}."


@dataclass(frozen=True)
class InjectedFault:
    """One of the `FAULT_TYPES` at one request in a step."""

    check: ClassVar[str] = "faults"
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


@dataclass(frozen=True)
class Upgrade:
    """The switch from the previous release to the current one, after a step."""

    check: ClassVar[str] = "upgrade"
    id: ClassVar[str] = "upgrade:previous"
    topic: ClassVar[object] = "upgrade"
    step: int

    def __str__(self) -> str:
        return "The operator is upgraded from the previous release."


PlannedHistory = Edit | Deletion | InjectedFault | Upgrade
History = ReferenceRun | LongReference | PlannedHistory
