"""A server with a simulated cluster, and the state of its objects."""

from collections.abc import Iterator
from typing import Any

import pytest

from crdkit.testing import Server, User
from scripts.workloads.steps import manifest


@pytest.fixture(scope="session")
def simulating_server() -> Iterator[Server]:
    with Server(simulate=True, tokens={"alice": User("alice")}) as server:
        yield server


@pytest.fixture
def cluster(simulating_server: Server) -> Iterator[Server]:
    yield simulating_server
    simulating_server.reset()  # Otherwise the controllers would keep working during the rest of the session.


def start(cluster: Server, target: str, pod: dict[str, Any] | None = None, **fields: Any) -> None:
    """Create an object such as ``Job/work`` with the shorthand of the scenarios, and let the cluster settle."""
    cluster.apply(manifest(*target.split("/"), fields, pod or {}))
    cluster.simulation.advance(0)


def annotate(cluster: Server, target: str, value: str | None) -> None:
    """Set or remove the ``crdkit/simulate`` annotation, and let the cluster settle."""
    cluster.patch(*target.split("/"), {"metadata": {"annotations": {"crdkit/simulate": value}}})
    cluster.simulation.advance(0)


def status(cluster: Server, target: str) -> dict[str, Any]:
    return cluster.get(*target.split("/"))["status"]


def conditions(cluster: Server, target: str) -> dict[str, str]:
    """Return an object's conditions as ``status/reason`` by type."""
    found = status(cluster, target).get("conditions", ())
    return {each["type"]: f"{each['status']}/{each.get('reason', '')}" for each in found}


def messages(cluster: Server, reason: str) -> list[str]:
    return [event["message"] for event in cluster.list("Event", namespace=None) if event["reason"] == reason]
