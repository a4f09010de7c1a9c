"""Built-in kinds through the real kubectl."""

import pytest

from tests.support.e2e.kubectl import Kubectl

pytestmark = pytest.mark.slow


def test_namespace_lifecycle(kubectl: Kubectl) -> None:
    assert kubectl("create", "namespace", "orchard") == "namespace/orchard created\n"
    assert (
        kubectl("create", "configmap", "settings", "--from-literal=colour=red", "-n", "orchard")
        == "configmap/settings created\n"
    )
    assert (
        kubectl("create", "secret", "generic", "key", "--from-literal=pin=1234", "-n", "orchard")
        == "secret/key created\n"
    )
    assert kubectl("create", "sa", "gardener", "-n", "orchard") == "serviceaccount/gardener created\n"
    assert kubectl.get("configmap", "settings", "-n", "orchard")["data"] == {"colour": "red"}
    assert kubectl.get("secret", "key", "-n", "orchard")["data"] == {"pin": "MTIzNA=="}
    assert "gardener" in kubectl("get", "sa", "-n", "orchard")
    kubectl("delete", "namespace", "orchard")
    assert "not found" in kubectl.fails("get", "namespace", "orchard")


def test_duplicate_create_is_rejected(kubectl: Kubectl) -> None:
    kubectl("create", "configmap", "once")
    assert (
        kubectl.fails("create", "configmap", "once")
        == 'error: failed to create configmap: configmaps "once" already exists\n'
    )
