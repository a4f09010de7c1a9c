"""Install the Gateway API CRDs and samples from the directory of public CRDs named by ``CRDKIT_CRDS``."""

from __future__ import annotations

import json
import os
from pathlib import Path
from typing import Any

import pytest
import yaml

from tests.e2e.kubectl import NEWEST, Kubectl

PUBLIC_CRDS = Path(os.environ.get("CRDKIT_CRDS", Path(__file__).parents[3] / "shared" / "crds"))
GATEWAY_API = PUBLIC_CRDS / "gateway-api"
RECORDED_RESPONSES = PUBLIC_CRDS / "verdicts-1.36.json"

pytestmark = pytest.mark.skipif(not GATEWAY_API.is_dir(), reason="needs a directory of public CRDs (CRDKIT_CRDS)")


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
