"""The choice of experiments."""

from __future__ import annotations

from crdkit.explore.plan import Request, Target, experiments
from crdkit.explore.state import Masks


def request(step: int, verb: str, resource: str, *, changed: bool = True, allows_stale: bool = False) -> Request:
    return Request(step, 0, Target(verb, "", resource, "", "", "a"), 200, changed, allows_stale, "")


def test_creates_come_first_and_only_informers_get_stale_lists() -> None:
    requests = [
        request(0, "list", "pods", changed=False, allows_stale=True),
        request(1, "patch", "secrets", changed=False),
        request(1, "patch", "secrets"),
        request(2, "create", "pods"),
    ]
    assert [each.id for each in experiments([requests], Masks(), 3)] == [
        *(f"{fault}:2:create:pods:a:1" for fault in ("kill", "error", "lost", "stale")),
        *(f"{fault}:1:patch:secrets:a:1" for fault in ("kill", "error", "lost", "down")),
    ]
