"""``--feature-gates`` and ``--runtime-config`` in the commands that check manifests."""

import json
from pathlib import Path

import pytest
from click.testing import CliRunner, Result

from crdkit.apimachinery.meta.features import GATES, Feature
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.cli.main import main
from tests.support.checkers.crontabs import crontab, make_crd

BINDING = """
apiVersion: admissionregistration.k8s.io/v1beta1
kind: MutatingAdmissionPolicyBinding
metadata: {name: a}
spec: {policyName: a}
"""
FLAGS = "--runtime-config=admissionregistration.k8s.io/v1beta1=true --feature-gates=MutatingAdmissionPolicy=true"


@pytest.fixture(autouse=True)
def manifest(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    Path("a.yaml").write_text(BINDING)


def validate(*options: str) -> Result:
    return CliRunner().invoke(main, ["validate", "a.yaml", "--kube-version=1.34", *options])


def test_api_that_is_off_is_reported_with_the_options_that_turn_it_on() -> None:
    result = validate()
    assert result.exit_code == 1
    assert FLAGS in " ".join(result.output.split())
    assert validate(*FLAGS.split(), "--kube-version=1.36").exit_code == 0


def test_configuration_file_sets_gates_and_apis() -> None:
    Path(".crdkit.yaml").write_text(
        "feature-gates: [MutatingAdmissionPolicy=true, PodLogsQuerySplitStreams=true]\nruntime-config: api/beta=true"
    )
    result = validate()
    assert result.exit_code == 0
    assert "does not validate their fields: PodLogsQuerySplitStreams" in result.output


def test_no_gate_applies_to_lint_and_diff(monkeypatch: pytest.MonkeyPatch) -> None:
    """If this fails, the two commands need the options, and must no longer ignore them in the configuration file."""
    used, has = set[Feature](), KubeVersion.has

    def record(kube: KubeVersion, feature: Feature) -> bool:
        used.add(feature)
        return has(kube, feature)

    monkeypatch.setattr(KubeVersion, "has", record)
    Path(".crdkit.yaml").write_text("feature-gates: AllBeta=false")
    Path("object.yaml").write_text(json.dumps(crontab()))
    Path("old.yaml").write_text(crd := json.dumps(make_crd()))
    Path("new.yaml").write_text(crd.replace('"maxLength": 20', '"maxLength": 2'))
    assert CliRunner().invoke(main, ["lint", "old.yaml", "--fail-on=error"]).exit_code == 0
    assert CliRunner().invoke(main, ["diff", "old.yaml", "new.yaml", "--objects=object.yaml"]).exit_code == 1
    assert used
    assert used & GATES.keys() <= {Feature.CRD_OBSERVED_GENERATION}  # It affects only the status of a CRD.
