"""The pod annotations that Kubernetes interprets."""

import pytest

from tests.support.apiserver.objects import pod_spec
from tests.support.apiserver.resources import create_errors, update_errors

APPARMOR = "container.apparmor.security.beta.kubernetes.io/"


def pod(annotations):
    return {"metadata": {"name": "a", "annotations": annotations}, "spec": pod_spec()}


@pytest.mark.parametrize(
    ("key", "value", "message"),
    [
        ("kubernetes.io/config.mirror", "a", "must set spec.nodeName if mirror pod annotation is set"),
        ("controller.kubernetes.io/pod-deletion-cost", "2147483648", "must be a 32bit integer"),
        ("seccomp.security.alpha.kubernetes.io/pod", "other", "must be a valid seccomp profile"),
        (f"{APPARMOR}other", "unconfined", "container not found"),
    ],
)
def test_rejects_an_invalid_annotation(key, value, message):
    [error] = create_errors("Pod", pod({key: value}))
    assert error.endswith(message)


def test_an_apparmor_annotation_cannot_be_added_later():
    [error] = update_errors("Pod", pod({}), pod({f"{APPARMOR}app": "unconfined"}))
    assert error.endswith("may not add AppArmor annotations")
