"""Go's test cache neither lies nor is lost."""

import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from crdkit.testing.envtest import go_cache
from crdkit.testing.envtest.project import find_project
from tests.support import examples

FILES = {
    "go.mod": "module example.com/m\n\ngo 1.24\n",
    "crd.yaml": "valid",
    "rules": "[]",
    ".work/crd.json": "{}",
    "pure/api.go": 'package pure\n\ntype Spec struct{ Size int `json:"size"` }\n',
    "suite/other_test.go": "package suite\n",
    "pure/types.go": "package pure\n\n// +kubebuilder:validation:Maximum=10\nconst Size = 1\n",
    "pure/pure_test.go": 'package pure\n\nimport "testing"\n\nfunc TestIt(t *testing.T) {}\n',
    # Like the example's suite, it starts the server and reads the CRD where Go does not record that.
    "suite/suite_test.go": """package suite // for envtest

import ("os"; "os/exec"; "testing")

func TestMain(m *testing.M) {
	exec.Command(os.Getenv("TEST_ASSET_KUBE_APISERVER")).Run()
	if crd, _ := os.ReadFile("../crd.yaml"); string(crd) != "valid" { os.Exit(1) }
	m.Run()
}

func TestIt(t *testing.T) { os.Getenv("KUBEBUILDER_ASSETS") }
""",
}


@pytest.fixture
def project(tmp_path: Path) -> Path:
    for name, content in FILES.items():
        (tmp_path / "project" / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / "project" / name).write_text(content)
    return tmp_path / "project"


def edit(path: Path, old: str, new: str) -> None:
    path.write_text(path.read_text().replace(old, new))


def record(project: Path, command: str = "go test", option: str = "", *, allow_unused: bool = False) -> Path | None:
    options = [f"--simulation-rules={project}/rules", option]
    found = find_project(command.split(), project)
    return go_cache.record(command.split(), found, project.parent, options, allow_unused=allow_unused)


@pytest.mark.parametrize(
    ("name", "old", "new", "is_same"),
    [
        ("crd.yaml", "valid", "valid", True),
        ("pure/types.go", "Size = 1", "Size = 2", True),
        ("crd.yaml", "valid", "wrong", False),
        (".work/crd.json", "{}", "[]", False),
        ("pure/api.go", '"size"', '"count"', False),
        ("suite/other_test.go", "suite", "suite // skipped", False),
        ("rules", "[]", "{}", False),
        ("pure/types.go", "Maximum=10", "Maximum=11", False),
        ("suite/suite_test.go", "TEST_ASSET", "OWN", False),
    ],
)
def test_the_key_follows_what_go_cannot_see(name: str, old: str, new: str, is_same: bool, project: Path) -> None:
    before = record(project)
    edit(project / name, old, new)
    assert (record(project) == before) == is_same


def test_only_the_same_command_may_start_no_server(project: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (project / "loop").symlink_to(".")
    records = {record(project), record(project, "go test ./pure"), record(project, allow_unused=True)}
    monkeypatch.setenv("SKIP_INTEGRATION", "1")
    assert len(records | {record(project)}) == 4


def test_nothing_is_cached_for_another_language_or_for_an_output(project: Path) -> None:
    assert (record(project, "mvn test"), record(project, option="--audit-log-path=/log")) == (None, None)


@pytest.fixture
def crdkit(project: Path):
    """Return a function that runs the Go tests under a command, and returns the status and the cached packages."""
    variables = os.environ | examples.cache_variables("go") | {"XDG_CACHE_HOME": str(project.parent / "cache")}

    def run(arguments: str) -> tuple[int, list[str]]:
        wrapper = [sys.executable, "-m", "crdkit", *arguments.split(), "--"] if arguments else []
        command = [*wrapper, "go", "test", "-vet=off", "./..."]
        process = subprocess.run(command, cwd=project, env=variables, capture_output=True, text=True, check=False)
        cached = [line.split()[1] for line in process.stdout.splitlines() if "(cached)" in line]
        return process.returncode, [name.removeprefix("example.com/m/") for name in cached]

    return run


@examples.needs("go")
def test_envtest_replays_only_its_own_results_for_the_same_inputs(crdkit, project: Path) -> None:
    assert crdkit("")[0] == 0
    assert [crdkit("envtest") for _ in range(2)] == [(0, []), (0, ["pure", "suite"])]
    edit(project / "pure/pure_test.go", "{}", "{ t.Log() }")
    assert crdkit("envtest") == (0, ["suite"])
    assert [crdkit(f"envtest {option}") for option in ("--controllers", "--kube-version=1.34")] == [(0, [])] * 2
    edit(project / "crd.yaml", "valid", "wrong")
    assert crdkit("envtest") == (1, [])


@examples.needs("go")
def test_a_run_without_a_server_is_replayed_only_if_that_is_allowed(crdkit, project: Path) -> None:
    shutil.rmtree(project / "suite")
    assert [crdkit("envtest --allow-unused") for _ in range(2)] == [(0, []), (0, ["pure"])]
    assert [crdkit("envtest") for _ in range(2)] == [(1, [])] * 2


@examples.needs("go")
def test_run_replays_nothing(crdkit) -> None:
    assert [crdkit("run") for _ in range(2)] == [(0, [])] * 2
