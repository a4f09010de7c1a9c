"""Applying manifests to a running server."""

import base64
from pathlib import Path
from typing import Any

import pytest

from crdkit.checkers.dry_run.write import FieldValidation
from crdkit.checkers.remote.kubeconfig import load_context
from crdkit.checkers.validate.applier import Applier
from crdkit.testing import Server
from tests.support.checkers.crontabs import make_crd
from tests.support.checkers.manifests import ADMISSION, placed
from tests.support.checkers.repository import config_map, obj

pytestmark = pytest.mark.slow

RULE = {"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["configmaps"]}
HOOK = {"name": "a.b.example", "clientConfig": {"url": "https://127.0.0.1:1"}, "rules": [RULE], "sideEffects": "None"}


class Files:
    """Applies manifests to a test server as the commands do."""

    def __init__(self, server: Server, *, webhooks: bool = True) -> None:
        self._backend = server._backend
        self._applier = Applier(self._backend.server.registry, FieldValidation.STRICT, webhooks=webhooks)

    def apply(self, *values: Any) -> list[str]:
        report, _ = self._backend.run(self._applier.send(placed("a.yaml", *values)))
        return [finding.text for finding in report.findings]


@pytest.mark.parametrize("kind", ["ValidatingWebhookConfiguration", "MutatingWebhookConfiguration"])
def test_webhook_configuration_is_applied_or_skipped(kind: str, apiserver: Server) -> None:
    configuration = obj(kind, "a", ADMISSION, webhooks=[HOOK | {"admissionReviewVersions": ["v1"]}])
    assert Files(apiserver, webhooks=False).apply(configuration) == ["not applied: its webhook server is not running"]
    assert apiserver.list(kind) == []
    assert Files(apiserver).apply(config_map("a"), configuration) == []
    assert (len(apiserver.list(kind)), apiserver.get("ConfigMap", "a")["kind"]) == (1, "ConfigMap")


@pytest.mark.parametrize("is_certificate", [True, False])
def test_ca_bundle_of_a_conversion_webhook_is_kept_unless_it_is_a_placeholder(
    apiserver: Server, *, is_certificate: bool
) -> None:
    authority = load_context([Path(apiserver.kubeconfig)]).cluster.certificate_authority
    bundle = base64.b64encode(authority).decode() if is_certificate else "Cg=="
    webhook = {"clientConfig": {"url": "https://127.0.0.1:1", "caBundle": bundle}, "conversionReviewVersions": ["v1"]}
    assert Files(apiserver).apply(make_crd(conversion={"strategy": "Webhook", "webhook": webhook})) == []
    stored = apiserver.get("crd", "crontabs.example.com")["spec"]["conversion"]["webhook"]["clientConfig"]
    assert stored.get("caBundle") == (bundle if is_certificate else None)


def test_guess_is_never_stored(apiserver: Server) -> None:
    (error,) = Files(apiserver).apply(config_map("${NAME}"))
    assert error.startswith("metadata.name: Invalid value")
    encrypted = config_map("a", a="ENC[a]") | {"sops": {}}
    assert Files(apiserver).apply(encrypted) == ["not applied: known only in the cluster: encrypted with SOPS"]


def test_large_objects_generated_names_and_nulls_are_accepted(apiserver: Server) -> None:
    generated = config_map("") | {"metadata": {"generateName": "b-"}, "gone": None}
    assert Files(apiserver).apply(config_map("a", a="a" * 300_000), generated) == []
    assert "annotations" not in apiserver.get("ConfigMap", "a")["metadata"]


def test_owner_references_are_removed(apiserver: Server) -> None:
    owner = {"apiVersion": "v1", "kind": "Secret", "name": "a", "uid": "a"}
    (warning,) = Files(apiserver).apply(obj("ConfigMap", "a", metadata={"ownerReferences": [owner]}), config_map("b"))
    assert warning.startswith("metadata.ownerReferences: removed")
    assert "ownerReferences" not in apiserver.get("ConfigMap", "a")["metadata"]


def test_update_is_repeated_if_an_operator_writes_in_between(apiserver: Server) -> None:
    def interfere(request: dict[str, Any]) -> dict[str, Any]:
        if not request["oldObject"]["metadata"].get("labels") and not request["object"]["metadata"].get("labels"):
            apiserver.patch("ConfigMap", "a", {"metadata": {"labels": {"seen": "yes"}}})
        return {"allowed": True}

    files = Files(apiserver)
    assert files.apply(config_map("a")) == []
    apiserver._backend.webhook_routes["127.0.0.1:1"] = interfere
    hook = HOOK | {"admissionReviewVersions": ["v1"], "rules": [RULE | {"operations": ["UPDATE"]}]}
    apiserver.apply(obj("ValidatingWebhookConfiguration", "a", ADMISSION, webhooks=[hook]))
    assert files.apply(config_map("a") | {"data": {"new": "value"}}) == []
    found = apiserver.get("ConfigMap", "a")
    assert (found["data"]["new"], found["metadata"]["labels"]) == ("value", {"seen": "yes"})


def test_an_object_of_an_extension_server_is_not_said_to_lack_a_crd(apiserver: Server) -> None:
    spec = {"group": "example.com", "version": "v1", "groupPriorityMinimum": 1, "versionPriority": 1}
    spec["service"] = {"namespace": "default", "name": "kites"}
    api_service = obj("APIService", "v1.example.com", "apiregistration.k8s.io/v1", spec=spec)
    (finding,) = Files(apiserver).apply(api_service, obj("Kite", "a", "example.com/v1"))
    assert (
        finding
        == "not applied: not supported: Kite.example.com belongs to APIService v1.example.com; apply it with a client"
    )
