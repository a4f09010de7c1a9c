"""Keeps the comparison working without kube-apiserver; `make differential` uses a real one."""

from random import Random

import pytest

from crdkit.apimachinery.meta.version import DEFAULT
from scripts.differential import builtin, custom
from scripts.differential.comparison import play, shrink
from scripts.differential.histories import NAME, Request
from scripts.differential.servers import crdkit_server


@pytest.mark.slow
def test_only_differences_between_the_servers_are_reported():
    claim = Request("POST", "/api/v1/namespaces/default/persistentvolumeclaims", {"metadata": {"name": NAME}})
    claim.body["spec"] = builtin.DATA["objects"]["v1 PersistentVolumeClaim"]["spec"]
    planted = "--disable-admission-plugins=StorageObjectInUseProtection"
    with crdkit_server(DEFAULT) as first, crdkit_server(DEFAULT, planted) as second:
        for history in (builtin.history(Random(1), DEFAULT), custom.history(Random(1))):
            outcome = play(history, first, second)
            assert (outcome.details, outcome.sent, 200 in outcome.codes) == ("", history, True)
        short = shrink(play([*history[:3], claim], first, second), first, second, seconds=60)
    assert (short.difference, short.sent) == ("stored", [claim])
    assert "kubernetes.io/pvc-protection" in short.details
