"""No client reaches the user's own cluster, under any entry point. A decoy in its place counts the requests."""

import os
import shlex
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from tests.support import examples
from tests.support.decoy import Decoy, Machine, Rights
from tests.support.programs import needs_helm, needs_kubectl

# The time limit does not cover the fixtures, which build the clients.
pytestmark = [pytest.mark.slow, pytest.mark.timeout(600, func_only=True)]

PROBES = Path(__file__).with_name("probes")
CONFIG_MAP = "{apiVersion: v1, kind: ConfigMap, metadata: {name: a}}"
PLAIN_PROBE = """
import base64, json, os, ssl, urllib.request
def ask(path):
    with open(os.path.expanduser(path)) as file:
        cluster = json.load(file)["clusters"][0]["cluster"]
    tls = ssl.create_default_context(cadata=base64.b64decode(cluster.get("certificate-authority-data", "")).decode() or None)
    server = os.getenv("KUBERNETES_MASTER") or cluster["server"]
    return urllib.request.urlopen(f"{server}/healthz", context=tls).read().decode()
print(ask(os.environ["KUBECONFIG"]), ask("~/.kube/config"))
"""
ENTRY_POINTS = {
    "run": "crdkit run -- sh probes.sh",
    "envtest": "crdkit envtest --allow-unused -- sh probes.sh",
    # The operator exits after its requests, which ends the exploration.
    "explore": "crdkit explore --jobs 1 scenario.yaml -- sh probes.sh",
    "pytest": "pytest -q -p no:cacheprovider",
}


def build_go(directory: Path) -> list[str]:
    project = examples.build("go", directory)
    (project / "probe").mkdir()
    shutil.copy(PROBES / "main.go", project / "probe")
    subprocess.run(["go", "build", "-o", directory / "probe", "./probe"], cwd=project, check=True)
    return [f"{directory}/probe {way}" for way in ("default", "by-name", "pod-first")]


def build_java(directory: Path) -> list[str]:
    class_path = f"{directory}:{examples.build('mvn', directory)}/target/dependency/*"
    subprocess.run(["javac", "-d", directory, "-cp", class_path, PROBES / "Probe.java"], check=True)
    return [f"java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -cp {shlex.quote(class_path)} Probe"]


def build_rust(directory: Path) -> list[str]:
    project = examples.build("cargo", directory)
    (project / "examples").mkdir()
    shutil.copy(PROBES / "probe.rs", project / "examples")
    variables = examples.cache_variables("cargo")
    command = ["cargo", "build", "--quiet", "--locked", "--example", "probe"]
    subprocess.run(command, cwd=project, env=os.environ | variables, check=True)
    return [shutil.copy(f"{variables['CARGO_TARGET_DIR']}/debug/examples/probe", directory)]


CLIENTS = {
    "kubectl": lambda _: ["kubectl get namespaces", "helm list"],
    "python": lambda _: [f"{sys.executable} {PROBES}/python_clients.py"],
    "client-go": build_go,
    "fabric8": build_java,
    "kube-rs": build_rust,
}
MARKS = {
    "kubectl": [needs_kubectl, needs_helm],
    "client-go": examples.needs("go"),
    "fabric8": examples.needs("mvn"),
    "kube-rs": examples.needs("cargo"),
}


@pytest.fixture(
    scope="module",
    params=[pytest.param(name, marks=MARKS.get(name, ())) for name in CLIENTS],
)
def probes(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> list[str]:
    """Return commands that list something in the cluster which a client finds by itself."""
    return CLIENTS[request.param](tmp_path_factory.mktemp(request.param))


def write_project(machine: Machine, probes: list[str], environments: dict[str, str]) -> None:
    """Write the script that runs each probe in each environment, and records the statuses in the file results."""
    lines = [
        f'{prefix} {probe}; echo "{name} $?" >> results' for name, prefix in environments.items() for probe in probes
    ]
    (machine.project / "probes.sh").write_text("\n".join(["exec >> log 2>&1", *lines]))
    (machine.project / "scenario.yaml").write_text(f"steps:\n- apply: {CONFIG_MAP}\n")
    (machine.project / "test_it.py").write_text("import os\ndef test_it(apiserver): os.system('sh probes.sh')\n")


def results_of(machine: Machine) -> set[str]:
    return set((machine.project / "results").read_text().splitlines())


@pytest.mark.parametrize("rights", [Rights.USER, Rights.NO_MOUNTS])
@pytest.mark.parametrize("entry_point", ENTRY_POINTS)
def test_the_decoy_gets_no_request(probes: list[str], entry_point: str, rights: Rights, decoy: Decoy, tmp_path: Path):
    machine = Machine(tmp_path, decoy, rights)
    machine.add_variables()
    environments = {"inherited": "", "small": 'env -i PATH="$PATH" HOME="$HOME"'}
    if rights is Rights.USER:  # Only a mount hides the home directory of passwd, and a file at a known path.
        environments["empty"] = 'env -i PATH="$PATH"'
        environments["copied"] = f"env KUBECONFIG={machine.variables['KUBECONFIG']}"
    # Without a mount, only PYTHONPATH keeps lightkube and kopf from a pod's files. A test below checks that.
    if rights is Rights.USER or "python_clients" not in probes[0]:
        machine.add_pod()
    write_project(machine, probes, environments)

    process = machine.run(ENTRY_POINTS[entry_point])

    log = process.stdout + (machine.project / "log").read_text()
    assert decoy.visits == [], log
    assert "LEAK" not in log
    results = {result for result in results_of(machine) if not result.startswith("empty")}
    if entry_point == "envtest":
        assert not any(result.endswith(" 0") for result in results), log
    else:
        assert results == {f"{name} 0" for name in environments if name != "empty"}, log


@pytest.mark.safety
@pytest.mark.parametrize("rights", [None, Rights.NO_MOUNTS])
def test_each_default_kubeconfig_leads_away_from_the_decoy(rights: Rights | None, decoy: Decoy, tmp_path: Path):
    machine = Machine(tmp_path, decoy, rights)
    machine.add_variables()
    (machine.project / "probe.py").write_text(PLAIN_PROBE)
    process = machine.run(["crdkit", "run", "--", sys.executable, "-S", "probe.py"])
    assert (process.stdout, decoy.visits) == ("ok ok\n", [])


@pytest.mark.parametrize("way", ["home", "variables", "pod"])
def test_without_crdkit_the_clients_find_the_decoy(probes: list[str], way: str, decoy: Decoy, tmp_path: Path):
    machine = Machine(tmp_path, decoy, Rights.USER)
    if way != "home":
        (machine.home / ".kube/config").unlink()
        machine.add_pod() if way == "pod" else machine.add_variables()
    write_project(machine, probes, {"inherited": ""})
    machine.run("sh probes.sh")
    assert decoy.visits, (machine.project / "log").read_text()


def test_python_clients_ignore_a_pod_whose_files_cannot_be_hidden(decoy: Decoy, tmp_path: Path):
    machine = Machine(tmp_path, decoy, Rights.NO_MOUNTS)
    machine.add_pod()
    process = machine.run(["crdkit", "run", "--", sys.executable, "-Wignore", str(PROBES / "python_clients.py")])
    assert (process.returncode, process.stdout, decoy.visits) == (0, "", [])


def test_the_variables_for_an_ide_hide_the_decoy(probes: list[str], decoy: Decoy, tmp_path: Path):
    machine = Machine(tmp_path, decoy, Rights.NO_MOUNTS)
    machine.add_variables()
    write_project(machine, probes, {"inherited": "", "small": 'env -i PATH="$PATH" HOME="$HOME"'})
    process = machine.run(["sh", "-ec", 'set -a; . "$(crdkit envtest --path)/env"; sh probes.sh'])
    assert process.returncode == 0, process.stdout
    assert decoy.visits == []
    assert not any(result.endswith(" 0") for result in results_of(machine))


@examples.needs("cargo")
def test_the_rust_example_stops_if_cargo_misses_its_runner(decoy: Decoy, tmp_path: Path):
    project = examples.build("cargo", tmp_path)
    kubeconfig = decoy.write_kubeconfig(tmp_path / "config")
    kubeconfig.write_text(kubeconfig.read_text().replace('"real"', '"crdkit"'))  # as from crdkit serve
    environment = os.environ | examples.cache_variables("cargo") | {"KUBECONFIG": str(kubeconfig)}
    environment.pop("CRDKIT_KUBECONFIG", None)
    command = ["cargo", "test", "--locked", "--manifest-path", project / "Cargo.toml", "creates"]
    process = subprocess.run(command, cwd=tmp_path, env=environment, capture_output=True, text=True, check=False)
    assert "cargo test should run in the directory that has .cargo/config.toml" in process.stdout
    assert decoy.visits == []
