"""ClusterRole aggregation follows the roles that take part in it, and spends nothing on the others."""

import random

import pytest

from crdkit.apimachinery.meta.version import DEFAULT
from crdkit.apiserver.controllers import role_aggregation
from tests.support.apiserver.registry import MERGE, Api, running

ROLES = ("rbac.authorization.k8s.io", "v1", "clusterroles")


@pytest.fixture
async def api():
    async with running(DEFAULT) as registry:
        yield Api(registry)


@pytest.fixture
async def controller(api):
    controller = role_aggregation.RoleAggregationController(api.registry)
    await controller.start()
    await controller.sync()
    yield controller
    await controller.stop()


def rule(resource):
    return {"verbs": ["get"], "apiGroups": [""], "resources": [resource]}


def selecting(team):
    return {"aggregationRule": {"clusterRoleSelectors": [{"matchLabels": {"team": team}}]}}


async def test_rules_follow_labels_rules_and_selectors(api: Api, controller):
    rng, team, parts = random.Random(1), "a", {}
    await api.request("create", body={"metadata": {"name": "whole"}} | selecting(team), of=ROLES)
    for turn in range(60):
        name, action = rng.choice("pqr"), rng.choice(["write", "write", "delete", "select", "overwrite"])
        if action == "write":
            parts[name] = rng.choice("abc"), rule(f"r{turn}")
            role = {"metadata": {"name": name, "labels": {"team": parts[name][0]}}, "rules": [parts[name][1]]}
            await api.request("update", name, role, of=ROLES)
        elif action == "delete":
            parts.pop(name, None)
            await api.request("delete", name, of=ROLES)
        else:
            patch = selecting(team := rng.choice("ab")) if action == "select" else {"rules": [rule("other")]}
            await api.request("patch", "whole", patch, type=MERGE, of=ROLES)
        if rng.random() < 0.7:
            await controller.sync()
            expected = [each for _, (label, each) in sorted(parts.items()) if label == team]
            assert ((await api.request("get", "whole", of=ROLES)).body["rules"] or []) == expected


async def test_unrelated_role_recomputes_nothing(api: Api, controller, monkeypatch):
    computed = []
    original = role_aggregation._aggregated_rules
    monkeypatch.setattr(role_aggregation, "_aggregated_rules", lambda *roles: computed.append(1) or original(*roles))
    await api.request("create", body={"metadata": {"name": "alone"}, "rules": [rule("pods")]}, of=ROLES)
    await controller.sync()
    assert not computed
    patch = {"metadata": {"labels": {"rbac.authorization.k8s.io/aggregate-to-view": "true"}}}
    await api.request("patch", "alone", patch, type=MERGE, of=ROLES)
    await controller.sync()
    assert rule("pods") in (await api.request("get", "admin", of=ROLES)).body["rules"]
