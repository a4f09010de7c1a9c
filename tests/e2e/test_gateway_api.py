"""Install the Gateway API CRDs with kubectl, and create that project's valid and invalid examples."""

from typing import Any

import pytest
import yaml

from scripts.support.shared_data import GATEWAY_API
from tests.support.e2e.kubectl import NEWEST, Kubectl
from tests.support.requirements import Requirement

pytestmark = [pytest.mark.slow, Requirement.MODULE_DATA.skip_unless(GATEWAY_API.is_dir())]


def examples(directory: str) -> list[dict[str, Any]]:
    """Return the custom resources below a directory, without their namespaces."""
    found = []
    for path in sorted((GATEWAY_API / directory).rglob("*.yaml")):
        for document in yaml.load_all(path.read_bytes(), yaml.CSafeLoader):
            if document and document["apiVersion"].startswith("gateway."):
                document["metadata"].pop("namespace", None)
                found.append(document)
    return found


@pytest.mark.parametrize("kubectl", NEWEST, indirect=True)
def test_only_the_valid_examples_are_accepted(kubectl: Kubectl) -> None:
    kubectl("create", "-f", str(GATEWAY_API / "config/crd/standard"))

    valid = examples("examples/standard")
    result = kubectl.run("create", "--dry-run=server", "-f", "-", stdin=valid)
    assert result.stdout.count("created (server dry run)") == len(valid) > 50, result.stderr

    invalid = examples("hack/invalid-examples/standard")
    result = kubectl.run("create", "--dry-run=server", "-f", "-", stdin=invalid)
    assert result.stdout == ""
    assert result.stderr.count("Error from server") == len(invalid) > 20, result.stderr
