"""Which built-in objects wait for a program's webhook."""

import pytest

from crdkit.apimachinery.meta.version import DEFAULT
from crdkit.simulation.programs.options import Programs
from crdkit.simulation.programs.ordering import follow_their_webhook
from tests.support.simulation.programs import Object, resource, shell, workload

PROGRAMS = Programs([("shell:*#main", ["sh"])], [])


def configuration(group: str, plural: str) -> Object:
    webhooks = [{"rules": [{"apiGroups": [group], "resources": [plural]}]}]
    return resource("MutatingWebhookConfiguration", "a", "admissionregistration.k8s.io/v1", webhooks=webhooks)


@pytest.mark.parametrize(
    ("group", "plural", "obj", "waits"),
    [
        ("", "configmaps", resource("ConfigMap", "a"), True),
        ("*", "*", resource("ConfigMap", "a"), True),
        ("apps", "*", resource("ConfigMap", "a"), False),
        ("", "secrets", resource("ConfigMap", "a"), False),
        ("", "pods", workload("a", {"name": "main", "image": "nginx"}), True),
        ("", "pods", workload("a", shell("")), False),
        ("*", "*", configuration("", "pods"), False),
    ],
)
def test_only_a_later_object_waits(group: str, plural: str, obj: Object, waits: bool) -> None:
    webhooks = configuration(group, plural)
    assert follow_their_webhook([obj, webhooks, obj], [], PROGRAMS, DEFAULT) == [False, False, waits]
    assert follow_their_webhook([obj], [webhooks], PROGRAMS, DEFAULT) == [waits]


def test_manifests_may_be_invalid() -> None:
    broken = configuration("", "pods") | {"webhooks": [1, {"rules": [None, {"apiGroups": "*", "resources": [{}]}]}]}
    manifests = [None, {"kind": []}, broken, configuration("", "pods"), resource("Pod", "a", spec={"containers": [1]})]
    assert follow_their_webhook(manifests, [], PROGRAMS, DEFAULT) == [False, False, False, False, True]
