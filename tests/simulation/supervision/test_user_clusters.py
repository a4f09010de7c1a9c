"""A command does not find the user's clusters, and otherwise works as it does without crdkit."""

import json
import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from crdkit.simulation.supervision.specs import SERVICE_ACCOUNT
from crdkit.simulation.supervision.user_clusters import DEAD_END, Cover, changed_environment
from tests.support.decoy import Decoy, Machine, Rights
from tests.support.programs import require_user_namespaces
from tests.support.requirements import Requirement

slow = pytest.mark.slow


@pytest.fixture
def home(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Give this process a new home directory, in which `Cover` mounts nothing."""
    (home := tmp_path / "home").mkdir()
    for name in [name for name in os.environ if "KUBE" in name or name.lower().endswith("_proxy")]:
        monkeypatch.delenv(name)
    monkeypatch.setenv("HOME", str(home))
    monkeypatch.setattr("crdkit.simulation.supervision.user_clusters._homes", lambda: [home])
    monkeypatch.setattr(Cover, "_mount", lambda _: False)
    return home


def test_a_user_without_a_cluster_notices_nothing(home: Path) -> None:
    before = dict(os.environ)
    with Cover():
        assert dict(os.environ) == before
    assert list(home.iterdir()) == []


def test_a_linked_directory_without_a_kubeconfig_is_no_cluster(home: Path) -> None:
    for name in (".kube", "plugins"):
        (home / name).mkdir()
    (home / ".kube/plugins").symlink_to(home / "plugins")
    with Cover():
        assert "KUBECONFIG" not in os.environ


def test_every_kubeconfig_leads_to_the_dead_end_and_then_to_the_test_server(home: Path, decoy: Decoy) -> None:
    decoy.write_kubeconfig(home / ".kube/config")
    (home / "test").write_text("the test server")
    before = dict(os.environ)
    with Cover() as cover:
        paths = [Path(os.environ["KUBECONFIG"]), Path.home() / ".kube/config"]
        with cover.leading_to(str(home / "test")):
            assert [path.read_text() for path in paths] == ["the test server"] * 2
        assert [json.loads(path.read_text())["clusters"][0]["cluster"]["server"] for path in paths] == [DEAD_END] * 2
    assert dict(os.environ) == before


def test_the_variables_of_a_child(home: Path, decoy: Decoy, monkeypatch: pytest.MonkeyPatch) -> None:
    own = str(decoy.write_kubeconfig(home / ".kube/config"))
    monkeypatch.setenv("HELM_KUBEAPISERVER", decoy.url)
    copied = dict(os.environ)
    with Cover() as cover, cover.leading_to("test"):
        assert cover.for_child(copied) == dict(os.environ)
        assert cover.for_child({})["KUBECONFIG"] == cover.for_child({"KUBECONFIG": own})["KUBECONFIG"] == "test"
        chosen = {"KUBECONFIG": "other", "HELM_KUBEAPISERVER": "https://other"}
        assert cover.for_child(chosen).items() >= chosen.items()
        assert cover.for_child({"HOME": "/other"}) == {"HOME": "/other"}


def test_a_child_with_earlier_variables_gets_the_chosen_user(home: Path, decoy: Decoy) -> None:
    decoy.write_kubeconfig(home / ".kube/config")
    with Cover() as cover:
        from_import = dict(os.environ)
        with cover.leading_to("administrator"), changed_environment({"KUBECONFIG": "account"}):
            assert cover.for_child(from_import)["KUBECONFIG"] == "account"


@pytest.mark.parametrize(
    ("given", "expected"),
    [
        ({}, ["localhost,127.0.0.1,::1"] * 2),
        ({"NO_PROXY": ".corp,localhost"}, [".corp,localhost,127.0.0.1,::1"] * 2),
        ({"no_proxy": "*"}, ["*", None]),
    ],
)
@pytest.mark.usefixtures("home")
def test_loopback_is_never_proxied(given: dict[str, str], expected: list[str], monkeypatch: pytest.MonkeyPatch) -> None:
    for name, value in {"HTTPS_PROXY": "http://proxy.invalid", **given}.items():
        monkeypatch.setenv(name, value)
    with Cover():
        assert [os.environ.get(name) for name in ("no_proxy", "NO_PROXY")] == expected


@slow
@pytest.mark.parametrize("rights", Rights)
@pytest.mark.parametrize("wrapper", ["crdkit run --", "crdkit envtest --allow-unused --"])
def test_the_home_directory_works_as_before(wrapper: str, rights: Rights, decoy: Decoy, tmp_path: Path) -> None:
    machine = Machine(tmp_path, decoy, rights)
    own = (machine.home / ".kube/config").read_text()
    (machine.home / ".netrc").write_text("login\n")
    (machine.home / ".profile").write_text("old\n")
    script = """
        grep -q login ~/.netrc
        sed -i s/old/new/ ~/.profile
        git config --global user.name Ann
        mkdir -p ~/.m2/repository && echo jar > ~/.m2/repository/a && chmod 555 ~/.m2/repository
        echo ~/.m2/repository/a > recorded
        echo damaged > ~/.kube/config
        echo "$(id -u) ${GOPATH:-$HOME/go}" > facts
    """
    (machine.project / "test.sh").write_text(script)

    process = machine.run(f"{wrapper} sh -e test.sh")

    assert process.returncode == 0, process.stdout
    assert (machine.home / ".kube/config").read_text() == own
    assert (machine.home / ".profile").read_text() == "new\n"
    assert "Ann" in (machine.home / ".gitconfig").read_text()
    assert (machine.home / ".m2/repository/a").read_text() == "jar\n"
    assert Path((machine.project / "recorded").read_text().strip()).read_text() == "jar\n"
    uid, go_path = (machine.project / "facts").read_text().split()
    assert uid == ("0" if rights is Rights.ROOT else "1000")
    assert go_path == f"{machine.home}/go" or not shutil.which("go")


@slow
@pytest.mark.parametrize("rights", Rights)
@pytest.mark.parametrize("wrapper", ["crdkit run --", "crdkit envtest --allow-unused --"])
def test_a_suite_can_ask_for_the_real_cluster(wrapper: str, rights: Rights, decoy: Decoy, tmp_path: Path) -> None:
    process = Machine(tmp_path, decoy, rights).run(
        f"{wrapper} sh -c 'cat ~/.kube/config'", CRDKIT_ALLOW_REAL_CLUSTER="1"
    )
    assert decoy.url in process.stdout


@slow
@pytest.mark.parametrize("rights", Rights)
def test_an_argument_that_names_the_real_kubeconfig_is_replaced(rights: Rights, decoy: Decoy, tmp_path: Path) -> None:
    machine = Machine(tmp_path, decoy, rights)
    script = 'cd ~/.kube; crdkit run -- sh -c \'cat "$1" "${2#*=}"\' - config "--kubeconfig=$HOME/.kube/config"'
    output = machine.run(["sh", "-c", script]).stdout
    assert (output.count('"current-context":"crdkit"'), decoy.url in output) == (2, False), output


@slow
@pytest.mark.parametrize("rights", Rights)
def test_run_provides_the_file_to_a_user_without_a_kubeconfig(rights: Rights, decoy: Decoy, tmp_path: Path) -> None:
    machine = Machine(tmp_path, decoy, rights)
    shutil.rmtree(machine.home / ".kube")
    process = machine.run("""crdkit run -- sh -c 'cmp "$KUBECONFIG" ~/.kube/config'""")
    assert (process.returncode, list((machine.home / ".kube").iterdir())) == (0, []), process.stdout


@slow
@pytest.mark.parametrize("rights", Rights)
def test_an_inner_envtest_keeps_the_server_of_an_outer_run(rights: Rights, decoy: Decoy, tmp_path: Path) -> None:
    script = f"""cmp "$KUBECONFIG" ~/.kube/config && ! grep -q -e {DEAD_END} -e {decoy.url} "$KUBECONFIG" """
    command = ["crdkit", "run", "--", "crdkit", "envtest", "--allow-unused", "--", "sh", "-c", script]
    process = Machine(tmp_path, decoy, rights).run(command)
    assert process.returncode == 0, process.stdout


@slow
@pytest.mark.parametrize("rights", [Rights.ROOT, Rights.USER])
def test_in_cluster_replaces_the_files_of_a_real_pod(rights: Rights, decoy: Decoy, tmp_path: Path) -> None:
    machine = Machine(tmp_path, decoy, rights)
    machine.add_pod()
    script = (
        f'grep -q "$(cat {SERVICE_ACCOUNT}/token)" ~/.kube/config && grep -q ":$KUBERNETES_SERVICE_PORT" $KUBECONFIG'
    )
    script += f" && ! grep -q {decoy.url} ~/.kube/config"
    process = machine.run(["crdkit", "run", "--in-cluster", "--", "sh", "-c", script])
    assert process.returncode == 0, process.stdout


@slow
def test_a_user_without_a_home_directory_gets_one(tmp_path: Path) -> None:
    require_user_namespaces()
    command = ["unshare", "--map-user=54321", "--map-group=54321", sys.executable, "-m", "crdkit", "run", "--"]
    command += ["sh", "-c", 'cmp "$KUBECONFIG" ~/.kube/config']
    subprocess.run(command, cwd=tmp_path, env={"PATH": os.environ["PATH"]}, check=True)


def covered(home: Path, privileges: str, script: str) -> subprocess.CompletedProcess[str]:
    """Run a script under a `Cover`, in a process that has given up some of root's rights after its imports."""
    if os.geteuid() != 0:
        Requirement.ROOT.skip()
    require_user_namespaces()
    program = f"""
import ctypes, encodings.ascii, os, pwd, subprocess, sys
from crdkit.simulation.supervision.linux import private_mounts, users
from crdkit.system import namespaces
from crdkit.simulation.supervision.specs import DEFAULT_CAPABILITIES, CAPABILITIES
from crdkit.simulation.supervision.user_clusters import Cover
{privileges}
with Cover():
    assert os.environ["HOME"] == {str(home)!r}, "nothing was mounted"
    sys.exit(subprocess.call(["sh", "-ec", {script!r}]))
"""
    environment = {"PATH": os.defpath, "HOME": str(home)}
    return subprocess.run([sys.executable, "-c", program], env=environment, capture_output=True, text=True, check=False)


@slow
def test_the_root_of_a_container_can_still_use_the_files_of_other_users(decoy: Decoy, tmp_path: Path) -> None:
    decoy.write_kubeconfig(tmp_path / ".kube/config")
    (tmp_path / "workspace").mkdir(0o700)
    privileges = f"os.chown('{tmp_path}/workspace', 1001, 1001)\n"
    privileges += "namespaces.set_capabilities([CAPABILITIES.index(name) for name in DEFAULT_CAPABILITIES])"
    process = covered(tmp_path, privileges, "touch ~/workspace/a; stat -c %u ~/workspace; grep -c hides ~/.kube/config")
    assert process.stdout.split() == ["1001", "1"], process.stderr


@slow
@pytest.mark.skipif(not shutil.which("ssh"), reason="needs ssh")
def test_ssh_accepts_the_configuration_files_of_root(decoy: Decoy, tmp_path: Path) -> None:
    # The ordinary user cannot enter pytest's temporary directory.
    privileges = f"""
namespaces.unshare(namespaces.Namespace.MOUNT)
namespaces.mount("tmpfs", "/etc/ssh", "mode=755")
os.system("cp -r {tmp_path}/. /etc/ssh && chmod -R u=rwX,go=rX /etc/ssh")
os.setgid(1)
os.setuid(1)
ctypes.CDLL(None).prctl(4, 1, 0, 0, 0)  # PR_SET_DUMPABLE, as after an execution
"""
    decoy.write_kubeconfig(tmp_path / "home/.kube/config")
    (tmp_path / "ssh_config").write_text("Include *.conf\n")
    (tmp_path / "a.conf").write_text("Include /etc/ssh/policy\n")
    (tmp_path / "policy").write_text("Port 2222\n")
    process = covered(Path("/etc/ssh/home"), privileges, "ssh -G example.invalid")
    assert "port 2222\n" in process.stdout, process.stderr
