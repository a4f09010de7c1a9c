"""The ControllerRevisions of StatefulSets and DaemonSets."""

import json

import pytest

from crdkit.testing import Server
from tests.support.simulation.cluster import start


@pytest.mark.parametrize("kind", ["DaemonSet", "StatefulSet"])
def test_data_has_the_order_in_which_go_encodes_a_map(cluster: Server, kind: str) -> None:
    start(cluster, f"{kind}/app")
    template = cluster.get(kind, "app")["spec"]["template"]
    (revision,) = cluster.list("ControllerRevision")
    expected = {"spec": {"template": template | {"$patch": "replace"}}}
    assert json.dumps(revision["data"]) == json.dumps(expected, sort_keys=True)
