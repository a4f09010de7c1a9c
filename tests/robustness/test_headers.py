"""Headers that are long, but within their limit, hold nobody up."""

from __future__ import annotations

import time

from crdkit.server.endpoints import negotiation


def test_an_accept_header_of_many_clauses_is_read_at_once() -> None:
    clauses = [f"text/x;q=0.{number:06}" for number in range(40_000)]
    began = time.perf_counter()
    assert negotiation.negotiate(",".join(clauses), negotiation.Endpoint.ERROR) is None
    assert time.perf_counter() - began < 0.1
