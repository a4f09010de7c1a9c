"""An option that can have no effect causes an error or a warning."""

import shlex
import shutil
import sys
from contextlib import ExitStack
from pathlib import Path

import pytest

from crdkit.cli import serving
from crdkit.testing.envtest.assets import Assets
from scripts.support import ROOT
from scripts.support.waiting import wait_until
from tests.support.cli.commands import crdkit
from tests.support.testing.control_plane import ControlPlane

unix_only = pytest.mark.skipif(sys.platform == "win32", reason="the command needs Unix")
ETCD = "--etcd-endpoints http://127.0.0.1:1"
ERRORS = {
    "serve --audit-policy-file policy.yaml": "--audit-policy-file needs --audit-log-path",
    "serve --pod-startup-time 0": "--pod-startup-time needs --simulate",
    "serve --memory --unsafe-no-fsync": "--unsafe-no-fsync cannot be used with --memory",
    f"serve {ETCD} --unsafe-no-fsync": "--unsafe-no-fsync cannot be used with --etcd-endpoints",
    "serve --etcd-prefix /registry": "--etcd-prefix needs --etcd-endpoints",
    "serve --publish-root-ca --no-controllers": "--publish-root-ca needs --controllers",
    "serve --requestheader-allowed-names a": "--requestheader-allowed-names needs --requestheader-client-ca-file",
    "run --no-render -- true": "--no-render needs a PATH",
    "ui --exclude a": "--exclude needs a PATH",
    "generate schema --kube-version 1.34": "--kube-version needs a PATH",
    "lint old.yaml --baseline a --write-baseline b": "--baseline cannot be used with --write-baseline",
    "lint --list-rules -o json": "--output cannot be used with --list-rules",
    "storage backup a --kube-version 1.34": "--kube-version needs --etcd-endpoints",
    f"storage restore old.yaml --data-dir a {ETCD}": "--data-dir cannot be used with --etcd-endpoints",
    "versions test old.yaml --using a:b --service-resolver a.b=c:1": "--service-resolver cannot be used with --using",
    "versions upgrade-v1beta1 old.yaml --check --in-place": "--in-place cannot be used with --check",
}
UNIX_ERRORS = {
    "envtest --path --allow-unused": "--allow-unused needs a command",
    "envtest --path --pod-startup-time 1s": "--pod-startup-time needs --simulate",
    "envtest --path --publish-root-ca": "--publish-root-ca needs --controllers",
}
WARNINGS = {
    "lint old.yaml --no-render --helm-option=-a": "--helm-option has no effect with --no-render",
    "lint old.yaml --helm-values a": "--helm-values has no effect without a Helm chart",
    "diff old.yaml old.yaml --helm-values a": "--helm-values has no effect without a Helm chart",
    "validate old.yaml --kustomize-option=-a": "--kustomize-option has no effect without a kustomization",
    "validate old.yaml --crds old.yaml --helm-option=-a": "--helm-option has no effect without a Helm chart",
    "validate old.yaml --against old.yaml --helm-values a": "--helm-values has no effect without a Helm chart",
    "test passing.test.yaml --helm-values a": "--helm-values has no effect without a Helm chart",
    "validate old.yaml --substitute A=b": "--substitute has no effect without one of its variables",
    "lint old.yaml variable.yaml --no-render --substitute NAM=b": "--substitute has no effect without one of its variables",
    "validate old.yaml --force-conflicts": "--force-conflicts has no effect without --method server-side",
    "validate old.yaml -v -o junit": "--verbose has no effect with --output junit",
    "lint old.yaml --style --only-rule pattern-unanchored": "--style has no effect with --only-rule",
    "test passing.test.yaml --fail-on unchecked --min-coverage 5": "--min-coverage has no effect with --fail-on",
}


@pytest.fixture(autouse=True)
def _inputs(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Provide manifests and a configuration file, and end each command that is about to start a server."""
    monkeypatch.chdir(shutil.copytree(ROOT / "tests/stability/inputs", tmp_path / "inputs"))
    monkeypatch.setattr(serving, "configured", lambda *_, **__: sys.exit(0))
    Path(".crdkit.yaml").write_text("{helm-values: a.yaml, validate: {force-conflicts: true}}")
    Path("variable.yaml").write_text("{apiVersion: v1, kind: ConfigMap, metadata: {name: '${A:-${NAME}}'}}")
    Path("policy.yaml").write_text("{apiVersion: audit.k8s.io/v1, kind: Policy, rules: [{level: Metadata}]}")


@pytest.mark.parametrize(
    ("command", "message"),
    [
        *((command, f"Error: {message}") for command, message in ERRORS.items()),
        *(pytest.param(command, f"Error: {message}", marks=unix_only) for command, message in UNIX_ERRORS.items()),
        *((command, f"warning: {message}") for command, message in WARNINGS.items()),
    ],
)
def test_unused_option_is_reported(command: str, message: str) -> None:
    result = crdkit(*shlex.split(command))
    assert message in result.stderr
    assert (result.exit_code == 2) == (command not in WARNINGS)


@pytest.mark.parametrize(
    "command",
    [
        "run -- true",
        pytest.param("run --fake-kind --pod-startup-time 1s -- true", marks=unix_only),
        "validate old.yaml",
        "validate old.yaml --no-render",
        "validate variable.yaml --substitute NAME=a --substitute OTHER=b",
        "validate old.yaml --method server-side --force-conflicts",
        "validate app --kustomize-option=--load-restrictor=LoadRestrictionsNone",
        "validate old.yaml --crds app --kustomize-option=--load-restrictor=LoadRestrictionsNone",
    ],
)
def test_used_or_configured_option_is_not_reported(command: str) -> None:
    Path("app").mkdir()
    shutil.copy("old.yaml", "app")
    Path("app/kustomization.yaml").write_text("resources: [old.yaml]")
    result = crdkit(*shlex.split(command))
    assert result.exit_code == 0, result.output
    assert "has no effect" not in result.stderr


@unix_only
@pytest.mark.slow
def test_stand_in_reports_the_console(tmp_path: Path) -> None:
    with ExitStack() as cleanup:
        plane = ControlPlane(tmp_path, cleanup)
        plane.assets = tmp_path / "with-console"
        Assets("1.34.3", ["--ui"]).write(plane.assets)
        plane.start_etcd()
        plane.start_apiserver()
        wait_until(lambda: "Console: http://127.0.0.1:" in plane.messages())
        assert "warning" not in plane.messages()
