"""Webhooks and policies have no effect if their admission plugin is disabled."""

import pytest

from crdkit.testing import Rejected, Server
from scripts.support.etcd import free_ports
from tests.support.checkers.repository import obj

pytestmark = pytest.mark.slow

API = "admissionregistration.k8s.io/v1"
RULES = [{"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["secrets"]}]


def rejecting(plugin: str) -> list[dict[str, object]]:
    """Return the objects with which a plugin rejects every Secret."""
    if plugin.endswith("Webhook"):
        unreachable = {"url": f"https://127.0.0.1:{free_ports(1)[0]}"}
        webhook = {"name": "a.example.com", "clientConfig": unreachable, "rules": RULES, "sideEffects": "None"}
        kind = plugin.replace("AdmissionWebhook", "WebhookConfiguration")
        return [obj(kind, "a", API, webhooks=[webhook | {"admissionReviewVersions": ["v1"]}])]
    policy: dict[str, object] = {"matchConstraints": {"resourceRules": RULES}}
    binding: dict[str, object] = {"policyName": "a"}
    if plugin.startswith("Validating"):
        policy["validations"] = [{"expression": "false"}]
        binding["validationActions"] = ["Deny"]
    else:
        patch = {"expression": "[JSONPatch{op: 'remove', path: '/absent'}]"}
        policy |= {"reinvocationPolicy": "Never", "mutations": [{"patchType": "JSONPatch", "jsonPatch": patch}]}
    return [obj(plugin, "a", API, spec=policy), obj(f"{plugin}Binding", "a", API, spec=binding)]


@pytest.mark.parametrize(
    ("plugin", "other"),
    [
        ("MutatingAdmissionWebhook", "ValidatingAdmissionWebhook"),
        ("ValidatingAdmissionWebhook", "ValidatingAdmissionPolicy"),
        ("ValidatingAdmissionPolicy", "MutatingAdmissionPolicy"),
        ("MutatingAdmissionPolicy", "MutatingAdmissionWebhook"),
    ],
)
def test_only_the_disabled_plugin_has_no_effect(plugin: str, other: str) -> None:
    with Server(disable_admission_plugins=[plugin]) as server:
        server.apply(rejecting(plugin))
        server.apply(obj("Secret", "first"))
        server.apply(rejecting(other))
        with pytest.raises(Rejected):
            server.apply(obj("Secret", "second"))
        assert [secret["metadata"]["name"] for secret in server.list("Secret")] == ["first"]
