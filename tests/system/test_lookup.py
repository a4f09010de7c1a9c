"""A path that cannot be looked up is never taken for a missing one."""

import json
import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from crdkit.system import lookup
from tests.support.requirements import Requirement

AS_OWNER = ["setpriv", "--bounding-set=-all", "--inh-caps=-all"] if os.name == "posix" and os.geteuid() == 0 else []
"""Takes from root the right to enter any directory."""
CONFIG_MAP = json.dumps({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "a"}})

pytestmark = pytest.mark.skipif(
    os.name != "posix" or (AS_OWNER and not shutil.which("setpriv")), reason="needs the permissions of Unix"
)


@pytest.fixture
def crdkit(tmp_path):
    """Run a command where the names in ``locked`` cannot be looked up. By default, they can be listed."""
    (tmp_path / "locked" / "inner").mkdir(parents=True)

    def run(*arguments, mode=0o600, **variables):
        (tmp_path / "locked").chmod(mode)
        command = [*AS_OWNER, sys.executable, "-m", "crdkit", *arguments]
        environment = os.environ | variables
        return subprocess.run(command, cwd=tmp_path, env=environment, capture_output=True, text=True, check=False)

    yield run
    (tmp_path / "locked").chmod(0o700)


@pytest.mark.parametrize("name", ["missing", "file/below", "loop", "a" * 5000, "a\0"], ids=range(5))
def test_path_that_leads_to_nothing(tmp_path, name):
    (tmp_path / "file").touch()
    (tmp_path / "loop").symlink_to("loop")
    assert not lookup.problem(tmp_path / name)
    assert not lookup.may_exist(tmp_path / name)
    assert not lookup.may_be_file(tmp_path / name)


def test_directory_exists_and_is_no_file():
    assert lookup.may_exist(Path())
    assert not lookup.may_be_file(Path())


@pytest.mark.slow
@pytest.mark.parametrize(("path", "culprit"), [(".", "locked/inner"), ("locked/inner/b.yaml", "locked/inner/b.yaml")])
def test_validate_does_not_skip_manifests(tmp_path, crdkit, path, culprit):
    for name in ("a.yaml", "locked/inner/b.yaml"):
        (tmp_path / name).write_text(CONFIG_MAP)
    result = crdkit("validate", path)
    assert result.returncode == 2
    assert f"cannot read {culprit}: Permission denied" in result.stderr


@pytest.mark.slow
@pytest.mark.parametrize("mode", [0o000, 0o600])
@pytest.mark.parametrize("pattern", ["*/*.yaml", "**/*.yaml", "*/a.yaml"])
def test_pattern_does_not_skip_a_directory_unless_it_is_excluded(tmp_path, crdkit, pattern, mode):
    (tmp_path / "open").mkdir()
    for name in ("open/a.yaml", "locked/a.yaml"):
        (tmp_path / name).write_text(CONFIG_MAP)
    result = crdkit("validate", pattern, mode=mode)
    assert (result.returncode, "Permission denied" in result.stderr) == (2, True)
    assert crdkit("validate", pattern, "--exclude", "locked", mode=mode).returncode == 0


@pytest.mark.slow
def test_closed_directory_is_no_match_of_a_pattern(tmp_path, crdkit):
    (tmp_path / "a.yaml").write_text(CONFIG_MAP)
    assert "*/typo.yaml does not exist" in crdkit("validate", "a.yaml", "*/typo.yaml", "--exclude", "locked").stderr


@Requirement.HELM.skip_unless(shutil.which("helm"))
@pytest.mark.parametrize("options", [[], ["--helm-values", "*/values.yaml"]])
def test_chart_does_not_lose_files(tmp_path, crdkit, options):
    (tmp_path / "templates").mkdir()
    (tmp_path / "templates/a.yaml").write_text(CONFIG_MAP)
    (tmp_path / "Chart.yaml").write_text("{apiVersion: v2, name: a, version: 1.0.0}")
    (tmp_path / ".helmignore").write_text("locked/" if options else "")
    result = crdkit("validate", "Chart.yaml", *options, mode=0)
    assert result.returncode != 0
    assert "cannot read locked: Permission denied" in result.stdout + result.stderr


@pytest.mark.slow
def test_link_that_is_no_manifest_and_leaves_the_checkout_is_skipped(tmp_path, crdkit):
    (tmp_path / "project/.git").mkdir(parents=True)
    (tmp_path / "project/a.yaml").write_text(CONFIG_MAP)
    (tmp_path / "project/result").symlink_to("../locked/inner")
    assert crdkit("validate", "project").returncode == 0


@pytest.mark.slow
def test_validate_does_not_ignore_its_configuration(tmp_path, crdkit):
    (tmp_path / "a.yaml").write_text(CONFIG_MAP)
    (tmp_path / ".crdkit.yaml").symlink_to("locked/crdkit.yaml")
    result = crdkit("validate", "a.yaml")
    assert result.returncode == 2
    assert "Permission denied" in result.stderr


@pytest.mark.slow
def test_next_kubeconfig_does_not_choose_the_cluster(tmp_path, crdkit, decoy):
    decoy.write_kubeconfig(tmp_path / "other")
    result = crdkit("versions", "migrate-storage", "kites.example.com", KUBECONFIG="locked/config:other")
    assert result.returncode == 2
    assert "locked/config: Permission denied" in result.stderr
    assert not decoy.visits
