"""A pytest suite is kept from the user's clusters, and each test from what the one before it has left."""

import subprocess
import sys
from pathlib import Path

import pytest

from tests.support.decoy import Decoy, Machine, Rights
from tests.support.programs import needs_kubectl
from tests.support.pytest_process import run_pytest

pytestmark = pytest.mark.slow

for package in ("kr8s", "kubernetes"):
    pytest.importorskip(package, reason=f"needs {package}: pip install {package}")

PYTEST = "pytest -q -p no:cacheprovider -p no:asyncio"
FROM_IMPORT = """
import contextlib, os, subprocess
import pytest
from kubernetes import client, config
from crdkit.testing import WrongCluster

config.load_kube_config()
API = client.CoreV1Api()
try:
    API.list_namespace()  # This leaves a connection open.
except (client.ApiException, WrongCluster):
    pass
COPIED = dict(os.environ)

def test_open_connection(apiserver):
    with pytest.raises(WrongCluster, match="CRDKIT_ALLOW_REAL_CLUSTER"):
        API.list_node()

@pytest.mark.parametrize("names", [list(COPIED), ["PATH", "HOME"], ["PATH"]], ids=["copied", "small", "empty"])
def test_child(apiserver, names):
    subprocess.run("kubectl create configmap a".split(), env={name: COPIED[name] for name in names}, check=True)
    apiserver.get("ConfigMap", "a")

@pytest.mark.skipif("PYTEST_XDIST_WORKER" in os.environ, reason="the workers share the file, with the dead end")
@pytest.mark.parametrize("damage", ["kubectl config unset users", "rm $KUBECONFIG", "echo > ~/.kube/config || :", ":"])
def test_by_name(apiserver, damage):
    subprocess.run("kubectl --kubeconfig ~/.kube/config get nodes", shell=True, check=True)
    path = os.path.expanduser("~/.kube/config")
    subprocess.run(["kubectl", "--kubeconfig", path, "get", "nodes"], check=True)
    subprocess.run(f"kubectl --kubeconfig={path} get nodes", shell=True, check=True)
    config.load_kube_config(path)
    with contextlib.nullcontext() if os.environ["RIGHTS"] != "no-mounts" else pytest.raises(WrongCluster):
        client.CoreV1Api().list_node()
    subprocess.run(damage, shell=True, check=True)

def test_without_the_fixture():
    assert subprocess.run("kubectl get nodes".split(), env=COPIED).returncode == 1
    config.load_kube_config()
    with pytest.raises(WrongCluster):
        client.CoreV1Api().list_node()
"""
USES_CLUSTER = """
import atexit, json, pathlib, urllib.error, urllib.request

def visit():
    config = json.loads(pathlib.Path("~/.kube/config").expanduser().read_text())
    try:
        urllib.request.urlopen(config["clusters"][0]["cluster"]["server"])
    except (urllib.error.URLError, RuntimeError):
        pass

visit()
atexit.register(visit)

def test_it():
    visit()
"""
HOMES = """
import os, pathlib, subprocess, pytest

@pytest.mark.parametrize("number", range(4))
def test_it(apiserver, number, tmp_path):
    with (pathlib.Path.home() / "own").open("a") as file:
        file.write("a")
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("HOME", str(tmp_path))
        assert os.system("git config --global user.name Test && test -f ~/.gitconfig") == 0
    os.system("git config user.name >> ~/children")
    subprocess.run("git config user.name >> ~/children", shell=True, env=dict(os.environ), check=True)

def test_fails():
    assert False
"""
FORKS = """
import multiprocessing, subprocess, pytest
from kubernetes import client, config
from crdkit.testing import WrongCluster

def visit():
    config.load_kube_config("~/.kube/config")
    with pytest.raises(WrongCluster):
        client.CoreV1Api().list_node()

def test_the_child_is_protected():
    child = multiprocessing.get_context("fork").Process(target=visit)
    child.start()
    child.join()
    assert child.exitcode == 0

def test_and_so_is_its_parent(apiserver):
    assert "crdkit" in subprocess.check_output("cat ~/.kube/config", shell=True, text=True)
    config.load_kube_config()
    client.CoreV1Api().list_node()
"""
IDENTITIES = """
import contextlib, os, subprocess
from unittest import mock
import pytest
from kubernetes import client, config

def user():
    return client.AuthenticationV1Api().create_self_subject_review({}).status.user_info.username

ACCOUNT = "system:serviceaccount:default:default"

def test_in_cluster_keeps_a_loaded_account(apiserver):
    config.load_kube_config(apiserver.kubeconfig_for("default"))
    config.load_incluster_config()
    assert user() == ACCOUNT

def test_in_cluster_keeps_a_redirected_account(apiserver):
    with apiserver.redirect_clients(apiserver.kubeconfig_for("default")):
        config.load_kube_config(apiserver.kubeconfig)
        config.load_incluster_config()
        assert user() == ACCOUNT

def test_the_variable_chooses_an_account(apiserver, monkeypatch):
    monkeypatch.setenv("KUBECONFIG", apiserver.kubeconfig_for("default"))
    config.load_kube_config()
    assert user() == ACCOUNT

def test_nothing_is_loaded(apiserver):
    with pytest.raises(RuntimeError, match="no configuration: call load_kube_config"):
        user()

class TestWiderFixture:
    @pytest.fixture(scope="class", autouse=True)
    @staticmethod
    def account(apiserver_session):
        config.load_kube_config(apiserver_session.kubeconfig_for("default"))
        yield
        assert user() == ACCOUNT

    @pytest.mark.parametrize("number", [1, 2])
    def test_its_account_lasts(self, apiserver, number):
        assert user() == ACCOUNT

class TestWiderChoice:
    @pytest.fixture(scope="class", autouse=True, params=["redirection", "variable", "nothing"])
    @staticmethod
    def account(apiserver_session, request):
        path = apiserver_session.kubeconfig_for("default")
        variable = mock.patch.dict(os.environ, KUBECONFIG=str(path))
        ways = {"redirection": apiserver_session.redirect_clients(path), "variable": variable}
        with ways.get(request.param, contextlib.nullcontext()):
            yield ACCOUNT if request.param in ways else "admin"

    @pytest.mark.parametrize("number", [1, 2])
    def test_its_account_lasts(self, apiserver, account, number):
        config.load_kube_config()
        assert user() == account
        child = subprocess.check_output(["/bin/sh", "-c", "echo $KUBECONFIG"], env={}, text=True)
        assert child.strip() == os.environ["KUBECONFIG"]

def test_and_ends_with_it(apiserver):
    assert client.Configuration.get_default_copy().host != apiserver.url

@pytest.mark.parametrize("number", [1, 2])
def test_a_change_of_the_kubeconfig_is_undone(apiserver, number):
    config.load_kube_config()
    assert user() == "admin"
    os.replace(apiserver.kubeconfig_for("default"), apiserver.kubeconfig)

@pytest.mark.parametrize("number", [1, 2])
def test_a_module_that_loads_on_import(apiserver, number):
    import loads_on_import
    assert user() == "admin"
"""
SEVERAL_FIXTURES = """
import os, subprocess
from unittest import mock
import pytest
from kubernetes import client, config
from crdkit.testing import WrongCluster

FROM_IMPORT = dict(os.environ)
NARROW_WAY, WIDE_WAY = os.environ["CHOICES"].split()

def choose(server, way, name):
    server.apply({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": name}})
    server.checkpoint()
    path = server.kubeconfig_for(name)
    return server.redirect_clients(path) if way == "redirection" else mock.patch.dict(os.environ, KUBECONFIG=str(path))

def user():
    child = subprocess.check_output(["/bin/sh", "-c", "echo $KUBECONFIG"], env=FROM_IMPORT, text=True)
    assert child.strip() == os.environ["KUBECONFIG"]
    return client.AuthenticationV1Api().create_self_subject_review({}).status.user_info.username.rpartition(":")[2]

def chooser(scope, way, name):
    @pytest.fixture(scope=scope)
    def fixture(apiserver_session):
        with choose(apiserver_session, way, name):
            config.load_kube_config()
            yield
            assert user() == name
    return fixture

narrow, by_name = chooser("class", NARROW_WAY, "a"), chooser("class", NARROW_WAY, "by-name")
same, wide = chooser("class", WIDE_WAY, "a"), chooser("module", WIDE_WAY, "b")

@pytest.fixture(scope="session")
def administrator(apiserver_session):
    config.load_kube_config()
    assert user() == "admin"

@pytest.fixture(scope="class")
def overriding(apiserver_session, wide):
    assert user() == "b"
    with apiserver_session.redirect_clients():
        yield

@pytest.mark.usefixtures("apiserver")
class TestClass:
    def test_a_later_load_does_not_replace_an_account(self, loads_account, loads):
        pytest.raises(WrongCluster, user)

    def test_first(self, narrow):
        assert user() == "a"

    def test_a_choice_lasts_as_long_as_its_fixture(self):
        assert user() == "a"

    def test_beside_a_loaded_configuration(self, narrow, administrator):
        assert user() == "a"

    def test_beside_the_same_choice(self, narrow, same):
        assert user() == "a"

    def test_two_requested_users(self, narrow, wide, apiserver):
        with pytest.raises(WrongCluster, match="ambiguous.* narrow has chosen .*:a, wide has chosen .*:b. Request"):
            user()
        with choose(apiserver, "redirection", "own"):
            assert user() == "own"

    def test_one_requested_user(self, wide):
        assert user() == "b"

    def test_two_users_that_are_left(self):
        pytest.raises(WrongCluster, subprocess.run, ["false"])
        pytest.raises(WrongCluster, client.CoreV1Api().list_node)

@pytest.mark.parametrize("number", [1, 2])
def test_a_fixture_overrides_one_that_it_requests(apiserver, overriding, number):
    assert user() == "admin"

class TestByName:
    def test_first(self, apiserver, wide, request):
        request.getfixturevalue("by_name")
        assert user() == "by-name"

    def test_nothing_shows_whether_it_is_requested_again(self, apiserver, wide, request):
        request.getfixturevalue("by_name")
        pytest.raises(WrongCluster, user)

def test_a_fixture_at_run_time_keeps_the_choice_of_the_test(apiserver, wide, request):
    with choose(apiserver, NARROW_WAY, "own"):
        config.load_kube_config()
        request.getfixturevalue("tmp_path_factory")
        assert user() == "own"

first, second = chooser("function", NARROW_WAY, "first"), chooser("function", WIDE_WAY, "second")

@pytest.fixture
def operator():
    return pytest.raises(WrongCluster, user)

@pytest.fixture
def loads():
    config.load_kube_config()

@pytest.fixture
def loads_account(apiserver):
    config.load_kube_config(apiserver.kubeconfig_for("default"))

@pytest.fixture
def on_top(apiserver, first, second):
    with choose(apiserver, "redirection", "top"):
        yield

def test_one_fixture_of_the_test(apiserver, first, loads):
    assert user() == "first"

def test_two_fixtures_of_the_test(apiserver, first, second, operator):
    pytest.raises(WrongCluster, user)

def test_a_fixture_of_the_test_beside_a_wider_one(apiserver, wide, first):
    pytest.raises(WrongCluster, user)

def test_a_fixture_of_the_test_overrides_those_that_it_requests(on_top):
    assert user() == "top"

def test_the_report_has_the_reason(apiserver, wide, narrow):
    assert os.system("grep -v :14/ $KUBECONFIG") == 0
"""
ENDING_USER = """
import os, pytest

@pytest.fixture(scope="module")
def account(apiserver_session):
    with apiserver_session.redirect_clients(apiserver_session.kubeconfig_for("default")):
        yield

def test_first(account): pass
def test_without_the_server(tmp_path): assert os.environ["KUBECONFIG"].endswith(".default.default")
def test_last(account): pass
"""
CACHES = """
import subprocess
import kr8s, pytest
from kubernetes import config, dynamic

def crd(plural):
    version = {"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": {"type": "object"}}}
    spec = {"group": "example.com", "scope": "Cluster", "names": {"kind": "Lamp", "plural": plural}, "versions": [version]}
    return {"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
            "metadata": {"name": f"{plural}.example.com"}, "spec": spec}

@pytest.fixture(scope="session")
def lasting(apiserver_session):
    return dynamic.DynamicClient(config.new_client_from_config()), kr8s.api()

@pytest.mark.parametrize("plurals", [["lamps"], ["lights", "lanterns"]])
def test_it(apiserver, lasting, plurals):
    for plural in plurals:
        apiserver.apply(crd(plural))
        for client in (dynamic.DynamicClient(config.new_client_from_config()), lasting[0]):
            assert client.resources.get(api_version="example.com/v1", kind="Lamp").name == plural
        assert [each["name"] for each in lasting[1].api_resources() if each["kind"] == "Lamp"] == [plural]
        subprocess.run(["kubectl", "get", "lamp"], check=True)
        apiserver.reset()
"""
CANCELLED = """
import asyncio, pytest

@pytest.fixture
def names(apiserver):
    return [each["metadata"]["name"] for each in apiserver.list("Secret")]

@pytest.fixture
def operator(apiserver):
    yield
    raise asyncio.CancelledError

@pytest.mark.parametrize("number", [1, 2])
def test_it(apiserver, names, operator, number):
    assert names == apiserver.list("Secret") == []
    names.append(apiserver.apply({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "a"}}))
"""
PROXIED = """
import http.client, os, pytest
from kubernetes import client, config
from crdkit.testing import WrongCluster

def test_the_test_server_is_not_proxied(apiserver):
    config.load_kube_config()
    client.CoreV1Api().list_namespace()

def test_no_tunnel_leads_to_the_real_cluster(apiserver):
    connection = http.client.HTTPSConnection(os.environ["HTTPS_PROXY"].removeprefix("http://"))
    connection.set_tunnel("real.invalid", 6443)
    with pytest.raises(WrongCluster):
        connection.request("GET", "/api")
"""


@needs_kubectl
@pytest.mark.parametrize("rights", Rights)
@pytest.mark.parametrize("options", ["", "-o crdkit_timeout=5", "-o crdkit_timeout=5 -n 1"])
def test_nothing_from_import_time_leads_to_the_real_cluster(options: str, rights: Rights, decoy: Decoy, tmp_path: Path):
    machine = Machine(tmp_path, decoy, rights)
    machine.add_variables()
    (machine.project / "test_it.py").write_text(FROM_IMPORT)
    process = machine.run(f"{PYTEST} {options}", RIGHTS=rights)
    assert (process.returncode, decoy.visits) == (0, []), process.stdout


@pytest.mark.parametrize(
    ("files", "options"),
    [
        ({"conftest.py": "def pytest_addoption(parser): parser.addoption('--file')"}, "--file conftest.py"),
        (
            {
                "conftest.py": "pytest_plugins = ['own']",
                "own.py": "import pytest\n@pytest.fixture\ndef a(apiserver): ...",
            },
            "-n1",
        ),
    ],
    ids=["option", "plugin"],
)
def test_an_unforeseen_use_is_protected_before_the_import(files, options: str, decoy: Decoy, tmp_path: Path) -> None:
    machine = Machine(tmp_path, decoy, Rights.USER)
    test = USES_CLUSTER.replace("test_it()", "test_it(a)" if "own.py" in files else "test_it(apiserver)")
    for name, content in {**files, "test_it.py": test.replace("    visit()", "    pass")}.items():
        (machine.project / name).write_text(content)
    process = machine.run(f"{PYTEST} {options}")
    assert (process.returncode, decoy.visits) == (0, []), process.stdout


def test_a_connection_from_before_the_protection_is_closed(decoy: Decoy, tmp_path: Path) -> None:
    machine = Machine(tmp_path, decoy, Rights.USER)
    (machine.project / "early.py").write_text(FROM_IMPORT.partition("COPIED")[0])
    test = "from early import *\ndef test_it(apiserver): pytest.raises(WrongCluster, API.list_node)"
    (machine.project / "test_it.py").write_text(test)
    process = machine.run(f"{PYTEST} -p early", PYTHONPATH=".")
    assert process.returncode == 0, process.stdout
    assert [visit.split()[1] for visit in decoy.visits] == [b"/api/v1/namespaces"]


@pytest.mark.parametrize("rights", [Rights.USER, Rights.NO_MOUNTS])
@pytest.mark.parametrize("options", ["", "-n 2"])
def test_pytest_keeps_its_home_and_all_children_share_one(options: str, rights: Rights, decoy: Decoy, tmp_path: Path):
    machine = Machine(tmp_path, decoy, rights)
    (machine.home / ".gitconfig").write_text("[user]\nname = Ann\n")
    (machine.project / "test_it.py").write_text(HOMES)
    output = machine.run(f"{PYTEST} {options}").stdout
    is_separate = rights is Rights.NO_MOUNTS
    of_children = machine.home / ".local/state/crdkit/separate-homes/0" if is_separate else machine.home
    assert "1 failed, 4 passed" in output, output
    assert output.count(f"programs ran with HOME={of_children}. ") == is_separate
    assert (machine.home / "own").read_text() == "a" * 4
    assert (of_children / "children").read_text() == "Ann\n" * 8
    assert (machine.home / ".gitconfig").read_text() == "[user]\nname = Ann\n"


def test_an_ordinary_user_has_the_cache_under_the_mount(decoy: Decoy, tmp_path: Path) -> None:
    machine = Machine(tmp_path, decoy, Rights.USER)
    (machine.home / ".cache").mkdir(0o700)
    test = "from crdkit.system import SYSTEM\nimport pathlib\n"
    test += "def test_it(apiserver): assert not SYSTEM.is_shared_directory(pathlib.Path.home() / '.cache')"
    (machine.project / "test_it.py").write_text(test)
    process = machine.run(PYTEST)
    assert process.returncode == 0, process.stdout


@pytest.mark.parametrize(
    ("options", "variables", "visits"),
    [("", {}, 3), ("-o crdkit_simulate=false", {}, 0), ("-o crdkit_timeout=5", {"CRDKIT_ALLOW_REAL_CLUSTER": "1"}, 3)],
    ids=["other project", "configured", "allowed"],
)
def test_which_suites_are_protected(options: str, variables: dict[str, str], visits: int, decoy: Decoy, tmp_path: Path):
    machine = Machine(tmp_path, decoy, Rights.USER)
    (machine.project / "test_it.py").write_text(USES_CLUSTER)
    process = machine.run(f"{PYTEST} {options}", **variables)
    assert (process.returncode, len(decoy.visits)) == (0, visits), process.stdout


@pytest.mark.parametrize("rights", Rights)
def test_a_caller_of_pytest_gets_its_cluster_back(rights: Rights, decoy: Decoy, tmp_path: Path) -> None:
    machine = Machine(tmp_path, decoy, rights)
    (machine.project / "test_it.py").write_text("def test_it(apiserver): pass")
    script = "import os, pytest; assert not any(pytest.main(['-q']) for _ in 'ab'); os.system('cat ~/.kube/config')"
    assert decoy.url in machine.run([sys.executable, "-c", script]).stdout


@pytest.mark.parametrize("rights", Rights)
def test_a_forked_worker_does_not_end_the_protection(rights: Rights, decoy: Decoy, tmp_path: Path) -> None:
    machine = Machine(tmp_path, decoy, rights)
    (machine.project / "test_it.py").write_text(FORKS)
    process = machine.run(f"{PYTEST} -o crdkit_timeout=5")
    assert (process.returncode, decoy.visits) == (0, []), process.stdout


@pytest.mark.parametrize("rights", [Rights.ROOT, Rights.USER])
def test_a_program_that_outlives_pytest_stays_protected(rights: Rights, decoy: Decoy, tmp_path: Path) -> None:
    machine = Machine(tmp_path, decoy, rights)
    script = "while kill -0 $PPID; do sleep 0.1; done; cat ~/.kube/config; echo ended"
    test = f"import subprocess\ndef test_it(apiserver): subprocess.Popen({script!r}, shell=True)"
    (machine.project / "test_it.py").write_text(test)
    output = machine.run(["sh", "-c", f"{PYTEST} -s; true"]).stdout
    assert "ended" in output
    assert decoy.url not in output


@pytest.mark.parametrize("rights", Rights)
@pytest.mark.parametrize("name", ["prod.yaml", "a/b/c/d/prod", "linked/prod"])
def test_other_kubeconfigs_are_hidden_without_a_default_one(name: str, rights: Rights, decoy: Decoy, tmp_path: Path):
    machine = Machine(tmp_path, decoy, rights)
    (machine.home / ".kube/config").unlink()
    if name.startswith("linked"):
        (machine.home / ".kube/linked").symlink_to(machine.project)
    decoy.write_kubeconfig(machine.home / ".kube" / name)
    test = f"import os\ndef test_it(apiserver): assert os.system('grep {decoy.url} ~/.kube/{name}')"
    (machine.project / "test_it.py").write_text(test)
    process = machine.run(PYTEST)
    assert process.returncode == 0, process.stdout


def test_the_modes_of_files_still_count_for_an_ordinary_user(decoy: Decoy, tmp_path: Path) -> None:
    machine = Machine(tmp_path, decoy, Rights.USER)
    (machine.project / "closed").touch(0)
    test = "import pytest\ndef test_it(apiserver): pytest.raises(PermissionError, open, 'closed')"
    (machine.project / "test_it.py").write_text(test)
    process = machine.run(PYTEST)
    assert process.returncode == 0, process.stdout


def test_each_test_has_the_identity_that_it_chose(tmp_path: Path) -> None:
    (tmp_path / "test_it.py").write_text(IDENTITIES)
    (tmp_path / "loads_on_import.py").write_text("import kubernetes; kubernetes.config.load_kube_config()")
    process = run_pytest(tmp_path)
    assert process.returncode == 0, process.stdout


@pytest.mark.parametrize("options", [[], ["--crdkit-autostart"]])
@pytest.mark.parametrize("choices", ["redirection variable", "variable redirection", "redirection redirection"])
def test_a_user_is_chosen_or_clients_fail(choices: str, options: list[str], tmp_path: Path) -> None:
    (tmp_path / "test_it.py").write_text(SEVERAL_FIXTURES)
    output = run_pytest(tmp_path, *options, CHOICES=choices).stdout
    assert "1 failed, 17 passed in" in output, output
    assert "FAILED test_it.py::test_the_report_has_the_reason" in output
    assert output.count("crdkit: the user of this test is ambiguous") == 1


def test_with_autostart_a_user_ends_with_its_fixture(tmp_path: Path) -> None:
    (tmp_path / "test_a.py").write_text(ENDING_USER)
    (tmp_path / "test_b.py").write_text(
        "import os\nAT_FIRST = os.getenv('KUBECONFIG')\ndef test_it(): assert os.getenv('KUBECONFIG') == AT_FIRST"
    )
    process = run_pytest(tmp_path, "--crdkit-autostart")
    assert process.returncode == 0, process.stdout


@needs_kubectl
def test_no_cache_of_a_client_outlives_a_reset(tmp_path: Path) -> None:
    (tmp_path / "test_it.py").write_text(CACHES)
    process = run_pytest(tmp_path)
    assert process.returncode == 0, process.stdout


def test_the_server_is_reset_after_a_cancelled_teardown(tmp_path: Path) -> None:
    for name in ("test_a.py", "test_b.py"):
        (tmp_path / name).write_text(CANCELLED)
    output = run_pytest(tmp_path).stdout
    assert output.count("ERROR at teardown") == 4, output
    assert "4 passed, 4 errors" in output


def test_a_proxy_gets_no_request_for_a_cluster(decoy: Decoy, tmp_path: Path) -> None:
    (tmp_path / "config").write_text("clusters: [{cluster: {server: 'https://real.invalid:6443'}}]")
    (tmp_path / "test_it.py").write_text(PROXIED)
    process = run_pytest(tmp_path, HTTPS_PROXY=decoy.url, NO_PROXY="", no_proxy="", KUBECONFIG=str(tmp_path / "config"))
    assert (process.returncode, decoy.visits) == (0, []), process.stdout


def test_an_old_pytest_fails_only_the_tests_that_use_crdkit(tmp_path: Path) -> None:
    """pytest 7 allows a pluggy that is too old for crdkit. Installing them needs a package index."""
    install = [sys.executable, "-m", "pip", "install", "--quiet", "--target", tmp_path / ".old"]
    subprocess.run([*install, "pytest==7.4.4", "pluggy==1.0.0"], check=True, capture_output=True)
    (tmp_path / "test_it.py").write_text("def test_plain(): pass\ndef test_server(apiserver): pass")
    variables = {"PYTHONPATH": str(tmp_path / ".old"), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
    output = run_pytest(tmp_path, "-p", "crdkit", **variables).stdout
    assert "crdkit needs pytest 7 and pluggy 1.2" in output
    assert "1 passed, 1 error" in output
