"""A command does not find the user's clusters, and otherwise works as it does without crdkit."""

import json
import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from crdkit.isolation import cover as covering
from crdkit.isolation.cover import DEAD_END, Cover, changed_environment
from crdkit.isolation.plan import SERVICE_ACCOUNT
from crdkit.isolation.survey import survey
from tests.support.decoy import Decoy, Machine, Rights
from tests.support.programs import require_user_namespaces
from tests.support.requirements import Requirement

slow = pytest.mark.slow
HOMES = ".local/state/crdkit/separate-homes"
WRAPPERS = ["crdkit run --", "crdkit envtest --allow-unused --"]


def cover():
    return covering.cover(survey())


@pytest.fixture
def home(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Give this process a new home directory, in which `Cover` mounts nothing."""
    (home := tmp_path / "home").mkdir()
    for name in list(os.environ):
        if "KUBE" in name or name.startswith("XDG_") or name.lower().endswith("_proxy"):
            monkeypatch.delenv(name)
    monkeypatch.setenv("HOME", str(home))
    monkeypatch.setattr("crdkit.isolation.survey._homes", lambda: [home])
    monkeypatch.setattr(Cover, "_mount", lambda *_: False)
    return home


def test_a_user_without_a_cluster_notices_nothing(home: Path) -> None:
    before = dict(os.environ)
    with cover():
        assert dict(os.environ) == before
    assert list(home.iterdir()) == []


def test_a_linked_directory_without_a_kubeconfig_is_no_cluster(home: Path) -> None:
    for name in (".kube", "plugins"):
        (home / name).mkdir()
    (home / ".kube/plugins").symlink_to(home / "plugins")
    with cover():
        assert "KUBECONFIG" not in os.environ


def test_every_kubeconfig_leads_to_the_dead_end_and_then_to_the_test_server(home: Path, decoy: Decoy) -> None:
    decoy.write_kubeconfig(home / ".kube/config")
    (home / "test").write_text("the test server")
    before = dict(os.environ)
    with cover() as covered:
        paths = [Path(os.environ["KUBECONFIG"]), home / HOMES / "0/.kube/config"]
        assert (Path.home(), covered.for_child(os.environ)["HOME"]) == (home, str(home / HOMES / "0"))
        with covered.point_at(str(home / "test")):
            assert [path.read_text() for path in paths] == ["the test server"] * 2
        assert [json.loads(path.read_text())["clusters"][0]["cluster"]["server"] for path in paths] == [DEAD_END] * 2
    assert dict(os.environ) == before


def test_only_kubeconfigs_are_found_below_the_kube_directory(home: Path, decoy: Decoy) -> None:
    found = [decoy.write_kubeconfig(home / ".kube" / name) for name in ("a/prod", "cached-prod")]
    decoy.write_kubeconfig(home / ".kube/cache/discovery")
    (home / ".kube/eks.yaml").write_text("apiVersion: v1\nclusters:\n- name: a\n")
    (home / ".kube/notes.txt").write_text("Our clusters: a and b")
    (home / ".kube/plugin").write_bytes(b'\0"clusters":')
    assert set(survey().kubeconfigs) == {*found, home / ".kube/eks.yaml"}


def test_runs_at_the_same_time_have_their_own_servers_and_a_later_one_the_first_home(home: Path, decoy: Decoy) -> None:
    decoy.write_kubeconfig(home / ".kube/config")
    machine = survey()
    with covering.cover(machine) as first, covering.cover(machine) as second:
        assert [each.home_variables["HOME"] for each in (first, second)] == [f"{home}/{HOMES}/{n}" for n in "01"]
    with cover() as later:
        assert later.home_variables == first.home_variables


def test_a_kubeconfig_that_a_command_has_written_is_kept(home: Path, decoy: Decoy, capsys) -> None:
    decoy.write_kubeconfig(home / ".kube/config")
    with cover():
        (home / HOMES / "0/.kube/config").write_text("only copy")
    for _ in range(2):
        with cover():
            (kept,) = (home / HOMES / "0/.kube").glob("config.*")
    assert kept.read_text() == "only copy"
    assert capsys.readouterr().err == f"crdkit: what a command wrote to ~/.kube/config is now in {kept}\n"


@pytest.mark.slow
def test_git_has_the_users_settings_and_cannot_change_them(home: Path, decoy: Decoy) -> None:
    decoy.write_kubeconfig(home / ".kube/config")
    settings = '[include]\npath = name\n[includeIf "gitdir:~/office/"]\n\tpath = "~/address"\n[core]\neditor = vi\n'
    files = {".gitconfig": settings, "name": "[user]\nname = Ann", "address": "[user]\nemail = ann@office"}
    for name, content in files.items():
        (home / name).write_text(content)
    script = """
        git init -q office && cd office && git config user.name && git config user.email && git config --global core.editor
        git config --global core.editor ed
        HOME=$PWD git config --global user.name Test
    """
    outputs = []
    for _ in range(2):
        with cover() as covered:
            environment = covered.for_child(os.environ)
            outputs.append(subprocess.check_output(["sh", "-ec", script], cwd=home, env=environment, text=True))
    assert outputs == ["Ann\nann@office\nvi\n", "Ann\nann@office\ned\n"]
    assert (home / ".gitconfig").read_text() == settings


def test_a_script_gets_the_test_kubeconfig_only_after_an_option(home: Path, decoy: Decoy) -> None:
    own = decoy.write_kubeconfig(home / ".kube/config")
    script = "cp {0} saved; KUBECONFIG={1} a --kubeconfig '{1}' --kubeconfig={0}.old"
    with cover() as covered:
        assert covered.for_argument(script.format(own, own)) == script.format(own, home / HOMES / "0/.kube/config")


@pytest.mark.parametrize(("link", "target"), [("0", ""), ("0/.kube", ".kube")])
def test_a_link_to_the_real_files_is_never_followed(link: str, target: str, home: Path, decoy: Decoy) -> None:
    own = decoy.write_kubeconfig(home / ".kube/config").read_text()
    (home / HOMES / link).parent.mkdir(parents=True)
    (home / HOMES / link).symlink_to(home / target)
    with pytest.raises(OSError, match="it is a link or a file, so remove it"), cover():
        pass
    assert [path.read_text() for path in (home / ".kube").iterdir()] == [own]


def test_the_variables_of_a_child(home: Path, decoy: Decoy, monkeypatch: pytest.MonkeyPatch) -> None:
    own = str(decoy.write_kubeconfig(home / ".kube/config"))
    monkeypatch.setenv("HELM_KUBEAPISERVER", decoy.url)
    copied = dict(os.environ)
    with cover() as covered, covered.point_at("test"):
        assert covered.for_child(copied) == os.environ | covered.home_variables
        assert covered.for_child({})["KUBECONFIG"] == covered.for_child({"KUBECONFIG": own})["KUBECONFIG"] == "test"
        chosen = {"KUBECONFIG": "other", "HELM_KUBEAPISERVER": "https://other"}
        assert covered.for_child(chosen).items() >= chosen.items()
        assert covered.for_child({"HOME": "/other"}) == {"HOME": "/other"}


def test_a_child_with_earlier_variables_gets_the_chosen_user(home: Path, decoy: Decoy) -> None:
    decoy.write_kubeconfig(home / ".kube/config")
    with cover() as covered:
        from_import = dict(os.environ)
        with covered.point_at("administrator"), changed_environment({"KUBECONFIG": "account"}):
            assert covered.for_child(from_import)["KUBECONFIG"] == "account"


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
    with cover():
        assert [os.environ.get(name) for name in ("no_proxy", "NO_PROXY")] == expected


@slow
@pytest.mark.parametrize("rights", Rights)
@pytest.mark.parametrize("wrapper", WRAPPERS)
def test_tools_keep_their_files_and_other_writes_last(
    wrapper: str, rights: Rights, decoy: Decoy, tmp_path: Path
) -> None:
    machine = Machine(tmp_path, decoy, rights)
    (machine.home / ".gitconfig").write_text("[user]\nname = Ann\n")
    script = """
        echo run >> ~/.kube/runs
        echo "$(id -u) $(git config user.name) ${GOPATH:-$HOME/go} $HOME" $(cat ~/.kube/runs) > facts
        exit 3
    """
    (machine.project / "test.sh").write_text(script)

    outputs = [machine.run(f"{wrapper} sh -e test.sh").stdout for _ in range(2)]

    home = machine.home / HOMES / "0" if rights is Rights.NO_MOUNTS else machine.home
    uid = "0" if rights is Rights.ROOT else "1000"
    facts = [uid, "Ann", f"{machine.home}/go", str(home), "run", "run"]
    assert (machine.project / "facts").read_text().split() == facts
    assert [output.count(f"programs ran with HOME={home}. ") for output in outputs] == [rights is Rights.NO_MOUNTS] * 2
    assert not any(path.is_symlink() for path in home.rglob("*") if ".cache" not in path.parts)


@slow
@pytest.mark.parametrize("rights", Rights)
@pytest.mark.parametrize("write", ["cp new ~/.kube/config", "mv new ~/.kube/config"])
@pytest.mark.parametrize("shell", ["crdkit run -- {}", "crdkit run -- sh -c '{}'"], ids=["outer", "inner"])
def test_a_write_to_the_kubeconfig_lasts_or_fails(shell: str, write: str, rights: Rights, decoy: Decoy, tmp_path: Path):
    machine = Machine(tmp_path, decoy, rights)
    (machine.project / "new").write_text("only copy")
    process = machine.run(["sh", "-c", shell.format(write)])
    kept = [path.read_text() for path in (machine.home / HOMES).glob("0/.kube/config.*")]
    assert (process.returncode, kept) == ((0, ["only copy"]) if rights is Rights.NO_MOUNTS else (1, [])), process.stdout
    assert decoy.url in (machine.home / ".kube/config").read_text()


@slow
def test_a_link_to_the_kubeconfig_cannot_be_replaced_by_a_copy(decoy: Decoy, tmp_path: Path) -> None:
    machine = Machine(tmp_path, decoy, Rights.USER)
    (link := machine.home / ".kube/config").rename(machine.home / "dotfile")
    link.symlink_to("../dotfile")
    process = machine.run("""crdkit run -- sh -c 'cmp $KUBECONFIG ~/.kube/config && ! sed -i s/a/b/ ~/.kube/config'""")
    assert (process.returncode, link.is_symlink()) == (0, True), process.stdout


@slow
@pytest.mark.parametrize("way", ["variable", "link"])
def test_git_sees_a_tracked_kubeconfig_unchanged(way: str, decoy: Decoy, tmp_path: Path) -> None:
    machine = Machine(tmp_path, decoy, Rights.USER)
    tracked = decoy.write_kubeconfig(machine.project / "kubeconfig")
    if way == "link":
        (machine.home / ".kube/config").unlink()
        (machine.home / ".kube/config").symlink_to(tracked)
    else:
        machine.variables["KUBECONFIG"] = str(tracked)
    script = f"""git diff --exit-code && ! grep {decoy.url} ~/.kube/config "$KUBECONFIG" """
    process = machine.run(["sh", "-c", 'git init -q && git add . && crdkit run -- sh -c "$0"', script])
    assert process.returncode == 0, process.stdout


@slow
@pytest.mark.parametrize("rights", Rights)
@pytest.mark.parametrize("wrapper", WRAPPERS)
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
def test_with_nothing_to_hide_only_variables_change(rights: Rights, decoy: Decoy, tmp_path: Path) -> None:
    machine = Machine(tmp_path, decoy, rights)
    shutil.rmtree(machine.home / ".kube")
    facts = "echo $HOME; readlink /proc/self/ns/mnt /proc/self/ns/user"
    script = f"""sh -c '{facts}' > outer; crdkit run -- sh -c '{facts}' > inner; cmp outer inner"""
    process = machine.run(["sh", "-c", script])
    assert (process.returncode, list(machine.home.iterdir())) == (0, []), process.stdout


@slow
def test_the_advice_for_a_program_that_opens_the_missing_file_works(decoy: Decoy, tmp_path: Path) -> None:
    machine = Machine(tmp_path, decoy, Rights.USER)
    shutil.rmtree(machine.home / ".kube")
    command = """crdkit run -- sh -c 'cmp "$KUBECONFIG" ~/.kube/config'"""
    advice = machine.run(command).stdout.rpartition("create that file: ")[2]
    process = machine.run(["sh", "-ec", f"{advice}{command}"])
    assert process.returncode == 0, process.stdout


@slow
@pytest.mark.parametrize("rights", Rights)
def test_an_inner_run_leads_to_its_own_server(rights: Rights, decoy: Decoy, tmp_path: Path) -> None:
    command = """crdkit run -- crdkit run -- sh -c 'cmp "$KUBECONFIG" ~/.kube/config'"""
    process = Machine(tmp_path, decoy, rights).run(command)
    assert process.returncode == 0, process.stdout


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
def test_a_read_only_home_directory_is_no_obstacle(decoy: Decoy, tmp_path: Path) -> None:
    machine = Machine(tmp_path, decoy, Rights.NO_MOUNTS)
    machine.home.chmod(0o555)
    command = """crdkit run -- sh -ec 'cmp "$KUBECONFIG" ~/.kube/config; echo $HOME'"""
    assert machine.run(command, TMPDIR=str(tmp_path)).stdout == f"{tmp_path}/crdkit-separate-homes-1000/0\n"


@slow
def test_a_failed_exploration_names_the_separate_home_once(decoy: Decoy, tmp_path: Path) -> None:
    machine = Machine(tmp_path, decoy, Rights.NO_MOUNTS)
    (machine.project / "scenario.yaml").write_text(
        "steps:\n- apply: {apiVersion: v1, kind: Secret, metadata: {name: a}}"
    )
    output = machine.run("crdkit explore --jobs 1 scenario.yaml -- false").stdout
    assert output.count("programs ran with HOME=") == 1, output
    shutil.rmtree(machine.home / ".kube")
    assert "touch ~/.kube/config" in machine.run("crdkit explore --jobs 1 scenario.yaml -- false").stdout


def covered(home: Path, privileges: str, script: str) -> subprocess.CompletedProcess[str]:
    """Run a script under a `Cover`, in a process that has given up some of root's rights after its imports."""
    if os.geteuid() != 0:
        Requirement.ROOT.skip()
    require_user_namespaces()
    program = f"""
import ctypes, encodings.ascii, os, pwd, subprocess, sys
from crdkit.isolation import homes, mounts, tools
from crdkit.isolation.cover import cover
from crdkit.isolation.survey import survey
from crdkit.simulation.supervision.specs import DEFAULT_CAPABILITIES, CAPABILITIES
from crdkit.system import namespaces
{privileges}
with cover(survey()) as covered:
    sys.exit(subprocess.call(["sh", "-ec", {script!r}], env=covered.for_child(os.environ)))
"""
    environment = {"PATH": os.defpath, "HOME": str(home)}
    return subprocess.run([sys.executable, "-c", program], env=environment, capture_output=True, text=True, check=False)


@slow
def test_the_root_of_a_container_keeps_its_capabilities(decoy: Decoy, tmp_path: Path) -> None:
    decoy.write_kubeconfig(tmp_path / ".kube/config")
    privileges = "namespaces.set_capabilities([CAPABILITIES.index(name) for name in DEFAULT_CAPABILITIES])"
    process = covered(tmp_path, privileges, "readlink /proc/self/ns/user; grep -c hides ~/.kube/config")
    assert process.stdout.split() == [str(Path("/proc/self/ns/user").readlink()), "1"], process.stderr


@slow
@pytest.mark.skipif(not shutil.which("ssh"), reason="needs ssh")
def test_ssh_accepts_the_configuration_files_of_root(decoy: Decoy, tmp_path: Path) -> None:
    # The ordinary user cannot enter pytest's temporary directory.
    privileges = f"""
namespaces.unshare(namespaces.Namespace.MOUNT)
namespaces.mount("tmpfs", "/etc/ssh", "mode=755")
os.system("cp -r {tmp_path}/. /etc/ssh && chmod -R u=rwX,go=rX /etc/ssh && chown 1 /etc/ssh/home")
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
