"""What is changed for a command, by what there is to hide."""

from pathlib import Path

import pytest

from crdkit.isolation.plan import Machine, Plan, plan

HOME = Path("/home/ann")
DEFAULT, OTHER, NAMED = HOME / ".kube/config", HOME / ".kube/prod", Path("/project/kubeconfig")
INNER = {"KUBECONFIG": "outer", "CRDKIT_KUBECONFIG": "outer", "KUBERNETES_SERVICE_HOST": "127.0.0.1"}
HIDDEN = Plan(sets_kubeconfig=True)


@pytest.mark.parametrize(
    ("facts", "with_mounts", "without_mounts"),
    [
        ({}, Plan(), Plan()),
        ({"environment": {"HELM_KUBETOKEN": "a"}}, Plan({"HELM_KUBETOKEN": None}), Plan({"HELM_KUBETOKEN": None})),
        ({"kubeconfigs": [DEFAULT, OTHER]}, HIDDEN._replace(mounts=[DEFAULT, OTHER]), HIDDEN._replace(needs_home=True)),
        ({"kubeconfigs": [NAMED]}, HIDDEN._replace(mounts=[NAMED]), HIDDEN),
        ({"kubeconfigs": [NAMED], "tracked": [NAMED]}, HIDDEN, HIDDEN),
        (
            {"kubeconfigs": [DEFAULT, NAMED], "tracked": [DEFAULT]},
            HIDDEN._replace(mounts=[NAMED], needs_home=True),
            HIDDEN._replace(needs_home=True),
        ),
        ({"is_in_pod": True}, HIDDEN._replace(hides_token=True), HIDDEN),
        ({"environment": {"CRDKIT_ALLOW_REAL_CLUSTER": "1"}, "kubeconfigs": [DEFAULT]}, Plan(), Plan()),
        ({"environment": INNER, "substitutes": [DEFAULT]}, HIDDEN, HIDDEN),
    ],
    ids=["nothing", "variable", "home", "named", "tracked", "tracked in home", "pod", "allowed", "inner"],
)
def test_plan(facts, with_mounts, without_mounts):
    machine = Machine({}, HOME)._replace(**facts)
    plans = [plan(machine, can_mount=can_mount, has_server=False) for can_mount in (True, False)]
    assert [each._replace(mounts=list(each.mounts) or ()) for each in plans] == [with_mounts, without_mounts]


def test_a_command_with_a_server_does_not_find_an_outer_one():
    machine = Machine(INNER, HOME, substitutes=[DEFAULT])
    assert plan(machine, can_mount=True, has_server=True).mounts == [DEFAULT]
    assert plan(machine, can_mount=False, has_server=True).needs_home
