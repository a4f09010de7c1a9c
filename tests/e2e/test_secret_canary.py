"""A Secret's value is put wherever an operator or a chart would copy it, and searched for in all that crdkit writes."""

import base64
import json
import random
import re
import shlex
import subprocess
import sys
from pathlib import Path

import pytest

from crdkit.apimachinery.gocompat import yaml
from crdkit.console.viewer.viewer import section_of_test
from crdkit.testing.traces import reading
from scripts.support import ROOT
from tests.support.programs import needs_helm, needs_kustomize, require_user_namespaces
from tests.support.pytest_process import run_pytest
from tests.support.testing import kites

pytestmark = [pytest.mark.slow, pytest.mark.skipif(sys.platform != "linux", reason="runs programs in pods")]

EXAMPLE = ROOT / "examples/explore"
CANARY = "r0se&<tulip9>'\"ü"
ENCODED = base64.b64encode(CANARY.encode()).decode()
KEY_LINE = "MIIEvQIBADANBgkqhkiG9w0BAQEFAASCBKcwggSjAgEAAoIBAQDtulip9tulip9a"
KEY = "\n".join(["-----BEGIN PRIVATE KEY-----", *[KEY_LINE] * 50, "-----END PRIVATE KEY-----"])
SIGNS = ["tulip9", ENCODED[:-4], " ".join(map(str, b"tulip9"))]
SECRET = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "db"}, "stringData": {"password": CANARY}}
FORMS = """
import base64, json, os, urllib.parse
def forms(value):
    go = json.dumps(value, ensure_ascii=False).replace("&", "\\\\u0026").replace("<", "\\\\u003c").replace(">", "\\\\u003e")
    encoded = base64.b64encode(value.encode()).decode()
    decimal = " ".join(map(str, value.encode()))
    quoted = [repr(value), repr(value.encode()), json.dumps(value), go, json.dumps(go), urllib.parse.quote_plus(value)]
    return " | ".join([value, encoded, decimal, *quoted])
"""
TESTS = """
import json, logging, os, pytest, warnings
from crdkit.testing import Denied, Server
from forms import forms

def secret():
    return json.loads(os.environ["SECRET"])

def copies():
    return forms(secret()["stringData"]["password"])

def test_timeout_on_the_secret(apiserver):
    apiserver.apply(secret())
    apiserver.wait_for("Secret", "db", lambda obj: "user" in obj["data"], timeout=0.1)

def test_timeout_on_a_copy(apiserver):
    apiserver.apply(secret())
    metadata = {"name": "a", "annotations": {"last": copies()}, "finalizers": ["example.com/keep"]}
    apiserver.apply({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": {"a": copies()}})
    event = {"involvedObject": {"kind": "ConfigMap", "name": "a", "namespace": "default"}, "message": copies()}
    apiserver.apply({"apiVersion": "v1", "kind": "Event", "metadata": {"name": "a"}, "type": "Warning", **event})
    logging.getLogger("operator").error(copies())
    apiserver.delete("ConfigMap", "a")
    apiserver.wait_for_deletion("ConfigMap", "a", timeout=0.1)

def test_rejected_copy(apiserver):
    apiserver.apply(secret())
    apiserver.patch("Namespace", "default", {"metadata": {"labels": {"a": copies()}}})

def test_rejected_patch(apiserver):
    apiserver.apply(secret() | {"stringData": {}})
    apiserver.patch("Secret", "db", {"data": secret()["stringData"]})

def test_rejected_strategic_patch(apiserver):
    apiserver.apply(secret() | {"stringData": {}})
    apiserver.patch("Secret", "db", {"stringData": secret()["stringData"] | {"port": 1}}, patch_type="strategic")

def test_rejected_secret(apiserver):
    def deny(request):
        raise Denied(copies())

    apiserver.webhooks.validate("Secret", deny)
    apiserver.apply(secret())

def test_assertion_on_a_long_copy(apiserver):
    apiserver.apply(secret())
    copy = copies()
    print(copy)
    assert copy + copy == "another"

def test_warning_and_reason(apiserver):
    apiserver.apply(secret())
    print(copies())
    warnings.warn(copies())
    pytest.xfail(copies())

def test_subtest(apiserver, subtests):
    apiserver.apply(secret())
    with subtests.test():
        print(copies())
        assert not copies()

def test_own_server():
    with Server() as server:
        server.apply(secret())
        server.patch("Namespace", "default", {"metadata": {"labels": {"a": copies()}}})
"""
OUTLIVING = """
import gc, json, os, pytest
from crdkit.testing import Server

def write(server):
    secret = json.loads(os.environ["SECRET"])
    server.apply(secret)
    return secret["stringData"]["password"]

def test_after_the_server_was_freed():
    with Server() as server:
        value = write(server)
    del server
    gc.collect()
    assert not value

def test_that_resets_its_own_server():
    with Server() as server:
        value = write(server)
        server.reset()
        server.reset()
    assert not value

@pytest.fixture(scope="module")
def value(apiserver_session):
    return write(apiserver_session)

@pytest.mark.parametrize("attempt", [1, 2])
def test_after_a_reset(value, apiserver, attempt, record_property):
    for copy in (value, {"password": value}, value.encode()):
        record_property("value", copy)
    assert not value
"""
OPERATOR = """
import os, sys
from forms import forms
print(forms(os.environ["PASSWORD"]), os.environ["KEY"], sep="\\n", flush=True)
sys.exit(1)
"""


@pytest.fixture(autouse=True)
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "in").mkdir()
    monkeypatch.chdir(tmp_path / "in")
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "out"))
    monkeypatch.setenv("SECRET", json.dumps(SECRET))
    Path("forms.py").write_text(FORMS)


def assert_hidden(output: str) -> None:
    files = [path for path in Path("../out").rglob("*") if path.is_file()]
    written = [path.read_text(errors="replace") for path in files]
    lines = "\n".join([output, *written]).splitlines()
    assert any("(hidden" in line for line in lines), output
    assert [line for line in lines if any(sign in line for sign in SIGNS)] == []


def crdkit(arguments: str, *objects: dict) -> str:
    Path("in.yaml").write_text("".join(f"---\n{json.dumps(obj)}\n" for obj in objects))
    command = [sys.executable, "-m", "crdkit", *shlex.split(arguments)]
    return subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False).stdout


@pytest.mark.parametrize(
    "option", [pytest.param("--showlocals", marks=pytest.mark.safety), "--tb=native", "--tb=line", "--numprocesses=1"]
)
def test_pytest(option: str) -> None:
    Path("test_a.py").write_text(TESTS)
    files = "--crdkit-trace-file=../out/trace", "--junit-xml=../out/junit.xml", "--override-ini=junit_logging=all"
    output = run_pytest(Path.cwd(), option, "-rA", *files).stdout
    assert "10 failed" in output
    assert_hidden(output)


@pytest.mark.parametrize(
    ("comparison", "expected"),
    [
        ("'.' * 50 + value + '!' == '.' * 50 + value + '?'", r"- \(hidden \w+\)\?\n"),
        ("'!' + value + '.' * 50 == '?' + value + '.' * 50", r"- \?\(hidden \w+\)\n"),
        ("'ERROR' not in '.' * 50 + value + ' ERROR'", r"  \(hidden \w+\) ERROR\n"),
        ("(' ' * 70 + value).encode() == b''", r"\+ \(b' +\(hidden \w+\)'\)\n"),
        ("stored['data']['password'] == value", r"assert 'base64(\(hidden \w+\))' == '\1'"),
    ],
    ids=["end", "beginning", "contained", "wrapped bytes", "encoded"],
)
def test_a_failed_comparison_of_strings(comparison: str, expected: str) -> None:
    Path("test_a.py").write_text(
        "import json, os\ndef test(apiserver):\n value = 'Zq7vK2mXp9Lw4Rt8'\n"
        " stored, = apiserver.apply(json.loads(os.environ['SECRET']) | {'stringData': {'password': value}})\n"
        f" assert {comparison}"
    )
    output = run_pytest(Path.cwd(), *(["-vvv"] if "encode" in comparison else [])).stdout
    assert re.search(expected, output), output
    assert not re.search("Zq7v|4Rt8", output)


def test_values_that_outlive_their_secret() -> None:
    Path("test_a.py").write_text(OUTLIVING)
    output = run_pytest(Path.cwd(), "--junit-xml=../out/junit.xml", "--override-ini=junit_family=xunit1").stdout
    assert "4 failed" in output
    assert_hidden(output)


def test_the_name_of_a_secret_stays_readable_if_another_refers_to_it(apiserver) -> None:
    referrer = SECRET | {"stringData": {"values.yaml": "existingSecret: orders-login"}}
    apiserver.apply([referrer, SECRET | {"metadata": {"name": "orders-login"}}])
    apiserver.get("Secret", "orders-login")
    assert "Secret default/orders-login: the last read" in apiserver.summary()


REJECTED = """
from crdkit.testing import Server
def rejected():
    with Server() as server:
        server.apply(json.loads(os.environ["SECRET"]))
        server.patch("Namespace", "default", {"metadata": {"labels": {"a": os.environ["CANARY"]}}})
"""


@pytest.mark.parametrize(
    ("file", "use"),
    [
        ("test_a.py", "rejected()"),
        ("conftest.py", "rejected()"),
        ("below/conftest.py", "rejected()"),
        ("conftest.py", "def pytest_sessionstart(): rejected()"),
        ("conftest.py", "def pytest_configure(): rejected()"),
        ("conftest.py", "def pytest_sessionfinish(): rejected()"),
        ("conftest.py", "def pytest_unconfigure(): rejected()"),
    ],
)
def test_an_error_outside_a_test(file: str, use: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("SECRET", json.dumps(SECRET))
    monkeypatch.setenv("CANARY", CANARY)
    Path("below").mkdir()
    Path(file).write_text(f"import json, os\n{REJECTED}\n{use}")
    result = run_pytest(Path.cwd())
    assert 'Invalid value: "(hidden ' in result.stdout
    assert "tulip9" not in result.stdout


def test_a_comparison_that_shows_only_the_middle_of_a_value(monkeypatch: pytest.MonkeyPatch) -> None:
    value = base64.b64encode(random.Random(0).randbytes(150)).decode()
    monkeypatch.setenv("SECRET", json.dumps(SECRET | {"stringData": {"token": value}}))
    Path("test_a.py").write_text(
        "import json, os\ndef test(apiserver):\n apiserver.apply(secret := json.loads(os.environ['SECRET']))\n"
        " value = secret['stringData']['token']\n assert value == value[:100] + '~' + value[101:]"
    )
    output = run_pytest(Path.cwd()).stdout
    assert "identical trailing characters" in output
    assert value[95:105] not in output


def test_the_command_for_a_test_whose_parameter_is_a_secret(tmp_path: Path) -> None:
    secret = SECRET | {"stringData": {"password": "rose-tulip9"}}
    Path("test_a.py").write_text(
        f"import pytest\n@pytest.mark.parametrize('value', ['rose-tulip9'])\n"
        f"def test(apiserver, value):\n apiserver.apply({secret})\n assert not value"
    )
    output = run_pytest(Path.cwd()).stdout
    *_, path, _, title = shlex.split(output.partition("Trace: ")[2].splitlines()[0])
    section = section_of_test(reading.read(Path(path)), title)
    assert "AssertionError: assert not '(hidden " in section.failure
    assert "tulip9" not in Path(path).read_text()


@pytest.mark.parametrize(
    "arguments",
    [
        *(f"validate in.yaml -v -o {output}" for output in ("text", "json", "github", "junit", "sarif", "markdown")),
        "validate in.yaml --write-baseline ../out/baseline",
        "validate in.yaml --method server-side",
        "run in.yaml -- true",
    ],
)
def test_a_rejected_copy_in_a_manifest(arguments: str) -> None:
    copy = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "a", "labels": {"a": CANARY}}}
    assert_hidden(crdkit(arguments, SECRET, copy))


def test_a_copy_in_an_object_that_a_new_crd_rejects() -> None:
    Path("old.yaml").write_text(kites.CRD)
    Path("new.yaml").write_text(kites.CRD.replace("color: {type: string}", "color: {type: string, pattern: '^red$'}"))
    assert_hidden(crdkit("diff old.yaml new.yaml --objects in.yaml", SECRET, kites.kite(color=CANARY)))


@needs_kustomize
def test_a_malformed_literal_of_a_secret_generator() -> None:
    Path("kustomization.yaml").write_text("secretGenerator: [{name: db, literals: [password=tulip9, user]}]")
    output = crdkit("validate kustomization.yaml")
    assert "a literal is not in the form key=value" in output
    assert "tulip9" not in output


@needs_helm
def test_an_unquoted_value_that_helm_takes_for_an_alias() -> None:
    Path("templates").mkdir()
    Path("Chart.yaml").write_text("{apiVersion: v2, name: a, version: 1.0.0}")
    Path("values.yaml").write_text("password: '*tulip9'")
    Path("templates/secret.yaml").write_text("kind: Secret\nstringData:\n  password: {{ .Values.password }}")
    output = crdkit("validate .")
    assert "secret.yaml" in output
    assert "tulip9" not in output


def test_a_secret_that_is_not_valid_yaml() -> None:
    Path("secret.yaml").write_text("kind: Secret\nstringData: {password: *tulip9}")
    assert_hidden(crdkit("validate secret.yaml"))


@pytest.mark.parametrize("values", [{"file": {"password": CANARY}}, CANARY, [{"password": CANARY}]])
def test_a_secret_with_the_wrong_shape(values: object) -> None:
    assert_hidden(crdkit("validate in.yaml --method server-side", SECRET | {"stringData": values}))


def test_a_finding_does_not_depend_on_the_secrets_of_others() -> None:
    secret = SECRET | {"stringData": {"policy": "Always"}}
    container = {"name": "a", "image": "a"}
    pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "a"}, "spec": {"containers": [container]}}
    pod["spec"]["restartPolicy"] = "Sometimes"
    assert '"Always"' in crdkit("validate in.yaml", secret, pod)


def test_a_program_that_prints_secrets_and_crashes() -> None:
    require_user_namespaces()
    Path("operator_.py").write_text(OPERATOR)
    secret = SECRET | {"stringData": {"PASSWORD": CANARY, "KEY": KEY}}
    container = {"name": "op", "image": "op", "envFrom": [{"secretRef": {"name": "db"}}]}
    container["terminationMessagePolicy"] = "FallbackToLogsOnError"
    pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "op"}, "spec": {"containers": [container]}}
    arguments = f"run --trace-file ../out/trace --access-log --exec 'op={sys.executable} operator_.py' in.yaml -- false"
    assert_hidden(crdkit(arguments, secret, pod))
    assert '"message":"' in Path("../out/trace").read_text().partition('"terminated":')[2]


def test_an_explored_operator_that_raises_an_exception_with_a_secret() -> None:
    secret = SECRET | {"stringData": {"file": f"password={CANARY}\nhost=db"}}
    Path("operator_.py").write_text("import json; raise ValueError(json.load(open('value.json')))")
    Path("value.json").write_text(json.dumps(secret["stringData"]["file"]))
    Path("scenario.yaml").write_text(f"{{setup: [{EXAMPLE}/crd.yaml, in.yaml], steps: [apply: {EXAMPLE}/blog.yaml]}}")
    assert_hidden(crdkit(f"explore scenario.yaml --only reference -- {sys.executable} operator_.py", secret))


@needs_helm
def test_a_copy_in_a_hook_that_fails_before_its_secret_is_applied() -> None:
    Path("chart/templates").mkdir(parents=True)
    Path("chart/Chart.yaml").write_text("{apiVersion: v2, name: a, version: 1.0.0}")
    metadata = {"name": "a", "labels": {"a": CANARY}, "annotations": {"helm.sh/hook": "pre-install"}}
    Path("chart/templates/hook.yaml").write_bytes(
        yaml.encode({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata})
    )
    Path("chart/templates/secret.yaml").write_bytes(yaml.encode(SECRET))
    assert_hidden(crdkit("run chart --trace-file ../out/trace -- true"))
