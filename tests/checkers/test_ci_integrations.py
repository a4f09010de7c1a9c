"""Runs the commands of the GitHub actions, of the guide's workflows and of the pre-commit hook."""

import os
import re
import shutil
import subprocess
import sys
import tomllib
from collections.abc import Iterator
from pathlib import Path

import pytest
import yaml
from packaging.requirements import Requirement
from packaging.utils import canonicalize_name

from tests.support import examples
from tests.support.checkers.repository import write
from tests.support.checkers.sandbox import needs_sandbox
from tests.support.github import SETUP, Job
from tests.support.pages import code_blocks
from tests.support.programs import needs_helm, needs_kubectl
from tests.support.requirements import Requirement as Program

ROOT = Path(__file__).parents[2]
ACTION = yaml.safe_load((ROOT / "action.yml").read_text())
STEPS = ACTION["runs"]["steps"]
GUIDE = code_blocks(ROOT / "docs/guides/operator-ci.md")
WORKFLOWS = {Path(block.filename).stem: block.source for block in GUIDE if block.filename}
needs_bash = pytest.mark.skipif(os.name != "posix" or not shutil.which("bash"), reason="needs bash")


@pytest.fixture(autouse=True)
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "checkout").mkdir()
    monkeypatch.chdir(tmp_path / "checkout")
    write({"examples/shirts.yaml": (ROOT / "examples/shirts.yaml").read_text()})


@pytest.fixture
def hostile_modules(tmp_path: Path) -> Iterator[dict[str, str]]:
    """Put modules in the checkout that must not be imported, and provide variables that would let Python find them."""
    names = ("venv", "pip", "ensurepip", "sitecustomize", "shlex", "click", "crdkit")
    write({f"{name}.py": f"open({str(tmp_path / 'imported')!r}, 'w')" for name in names})
    yield os.environ | {"PYTHONPATH": f".{os.pathsep}{Path.cwd()}", "PYTHON": sys.executable, "SANDBOX": "auto"}
    assert not (tmp_path / "imported").exists()


def script(path: Path, text: str) -> None:
    write({str(path): f"#!/bin/sh\n{text}"})
    path.chmod(0o700)


@pytest.mark.slow
def test_pre_commit_hook_imports_nothing_from_the_checkout(hostile_modules: dict[str, str]) -> None:
    (hook,) = yaml.safe_load((ROOT / ".pre-commit-hooks.yaml").read_text())
    write({".crdkit.yaml": "validate: {paths: examples}"})
    program, *arguments = hook["entry"].split()
    command = [shutil.which(program, path=Path(sys.executable).parent), *arguments]
    result = subprocess.run(command, env=hostile_modules, capture_output=True, text=True, check=False)
    assert result.stderr.startswith("1 object checked, 0 errors, 0 warnings\n")


def run_validation(variables: dict[str, str]) -> subprocess.CompletedProcess[str]:
    return subprocess.run(["bash", "-ec", STEPS[-1]["run"]], env=variables, capture_output=True, text=True, check=False)


@pytest.mark.slow
@needs_bash
def test_action_annotates_errors(hostile_modules: dict[str, str]) -> None:
    write({"a $(b).yaml": "kind: A"})
    result = run_validation(hostile_modules | {"ARGS": '"a $(b).yaml"'})
    assert result.returncode == 1
    assert result.stdout.startswith("::error file=a $(b).yaml,line=1")


@pytest.mark.slow
@needs_bash
@needs_sandbox
def test_action_fails_without_a_sandbox_unless_that_is_accepted(hostile_modules: dict[str, str]) -> None:
    variables = hostile_modules | {"ARGS": "examples", "SANDBOX": ACTION["inputs"]["sandbox"]["default"]}
    assert STEPS[-1]["env"]["SANDBOX"] == "${{ inputs.sandbox }}"
    assert run_validation(variables).returncode == 0
    # Python reports this processor, for which crdkit has no seccomp filter.
    command = ["setarch", "linux32", "bash", "-ec", STEPS[-1]["run"]]
    result = subprocess.run(command, env=variables, capture_output=True, text=True, check=False)
    assert (result.returncode, "sandbox: auto" in result.stderr) == (2, True)
    assert (
        subprocess.run(command, env=variables | {"SANDBOX": "auto"}, capture_output=True, check=False).returncode == 0
    )


@pytest.mark.slow
@needs_bash
def test_action_imports_nothing_from_the_checkout(installed: Job, hostile_modules: dict[str, str]) -> None:
    """The job has used the setup action before, whose installation must stay as it is."""
    job = Job(installed.temp, hostile_modules)
    job.path = [*installed.path]
    validate = {"uses": "OWNER/crdkit@COMMIT", "with": {"args": "examples", "sandbox": "auto"}}
    assert job.run([validate, {"run": "crdkit validate examples"}]).count("1 object checked") == 2
    assert job.path == installed.path
    assert len(list(job.temp.glob("crdkit.*/bin/crdkit"))) == 2


def test_pre_commit_hook_runs_whichever_file_changes() -> None:
    """A filter of names would miss deleted files, and the files that a kustomization or a chart reads."""
    (hook,) = yaml.safe_load((ROOT / ".pre-commit-hooks.yaml").read_text())
    assert (hook["always_run"], hook["pass_filenames"]) == (True, False)


def test_action_names_other_actions_by_commit() -> None:
    used = [step["uses"] for step in STEPS if "uses" in step]
    assert used
    setup = yaml.safe_load((ROOT / "setup/action.yml").read_text())
    assert [step for step in setup["runs"]["steps"] if "uses" in step] == [STEPS[0]]  # The lock file is for one Python.
    assert all(re.fullmatch(r"[\w./-]+@[0-9a-f]{40}", name) for name in used)


@pytest.mark.slow
@needs_bash
def test_action_downloads_only_the_lock_file(tmp_path: Path) -> None:
    script(tmp_path / "python", 'if [ "$3" = venv ]; then mkdir -p "$4/bin"; cp "$0" "$4/bin"; else echo "$@"; fi')
    env = os.environ | {"RUNNER_TEMP": str(tmp_path), "PYTHON": str(tmp_path / "python"), "GITHUB_OUTPUT": os.devnull}
    dependencies, *others = subprocess.check_output(
        ["bash", ROOT / "setup/install.sh"], env=env, text=True
    ).splitlines()
    assert dependencies.endswith(f"--no-deps --only-binary :all: --requirement {ROOT}/requirements-action.lock")
    assert ["--no-deps --no-index" in command for command in others] == [True, True]


@pytest.fixture(scope="module")
def installed(tmp_path_factory: pytest.TempPathFactory) -> Job:
    """Return a job that has used the setup action. That needs a package index, and takes too long to repeat."""
    job = Job(tmp_path_factory.mktemp("runner temp"), os.environ)
    job.run([{"id": "crdkit", "uses": SETUP}])
    return job


@pytest.mark.slow
@needs_bash
def test_setup_adds_only_crdkit_to_the_path(installed: Job) -> None:
    assert [program.name for directory in installed.path for program in Path(directory).iterdir()] == ["crdkit"]


@Program.ACTIONLINT.skip_unless(shutil.which("actionlint"))
@pytest.mark.parametrize("name", WORKFLOWS)
def test_workflow_passes_actionlint(name: str) -> None:
    assert subprocess.run(["actionlint", "-"], input=WORKFLOWS[name], text=True, check=False).returncode == 0


def check_workflow(name: str, job: Job, installed: Job, regression: dict[str, str]) -> None:
    """Run a workflow, which must pass. With the regression, it must fail and have a trace to upload."""
    *steps, test, upload = yaml.safe_load(WORKFLOWS[name])["jobs"]["test"]["steps"]
    for step in steps:
        if step.get("uses") == SETUP:
            job.path[:0] = installed.path
            job.outputs[step.get("id")] = installed.outputs["crdkit"]
        elif not step.get("run", "").startswith("sudo "):  # A test must not change this machine's settings.
            job.run([step])
    job.run([test])
    assert upload["if"] == "failure()"
    shutil.rmtree(upload["with"]["path"])
    write(regression)
    with pytest.raises(AssertionError, match=r"Trace: crdkit ui \S*reports/trace.jsonl"):
        job.run([test])
    assert Path(upload["with"]["path"], "trace.jsonl").stat().st_size


@pytest.fixture(scope="module")
def go_example(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return examples.build("go", tmp_path_factory.mktemp("go"))


@examples.needs("go")
@pytest.mark.timeout(300, func_only=True)  # The limit does not cover the build of the example.
def test_envtest_workflow(tmp_path: Path, go_example: Path, installed: Job) -> None:
    shutil.copytree(go_example, ".", dirs_exist_ok=True)
    invalid = Path("crd.yaml").read_text().replace("Namespaced", "Wrong")
    check_workflow("envtest", Job(tmp_path, os.environ), installed, {"crd.yaml": invalid})


@pytest.mark.slow
@needs_bash
def test_pytest_workflow(tmp_path: Path, installed: Job) -> None:
    test = "def test(apiserver): apiserver.get('Namespace', '{}')"
    write({"requirements.txt": "pytest", "test_it.py": test.format("default")})
    check_workflow("pytest", Job(tmp_path, os.environ), installed, {"test_it.py": test.format("not-there")})


@needs_bash
@needs_helm
@needs_kubectl
def test_exec_workflow(tmp_path: Path, installed: Job) -> None:
    """Only the job's Python has the package kubernetes, so the operator would fail with that of the action."""
    shutil.copytree(ROOT / "examples/shirt-operator", ".", dirs_exist_ok=True)
    files = {block.filename: block.source for block in code_blocks(ROOT / "docs/quick-starts/operator.md")}
    write({"requirements.txt": "kubernetes", "e2e.sh": files["e2e.sh"]})
    check_workflow("e2e", Job(tmp_path, os.environ), installed, {"e2e.sh": "kubectl get shirt missing"})


@examples.needs("go")
@pytest.mark.timeout(300, func_only=True)
def test_uvx_runs_a_suite_with_the_tagged_revision(tmp_path: Path, go_example: Path) -> None:
    shutil.copytree(go_example, ".", dirs_exist_ok=True)
    copy = tmp_path / "crdkit.git"
    # Git does not check the owner of a repository that is named explicitly.
    subprocess.run(["git", "--git-dir=.git", "checkout-index", "--all", f"--prefix={copy}/"], cwd=ROOT, check=True)
    commit = "git -c user.name=Me -c user.email=me@example.com commit --quiet --message Change"
    history = f"git init --quiet; git add src ./*.* LICENSE NOTICE; {commit}; git tag TAG; git rm -rq src; {commit}"
    subprocess.run(["bash", "-ec", history], cwd=copy, check=True)
    (line,) = (block.source for block in GUIDE if block.source.startswith("uvx "))
    job = Job(tmp_path, os.environ)
    job.path = [str(Path(sys.executable).parent)]
    step = {
        "run": line.replace("https://git.example.com/tools", tmp_path.as_uri()),
        "env": {"UV_CACHE_DIR": str(tmp_path / "uv")},
    }
    assert re.search(r"ok\s+example.com/website-operator", job.run([step]))
    assert Path("reports/trace.jsonl").stat().st_size


def pins_of(name: str) -> dict[str, str]:
    """Return the versions in a lock file that apply to the action on Linux, by package."""
    pins = {}
    for line in (ROOT / name).read_text().splitlines():
        if not line.startswith("#") and applies(requirement := Requirement(line)):
            (specifier,) = requirement.specifier
            assert specifier.operator == "==", line
            pins[canonicalize_name(requirement.name)] = specifier.version
    return pins


def applies(requirement: Requirement) -> bool:
    python = STEPS[0]["with"]["python-version"]
    runner = {"python_version": python, "python_full_version": f"{python}.0", "sys_platform": "linux", "extra": ""}
    return requirement.marker is None or requirement.marker.evaluate(runner)


def test_lock_file_of_the_action_satisfies_the_project() -> None:
    project = tomllib.loads((ROOT / "pyproject.toml").read_text())
    assert project["dependency-groups"]["build"] == project["build-system"]["requires"]
    pins = pins_of("requirements-action.lock")
    wanted = [*project["project"]["dependencies"], *project["build-system"]["requires"]]
    for requirement in filter(applies, map(Requirement, wanted)):
        version = pins.get(canonicalize_name(requirement.name))
        assert version, f"{requirement} is not pinned: run make lock"
        assert requirement.specifier.contains(version), f"{requirement} excludes {version}: run make lock"


def test_lock_file_of_the_action_has_the_versions_that_are_tested() -> None:
    action = pins_of("requirements-action.lock")
    tested = pins_of("requirements-dev.lock")
    assert {name: version for name, version in action.items() if tested.get(name, version) != version} == {}
