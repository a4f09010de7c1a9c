"""The selector and template rules that workloads share."""

import pytest

from tests.support.apiserver.resources import create_errors, update_errors
from tests.support.apiserver.workloads import pod_template, workload


@pytest.mark.parametrize("kind", ["DaemonSet", "Deployment", "ReplicaSet", "StatefulSet"])
@pytest.mark.parametrize(
    ("spec", "message"),
    [
        ({"selector": {}}, "empty selector is invalid"),
        ({"selector": {"matchLabels": {"app": "other"}}}, "`selector` does not match template `labels`"),
        ({"template": pod_template(restartPolicy="Never")}, 'supported values: "Always"'),
        ({"template": pod_template(activeDeadlineSeconds=1)}, "is not Supported"),
    ],
)
def test_rejects_an_invalid_workload(kind, spec, message):
    [error] = create_errors(kind, workload(**spec))
    assert message in error


def test_an_update_may_keep_the_errors_of_the_stored_template():
    invalid = workload(template=pod_template(hostname="a.b"))
    assert update_errors("Deployment", invalid, invalid) == []
    assert len(update_errors("Deployment", workload(), invalid)) == 1
