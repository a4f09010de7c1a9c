"""The steps that install some manifests."""

from dataclasses import replace
from typing import Any

import pytest

from crdkit.apimachinery.meta.version import DEFAULT
from crdkit.checkers.manifests.parse.documents import Document, DocumentText
from crdkit.checkers.manifests.parse.origin import Origin, Overlay, Tool
from crdkit.simulation.programs.options import Programs
from crdkit.testing.installation.steps import AfterPrograms, Apply, Delete, Fail, Step, WaitForHook, to_steps
from tests.support.checkers.hooks import (
    ACCOUNT,
    CART,
    CRD,
    FAILING,
    IN_NAMESPACE,
    JOB,
    NAMESPACE,
    SECRET,
    WORKING,
    Manifest,
    hook,
    job,
)
from tests.support.checkers.manifests import ADMISSION
from tests.support.checkers.repository import config_map, obj

PROGRAMS = Programs([("shell:*", ["sh"])], [])
RULE = {"apiGroups": [""], "resources": ["configmaps"]}
WEBHOOK = obj("ValidatingWebhookConfiguration", "a", ADMISSION, webhooks=[{"rules": [RULE]}])
KEPT = "hook-failed"
"""A delete policy under which an installation deletes nothing."""


def plain(*manifests: Manifest) -> list[Document]:
    return [Document("a.yaml", manifest, DocumentText(b"", 1)) for manifest in manifests]


def chart(name: str, *manifests: Manifest, directory: str = "templates") -> list[Document]:
    origin = Origin(name, Overlay(name), tool=Tool.CHART)
    return [replace(document, origin=origin, template=f"{directory}/a.yaml") for document in plain(*manifests)]


def describe(step: Step) -> str:
    match step:
        case Apply(documents, needs_programs):
            kinds = " ".join(document.value["kind"] for document in documents)
            return f"when ready: {kinds}" if needs_programs else kinds
        case WaitForHook(document, event):
            return f"wait for {event} {document.value['metadata']['name']}"
        case Delete(document):
            return f"delete {document.value['kind']}"
        case Fail(_, message):
            return message
        case AfterPrograms(documents, hooks):
            return f"{describe(Apply(documents, needs_programs=True))}, then {', '.join(map(describe, hooks))}"


def steps(documents: list[Document], **options: Any) -> list[str]:
    return list(map(describe, to_steps(documents, DEFAULT, **options)))


def test_objects_follow_those_that_affect_them() -> None:
    documents = plain(SECRET, CART, obj("LimitRange", "a"), NAMESPACE, CRD)
    assert steps(documents) == ["CustomResourceDefinition Namespace LimitRange Secret Cart"]


def test_policies_come_first_and_follow_their_parameters() -> None:
    policy = obj(
        "ValidatingAdmissionPolicy", "p", ADMISSION, spec={"paramKind": {"apiVersion": "v1", "kind": "Secret"}}
    )
    binding = obj(f"{policy['kind']}Binding", "p", ADMISSION, spec={"policyName": "p", "paramRef": {"name": "shop"}})
    assert steps(plain(NAMESPACE, binding, policy, SECRET)) == [f"Secret {policy['kind']} {binding['kind']} Namespace"]


def test_hooks_run_one_at_a_time_by_weight_and_follow_their_delete_policies() -> None:
    documents = chart(
        "c",
        hook(job("last"), "post-install", policy=KEPT),
        SECRET,
        hook(JOB),
        hook(ACCOUNT, weight=-1, policy="hook-succeeded"),
        hook(job("never"), "test,pre-upgrade"),
    )
    assert steps(documents) == [
        *("ServiceAccount", "delete Job", "Job", "wait for pre-install prepare", "delete ServiceAccount"),
        *("Secret", "Job", "wait for post-install last"),
    ]


def test_an_upgrade_runs_only_its_own_hooks() -> None:
    documents = chart("c", hook(ACCOUNT), hook(SECRET, "pre-install,post-upgrade", policy=KEPT), CRD)
    assert steps(documents, action="upgrade") == ["CustomResourceDefinition", "Secret"]


def test_outside_a_chart_a_hook_is_an_ordinary_object() -> None:
    assert steps(plain(SECRET, hook(JOB), hook(ACCOUNT, "pre-delete"))) == ["Secret Job ServiceAccount"]


def test_a_hook_that_needs_a_later_object_fails_before_anything_is_applied() -> None:
    assert "hook needs ServiceAccount shop, which does not exist yet" in steps(chart("c", *FAILING["account"]))[0]


@pytest.mark.parametrize("name", WORKING)
def test_a_chart_that_helm_installs_does_not_fail(name: str) -> None:
    assert [step for step in to_steps(chart("c", *WORKING[name]), DEFAULT) if isinstance(step, Fail)] == []


def test_paths_keep_their_order_around_a_chart() -> None:
    documents = plain(SECRET) + chart("c", config_map("a"), hook(ACCOUNT, "post-install", policy=KEPT)) + plain(JOB)
    assert steps(documents) == ["Secret ConfigMap", "ServiceAccount", "Job"]


def test_crds_and_needed_namespaces_of_later_paths_precede_a_hook() -> None:
    documents = chart("c", hook(IN_NAMESPACE, policy=KEPT)) + plain(SECRET, NAMESPACE, obj("Namespace", "other"), CRD)
    assert steps(documents) == ["CustomResourceDefinition Namespace", "ConfigMap", "Namespace Secret"]


@pytest.mark.parametrize(
    ("directory", "expected"),
    [("crds", ["CustomResourceDefinition Cart", "Secret"]), ("templates", ["Secret", "CustomResourceDefinition Cart"])],
)
def test_a_custom_resource_waits_for_the_crd_of_a_later_chart(directory: str, expected: list[str]) -> None:
    assert steps(plain(CART) + chart("c", CRD, directory=directory) + chart("c", hook(SECRET, policy=KEPT))) == expected


def test_a_namespace_that_is_a_pre_install_hook_is_not_deleted_first() -> None:
    assert steps(chart("c", hook(NAMESPACE))) == ["Namespace"]


def test_a_webhook_configuration_comes_last_unless_it_may_have_a_server() -> None:
    documents = chart("c", WEBHOOK, SECRET, hook(ACCOUNT, "post-install", policy=KEPT))
    assert steps(documents) == ["Secret", "ServiceAccount", WEBHOOK["kind"]]
    assert steps(documents, has_webhook_servers=True) == [f"{WEBHOOK['kind']} Secret", "ServiceAccount"]


def test_objects_that_a_program_may_admit_wait_for_it_and_precede_post_install_hooks() -> None:
    documents = chart("c", CART, WEBHOOK, config_map("a"), SECRET, hook(ACCOUNT, "post-install", policy=KEPT))
    expected = [f"Secret {WEBHOOK['kind']}", "when ready: Cart ConfigMap, then ServiceAccount"]
    assert steps(documents, programs=PROGRAMS) == expected


def test_objects_wait_for_the_webhooks_of_the_cluster_and_of_earlier_hooks() -> None:
    assert steps(plain(config_map("a")), programs=PROGRAMS, webhooks=[WEBHOOK]) == ["when ready: ConfigMap"]
    documents = chart("c", config_map("a"), hook(WEBHOOK, policy=KEPT))
    assert steps(documents, programs=PROGRAMS) == [WEBHOOK["kind"], "when ready: ConfigMap"]
