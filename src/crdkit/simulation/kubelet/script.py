"""A test's rules for pods: their behavior, their logs, and the handlers of exec and port-forward."""

import asyncio
from collections.abc import Awaitable, Callable, Iterator, Mapping, Sequence
from dataclasses import field
from fnmatch import fnmatchcase
from typing import Any, Final, NamedTuple, Protocol

from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import labels_of
from crdkit.simulation.kubelet.behavior import Behavior
from crdkit.simulation.kubelet.containers import containers_of
from crdkit.simulation.objects import name_of, namespace_of

MAX_RULES: Final = 10_000
MAX_BYTES: Final = 32 * 1024 * 1024
"""Limits on the rules of one sort, such as logs."""


@record(slots=False, kw_only=True)
class PodMatcher:
    """Selects pods and their containers. A field that is None matches anything.

    ``pod`` and ``image`` are shell-style patterns such as ``web-*``. A pod must have all of ``labels``.
    """

    namespace: str | None = None
    pod: str | None = None
    labels: Mapping[str, str] | None = None
    container: str | None = None
    image: str | None = None

    def matches(self, pod: JsonObject, container: JsonObject | None = None) -> bool:
        """Return whether a container of a pod matches: the given one, or else any of its regular containers."""
        return (
            self.namespace in (None, namespace_of(pod))
            and fnmatchcase(name_of(pod), self.pod or "*")
            and (self.labels or {}).items() <= labels_of(pod).items()
            and any(
                self.container in (None, target["name"]) and fnmatchcase(target.get("image", ""), self.image or "*")
                for target in ([container] if container else pod["spec"]["containers"])
            )
        )

    def __str__(self) -> str:
        return ", ".join(f"{name}={value}" for name, value in vars(self).items() if value) or "any pod"


class LogEntry(NamedTuple):
    """Text that containers have logged at a ``time`` in Unix seconds, in their current or their ``previous`` run."""

    text: bytes
    time: float
    previous: bool


class Stream(Protocol):
    """One stream of an exec or port-forward connection."""

    async def read(self) -> bytes:
        """Return the next bytes from the client, or empty bytes at the end."""

    async def write(self, data: bytes) -> None:
        """Send bytes to the client."""


class ExecSession(NamedTuple):
    """A client's request to run a command in a container. A stream that the client did not ask for is None."""

    pod: JsonObject
    container: str
    command: Sequence[str]
    stdin: Stream | None
    stdout: Stream | None
    stderr: Stream | None
    has_terminal: bool = False


type ExecHandler = Callable[[ExecSession], Awaitable[int]]
"""Stands in for a command, and returns its exit code."""


def fixed_output(stdout: str, stderr: str, exit_code: int) -> ExecHandler:
    """Return a handler that stands in for a command which always has the same output and exit code."""

    async def handle(session: ExecSession) -> int:
        for stream, text in ((session.stdout, stdout), (session.stderr, stderr)):
            if stream is not None:
                await stream.write(text.encode())
        return exit_code

    return handle


@record(frozen=False)
class ContainerRule[T]:
    """A value that applies to the containers which a matcher selects."""

    matcher: PodMatcher
    value: T
    has_matched: bool = False
    is_shared: bool = False
    """Whether the rule is part of a checkpoint, so that it need not match in each test."""


@record(frozen=False)
class Rules[T]:
    """Values that apply to the pods which a matcher selects, in the order in which they were added."""

    items: list[ContainerRule[T]] = field(default_factory=list)
    size: int = 0

    def add(self, matcher: PodMatcher, value: T, size: int = 0) -> None:
        """Add a rule that takes about ``size`` bytes. Raises `ValueError` if there is no room for it."""
        size += len(repr(matcher))
        if len(self.items) >= MAX_RULES or self.size + size > MAX_BYTES:
            raise ValueError(f"at most {MAX_RULES} entries of {MAX_BYTES >> 20} MiB in total may be added")
        self.items.append(ContainerRule(matcher, value))
        self.size += size

    def newest_first(self, pod: JsonObject, container: JsonObject | None = None) -> list[T]:
        """Return the values of the rules that match a pod, or one of its containers."""
        return [rule.value for rule in reversed(self.items) if rule.matcher.matches(pod, container)]


class Script:
    """The rules that a test has added. They outlive the kubelet, which is restarted with the other controllers."""

    def __init__(self) -> None:
        self.behaviors: Rules[Behavior] = Rules()
        self.logs: Rules[LogEntry] = Rules()
        self.commands: Rules[tuple[Sequence[str], ExecHandler]] = Rules()
        """Handlers, each with the words that a command must begin with."""
        self.ports: Rules[tuple[int, int]] = Rules()
        """Ports of pods, each with the local port that stands in for it."""
        self.programs: Rules[Sequence[str]] = Rules()
        """The commands that run in place of containers. No request can change these."""
        self.logged = asyncio.Event()
        """Set and cleared again when a log entry is added, to wake the clients that follow a log."""

    def rules(self) -> Iterator[tuple[str, ContainerRule[Any]]]:
        """Yield every rule, with a word for its sort."""
        sorts: dict[str, Rules[Any]] = {"behavior": self.behaviors, "log": self.logs, "exec": self.commands}
        sorts |= {"port": self.ports, "--exec": self.programs}
        for sort, rules in sorts.items():
            yield from ((sort, rule) for rule in rules.items)

    def note_matches(self, pods: Sequence[JsonObject]) -> None:
        """Mark the rules that match a container of one of some pods."""
        for _, rule in self.rules():
            rule.has_matched = rule.has_matched or any(
                rule.matcher.matches(pod, container.spec) for pod in pods for container in containers_of(pod)
            )

    def copy_from(self, other: Script) -> None:
        """Replace the rules with those of another script, apart from the programs."""
        for name in ("behaviors", "logs", "commands", "ports"):
            rules = getattr(other, name)
            setattr(self, name, Rules(list(rules.items), rules.size))
