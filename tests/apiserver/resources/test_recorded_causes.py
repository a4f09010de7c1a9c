"""Invalid built-in objects are rejected with the causes that each release's kube-apiserver gave, in the same order."""

from pathlib import Path

import pytest
import yaml

from crdkit.apimachinery.meta.version import KubeVersion
from tests.support.apiserver.registry import MERGE

CASES = [
    pytest.param(KubeVersion.parse(release, pytest.fail), case, causes, id=f"{name}-{release}")
    for name, case in yaml.safe_load(Path(__file__).with_name("recorded_causes.yaml").read_text()).items()
    for release, causes in case["causes"].items()
]


@pytest.mark.parametrize(("kube", "case", "expected"), CASES)
async def test_causes(objects, case, expected):
    response = await objects.request("create", case["kind"], "", {"metadata": {"name": "a"}} | case["object"])
    if "patch" in case:
        subresource = case.get("subresource", "")
        response = await objects.request("patch", case["kind"], "a", case["patch"], type=MERGE, subresource=subresource)
    causes = response.body.get("details", {}).get("causes", [])
    assert [f"{cause['field']}: {cause['message']}" for cause in causes] == expected
    assert response.code == (422 if expected else 200)
