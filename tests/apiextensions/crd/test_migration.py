"""The status that a storage version migration gives a CRD."""

import pytest

from crdkit.apiextensions.crd import migration
from crdkit.apimachinery.meta.version import V1_37, V1_38, KubeVersion
from tests.support.apiextensions.widgets import NOW, stored, widget


@pytest.mark.parametrize(
    ("kube", "succeeded", "versions"),
    [(V1_37, False, ["v1"]), (V1_38, False, ["v1alpha1", "v1"]), (V1_38, True, ["v1"])],
)
def test_stored_versions_after_a_migration(kube: KubeVersion, succeeded: bool, versions: list[str]) -> None:
    crd = stored(widget())
    crd["status"]["storedVersions"] = ["v1alpha1", "v1"]
    generation = crd["metadata"]["generation"]
    finished = migration.finish(crd, NOW, kube, succeeded=succeeded, started_at_generation=generation)
    assert finished["status"]["storedVersions"] == versions
