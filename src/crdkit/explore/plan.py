"""Decides which faults to inject, from the writes of the undisturbed runs."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Sequence
from typing import Final, NamedTuple

from crdkit.explore.state import Masks
from crdkit.server.test_hooks.matching import WRITE_VERBS, RequestMatcher

FAULTS: Final = {
    "kill": "The operator is killed and restarted just after {write}.",
    "error": "The server responds with 500 to {write}.",
    "lost": "The response to {write} is lost.",
    "down": "The operator is killed just after {write}, and stays down through the next step.",
    "stale": "The operator is killed just after {write}, and then lists {resource} as they were before the step.",
}
"""The kinds of faults, the most promising first."""


class Target(NamedTuple):
    """The verb and the object of a request. The name of a create is the name or generateName in its body."""

    verb: str
    group: str
    resource: str
    subresource: str
    namespace: str
    name: str

    def matcher(self, user: str) -> RequestMatcher:
        """Return a matcher that selects this request by ``user``."""
        return RequestMatcher(**self._asdict(), user=user)

    def __str__(self) -> str:
        resource = f"{self.resource}/{self.subresource}".rstrip("/")
        name = self.name if self.resource == "namespaces" else f"{self.namespace}/{self.name}".strip("/")
        return f"{self.verb} {resource} {name}".strip()


class Request(NamedTuple):
    """A request of the operator, ``seconds`` after the start of the run."""

    step: int
    seconds: float
    target: Target
    code: int
    changed: bool
    allows_stale: bool
    fault: str

    @property
    def is_write(self) -> bool:
        """Whether the request tried to change something."""
        return self.target.verb in WRITE_VERBS

    def __str__(self) -> str:
        return f"{self.seconds:5.1f}s {self.code} {self.target}" + (f"  <- injected {self.fault}" if self.fault else "")


class Experiment(NamedTuple):
    """One fault at one write. The order of writes varies, so it is the nth change to its target within its step."""

    fault: str
    step: int
    target: Target
    nth: int

    @property
    def id(self) -> str:
        """The value of ``--only`` that selects this experiment."""
        return f"{self.fault}:{self.step}:{str(self.target).replace(' ', ':')}:{self.nth}"

    def __str__(self) -> str:
        write = f'"{self.target}"' + (f" (number {self.nth})" if self.nth > 1 else "")
        return FAULTS[self.fault].format(write=write, resource=self.target.resource)


def experiments(references: Sequence[Sequence[Request]], masks: Masks, steps: int) -> list[Experiment]:
    """Return the experiments for each write that changed something in a reference run, the most promising first."""
    seen = Counter(write for requests in references for write in _writes(requests, masks))
    may_be_stale = {each.target[1:3] for requests in references for each in requests if each.allows_stale}
    last_by_resource = {(step, target[1:3]): (step, target, nth) for step, target, nth in seen}
    planned = [Experiment(fault, *write) for write in seen for fault in ("kill", "error", "lost")]
    planned += [Experiment("down", *write) for write in seen if write[0] + 1 < steps]
    planned += [Experiment("stale", *write) for key, write in last_by_resource.items() if key[1] in may_be_stale]

    def rank(each: Experiment) -> tuple[bool, bool, int, int]:
        is_rare = seen[each.step, each.target, each.nth] < len(references)
        return is_rare, each.target.verb in ("update", "patch"), each.nth, list(FAULTS).index(each.fault)

    return sorted(planned, key=rank)


def _writes(requests: Iterable[Request], masks: Masks) -> Iterable[tuple[int, Target, int]]:
    counts = Counter[tuple[int, Target]]()
    for request in requests:
        if request.changed:
            key = request.step, request.target._replace(name=masks.stable_name(request.target.name))
            counts[key] += 1
            yield *key, counts[key]
