"""The decisions of the StatefulSet controller."""

from __future__ import annotations

from crdkit.simulation.controllers.stateful_sets import build_claims


def test_a_claim_has_the_owners_and_finalizers_of_its_template() -> None:
    inherited = {
        "ownerReferences": [{"kind": "Database", "name": "db", "uid": "1"}],
        "finalizers": ["example.com/keep"],
    }
    spec = {"selector": {}, "volumeClaimTemplates": [{"metadata": {"name": "data"} | inherited, "spec": {}}]}
    (claim,) = build_claims({"metadata": {"name": "db", "namespace": "default"}, "spec": spec}, 0)
    assert inherited.items() <= claim["metadata"].items()
