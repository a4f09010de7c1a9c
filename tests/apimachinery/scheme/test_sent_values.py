"""The empty values and quantities that decoding normalizes can be restored, even in a pod with many containers."""

from crdkit.apimachinery.meta.version import DEFAULT
from crdkit.apimachinery.scheme.decoding import decode
from crdkit.apimachinery.scheme.sent_values import as_sent, for_messages


def test_every_empty_list_and_quantity_is_put_back() -> None:
    container = {"name": "a", "args": [], "env": [], "resources": {"limits": {"memory": "1024Mi"}}}
    spec = {"containers": [container] * 30, "overhead": {}}
    decoded = decode("core.v1.PodSpec", spec, kube=DEFAULT)
    assert as_sent(decoded.value, decoded.sent_values) == spec
    assert decoded.value == {"containers": [{"name": "a", "resources": {"limits": {"memory": "1Gi"}}}] * 30}
    shown = for_messages(decoded.value, decoded.sent_values)
    assert shown == decoded.value
    assert (shown.get("overhead"), shown["containers"][-1].get("env")) == ({}, [])
