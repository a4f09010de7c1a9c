"""A server with a CRD that preserves unknown fields."""

from collections.abc import Iterator

import pytest

from crdkit.testing.server import Server
from tests.support.robustness import crd

ANYTHING = {"type": "object", "x-kubernetes-preserve-unknown-fields": True}


@pytest.fixture(scope="module")
def server() -> Iterator[Server]:
    with Server(tls=False) as server:
        server.apply(crd({"type": "object", "properties": {"spec": ANYTHING}}))
        yield server
