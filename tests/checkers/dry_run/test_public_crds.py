"""Compares results for public CRDs and objects with those recorded from kube-apiserver."""

import pytest

from crdkit.apimachinery.meta.version import V1_33, V1_36, KubeVersion
from scripts import public_crds
from tests.support.requirements import Requirement

pytestmark = pytest.mark.slow

AVAILABLE = public_crds.DIRECTORY.is_dir()
PROJECTS = (
    "cert-manager",
    "contour",
    "flux-source",
    "kwok",
    "metallb",
    "nginx-ingress",
    "olm",
    "openkruise",
    "tekton",
    "zalando-postgres",
)
"""A small sample. ``python -m scripts.public_crds`` compares all projects."""


@Requirement.SHARED_DATA.skip_unless(AVAILABLE)
@pytest.mark.parametrize("kube", [V1_33, V1_36], ids=str)
def test_results_match_kube_apiserver(kube: KubeVersion) -> None:
    tally = public_crds.Tally()
    record = public_crds.recorded(kube)
    different = [
        str(difference)
        for project in PROJECTS
        for difference in public_crds.compare(project, record[project], kube, tally)
    ]
    assert different == []
    assert tally.objects > 100
