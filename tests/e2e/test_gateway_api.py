"""Install the Gateway API CRDs and samples from the shared directory of public CRDs."""

from __future__ import annotations

import json
from typing import Any

import pytest
import yaml

from tests.support.e2e.kubectl import NEWEST, Kubectl
from tests.support.requirements import Requirement
from tests.support.shared_data import SHARED

PUBLIC_CRDS = SHARED / "crds"
GATEWAY_API = PUBLIC_CRDS / "gateway-api"
RECORDED_RESPONSES = PUBLIC_CRDS / "verdicts-1.36.json"

pytestmark = Requirement.SHARED_DATA.skip_unless(GATEWAY_API.is_dir())


def accepted_samples() -> list[dict[str, Any]]:
    """Return the samples that kube-apiserver accepted."""
    responses = json.loads(RECORDED_RESPONSES.read_text())["projects"]["gateway-api"]["objects"]
    return [
        yaml.safe_load((GATEWAY_API / "objects" / name).read_text())
        for name, response in responses.items()
        if response["code"] == 201
    ]


@pytest.mark.parametrize("kubectl", NEWEST, indirect=True)
def test_crds_and_samples_are_accepted(kubectl: Kubectl) -> None:
    crds = GATEWAY_API / "crds"
    assert kubectl("create", "-f", str(crds)).count("created") == len(list(crds.glob("*.yaml")))
    samples = accepted_samples()
    assert len(samples) > 10
    for sample in samples:
        sample["metadata"].pop("namespace", None)
    result = kubectl.run("create", "--validate=warn", "--dry-run=server", "-f", "-", stdin=samples)
    assert [line for line in result.stderr.splitlines() if "error" in line.lower()] == []
    assert result.stdout.count("created (server dry run)") == len(samples)
