"""The checkers end at their limits and at Ctrl-C, and call no address, whatever a CRD says."""

import os
import random
import signal
import socket
import subprocess
import sys
from contextlib import contextmanager, suppress
from functools import reduce
from pathlib import Path

import psutil
import pytest

from scripts.support.waiting import wait_until
from tests.support.checkers.conversions import SIZE, by_spec, crd_with
from tests.support.checkers.widgets import array, integer, mapping, string, struct, widget
from tests.support.cli.diff import run, write
from tests.support.conversion_webhook import conversion_webhook

resource = pytest.importorskip("resource", reason="needs Unix")

TIMEOUT = 60
FUNCTIONS = """
import itertools, pathlib, time

calls = itertools.count()
kept = []

def begin():
    # Advance the clock past a time limit of one minute and its grace period.
    monotonic = time.monotonic
    time.monotonic = lambda: monotonic() + 61
    pathlib.Path("started").touch()

def spin(obj, api_version):
    begin()
    while True:
        pass

def sleep(obj, api_version):
    begin()
    time.sleep(600)

def sleep_later(obj, api_version):
    if next(calls) > 3:
        sleep(obj, api_version)
    return obj | {"apiVersion": api_version}

def grow(obj, api_version):
    for _ in range(300):
        kept.append(b"x" * 2**20)
    time.sleep(600)
"""
SLOW_VALIDATION = """
import pathlib
from crdkit.checkers.validate.runner import Runner

async def spin(*_):
    pathlib.Path("started").touch()
    while True:
        pass

Runner.run = spin
"""
SHORT_TIMEOUT = "from crdkit.apiserver.conversion import webhook; webhook._TIMEOUT_SECONDS = 0.5"
OVERSIZED = {
    "minItems": array(string(), minItems=10**9),
    "minProperties": mapping(string(), minProperties=10**9),
    "nested lists": reduce(lambda items, _: array(items, minItems=2), range(30), string()),
    "nested maps": reduce(lambda values, _: mapping(values, minProperties=2), range(30), string()),
    "long items": array(string(minLength=10**6), minItems=10_000),
    "long enum items": array(string(enum=["x" * 10**6]), minItems=10_000),
    "nested repetitions": string(pattern="^" + "(" * 40 + "q" + ")+" * 40 + "$"),
}


@pytest.fixture(autouse=True)
def files(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("functions.py").write_text(FUNCTIONS)
    write("crd.json", crd_with(SIZE, SIZE))
    write("objects.json", *[widget({"size": 1}, f"name{number}") for number in range(3)])


@pytest.fixture
def listener():
    """Provide a socket that takes connections and never responds, and make it the webhook in ``crd.json``."""
    with socket.create_server(("127.0.0.1", 0)) as server:
        webhook = {"clientConfig": {"url": url_of(server)}, "conversionReviewVersions": ["v1"]}
        write("crd.json", crd_with(SIZE, SIZE, conversion={"strategy": "Webhook", "webhook": webhook}))
        yield server


def url_of(server):
    return f"https://127.0.0.1:{server.getsockname()[1]}/hook"


@contextmanager
def start(arguments, setup=""):
    """Start crdkit in a process group of its own, after running the Python code ``setup`` in it."""
    program = f"""
import resource, signal, sys
if sys.platform == "linux":
    resource.setrlimit(resource.RLIMIT_DATA, (2**31, 2**31))
signal.signal(signal.SIGINT, signal.default_int_handler)
{setup}
from crdkit.cli.main import main
main()
"""
    command = [sys.executable, "-c", program, *arguments.split()]
    with subprocess.Popen(
        command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, start_new_session=True
    ) as process:
        try:
            yield process
        finally:
            with suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)


def finish(arguments, setup=""):
    """Run crdkit, and return its exit status and its output, which must have no traceback."""
    with start(arguments, setup) as process:
        output, _ = process.communicate(timeout=TIMEOUT)
    assert "Traceback" not in output
    return process.returncode, output


def run_bounded(arguments):
    """Run crdkit in this process with 2 GiB of additional memory, and check its CPU time afterwards."""
    limits = resource.getrlimit(resource.RLIMIT_DATA)
    if sys.platform == "linux":
        resource.setrlimit(resource.RLIMIT_DATA, (psutil.Process().memory_info().data + 2**31, limits[1]))
    limit = sum(os.times()[:4]) + TIMEOUT
    try:
        result = run(arguments)
    finally:
        resource.setrlimit(resource.RLIMIT_DATA, limits)
    assert sum(os.times()[:4]) < limit
    return result


def wait_until_started():
    wait_until(Path("started").exists)


def interrupt(process, send=os.killpg):
    """Press Ctrl-C once, and check that crdkit ends cleanly and leaves no process."""
    send(process.pid, signal.SIGINT)
    output, _ = process.communicate(timeout=TIMEOUT)
    assert (process.returncode, output.strip()) == (1, "Aborted!")
    with pytest.raises(ProcessLookupError):
        os.killpg(process.pid, 0)


def requiring(schema, *names):
    """Return a CRD in which every object needs a field with a schema, and the fields ``names``."""
    spec = struct({"field": schema, "other": string()}, required=["field", *names])
    return crd_with(spec, spec, required=("spec",))


@pytest.mark.parametrize("name", OVERSIZED)
@pytest.mark.parametrize(
    ("arguments", "text"),
    [
        ("versions test crd.json --time-limit 1s", "[not-tested]"),
        ("generate sample crd.json --full", "cannot generate a valid Widget"),
        ("diff crd.json new.json --fail-on warning", "1 undecided"),
        ("diff crd.json new.json --fail-on unchecked", "1 undecided"),
    ],
    ids=["versions test", "generate sample", "diff", "unchecked diff"],
)
def test_a_schema_that_needs_huge_values_ends_without_a_pass(name, arguments, text):
    write("crd.json", requiring(OVERSIZED[name]))
    write("new.json", requiring(OVERSIZED[name], "other"))
    result = run_bounded(arguments)
    assert (result.exit_code, text in result.output) == (1, True), result.output


@pytest.mark.slow
def test_defaults_that_make_an_object_too_large_cause_no_traceback():
    schema = array(struct({"text": string(default="x" * 100_000)}), minItems=100)
    write("crd.json", requiring(schema))
    write("new.json", requiring(schema, "other"))
    assert run("diff crd.json new.json --fail-on warning").exit_code == 1
    write("crd.json", crd_with(struct({"field": array(struct({}), minItems=100)}), struct({"field": schema})))
    assert "defaults would add more than" in run("versions test crd.json --time-limit 5s").output


@pytest.mark.slow
def test_the_fields_beside_a_huge_one_are_tested():
    spec = struct({"huge": OVERSIZED["minItems"], "size": integer()})
    write("crd.json", crd_with(spec, spec))
    result = run_bounded("versions test crd.json")
    assert result.exit_code == 0
    assert "not exercised in widgets.example.com: v1 spec.huge[*], v2 spec.huge[*]\n" in result.output


@pytest.mark.slow
@pytest.mark.parametrize(("fields", "versions"), [(20_000, 2), (1, 2000)])
def test_the_time_limit_ends_the_test_of_a_huge_crd_without_a_pass(fields, versions):
    spec = struct({f"field{number}": string() for number in range(fields)})
    write("crd.json", crd_with(*[spec] * versions))
    result = run_bounded("versions test crd.json --time-limit 100ms")
    assert (result.exit_code != 0, "the time limit" in result.output) == (True, True), result.output


@pytest.mark.slow
@pytest.mark.parametrize("function", ["spin", "sleep", "sleep_later"])
def test_the_time_limit_ends_a_function_that_never_returns(function):
    code, output = finish(f"versions test crd.json --using functions:{function} --time-limit 1m")
    assert code == 1
    assert "the conversion function did not return within the time limit [not-tested]" in output


def with_endless_match():
    """Return a CRD whose default takes minutes to match against its pattern."""
    text = "".join(random.Random(0).choices("ab", k=1_000_000))
    spec = struct({"text": string(pattern="a" + "[ab]{1000}" * 50 + "c", default=text)})
    return crd_with(spec, spec)


@pytest.mark.slow
def test_the_time_limit_ends_a_match_in_the_input():
    write("crd.json", with_endless_match())
    setup = "from crdkit.checkers.versions.tester import inputs; inputs._READING_SECONDS = 0"
    code, output = finish("versions test crd.json --time-limit 1s", setup)
    assert (code, "reached the time limit" in output) == (2, True), output


@pytest.mark.slow
@pytest.mark.parametrize("command", ["validate", "generate sample"])
def test_ctrl_c_ends_a_match(command):
    write("crd.json", with_endless_match())
    setup = "from crdkit.cli import main; main._EXIT_SECONDS = 0.2\n"
    setup += "import pathlib; from crdkit.apimachinery.gocompat import regexp; call = regexp._call_interruptibly\n"
    setup += "regexp._call_interruptibly = lambda match: call(lambda: pathlib.Path('started').touch() or match())"
    with start(f"{command} crd.json", setup) as process:
        wait_until_started()
        interrupt(process)


@pytest.mark.slow
def test_the_traceback_of_a_bug_is_escaped():
    setup = "from crdkit.checkers.manifests import loading; loading.load = lambda *_: int('##[error]')"
    with start("validate crd.json", setup) as process:
        output, _ = process.communicate(timeout=TIMEOUT)
    assert ("ValueError" in output, "##[" in output) == (True, False)


@pytest.mark.slow
def test_the_memory_limit_ends_the_test():
    # A new process starts with the peak of the one that started it.
    setup = "from crdkit.checkers import limits; import functions; limits.MEMORY_LIMIT_BYTES = 100 << 20\n"
    setup += "functions.kept.append(b'x' * limits.SYSTEM.peak_memory())"
    code, output = finish("versions test crd.json --using functions:grow", setup)
    assert code == 1
    assert "the memory limit of 100 MiB ended the test [not-tested]" in output


@pytest.mark.slow
@pytest.mark.parametrize("arguments", ["generate sample crd.json", "diff crd.json new.json"])
def test_a_search_for_values_ends_at_the_time_limit(arguments):
    write("crd.json", requiring(string()))
    write("new.json", requiring(string(), "other"))
    setup = "from crdkit.checkers import limits; limits.TIME_LIMIT_SECONDS = 0\n"
    setup += (
        "import functions; from crdkit.checkers.samples.generator import Generator; Generator.minimal = functions.spin"
    )
    assert finish(arguments, setup) == (2, "crdkit: widgets.example.com: not checked: reached the time limit\n")


@pytest.mark.slow
@pytest.mark.parametrize("function", ["spin", "sleep"])
@pytest.mark.parametrize("command", ["test gadgets.json", "convert objects.json --to v2"])
def test_ctrl_c_ends_a_conversion_function(command, function):
    write("gadgets.json", crd_with(SIZE, SIZE, plural="gadgets"))
    with start(f"versions {command} crd.json --using functions:{function}") as process:
        wait_until_started()
        interrupt(process)


@pytest.mark.slow
@pytest.mark.parametrize("command", ["test", "convert objects.json --to v2"])
def test_ctrl_c_ends_a_call_of_a_webhook(listener, command):
    listener.settimeout(TIMEOUT)
    with start(f"versions {command} crd.json --allow-remote") as process, listener.accept()[0]:
        interrupt(process)


@pytest.mark.slow
@pytest.mark.parametrize(("jobs", "send"), [(1, os.killpg), (2, os.killpg), (2, os.kill)])
def test_ctrl_c_ends_validation_and_its_workers(jobs, send):
    setup = f"{SLOW_VALIDATION}\nfrom crdkit.checkers.validate import batches; batches.divide = lambda *_: [[]] * 99"
    with start(f"validate crd.json objects.json --jobs {jobs}", setup) as process:
        wait_until_started()
        interrupt(process, send)


@pytest.mark.slow
@pytest.mark.parametrize(("command", "expected"), [("test", 2), ("convert objects.json --to v2", 1)])
def test_a_webhook_that_never_responds_is_called_once(listener, command, expected):
    code, output = finish(f"versions {command} crd.json --allow-remote", SHORT_TIMEOUT)
    assert (code, "context deadline exceeded" in output) == (expected, True), output
    listener.setblocking(False)
    listener.accept()[0].close()
    with pytest.raises(BlockingIOError):
        listener.accept()


@pytest.mark.slow
@pytest.mark.parametrize(
    ("arguments", "code", "text"),
    [
        ("versions test crd.json", 2, "needs the network: use --allow-remote or --using"),
        ("versions test crd.json --service-resolver hook.ns=127.0.0.1:1", 2, "use --allow-remote"),
        ("versions test crd.json gadgets.json", 1, "use --allow-remote"),
        ("versions convert crd.json objects.json --to v2", 1, "use --allow-remote"),
        ("validate crd.json admission.json objects.json v2.json --against admission.json", 0, "0 errors"),
        ("diff old.json crd.json --objects objects.json --objects v2.json", 0, "1 CRD compared"),
        ("lint crd.json", 0, "0 errors"),
        ("test cases.test.yaml", 0, "1 passed"),
        ("generate sample crd.json", 0, "kind: Widget"),
    ],
)
def test_no_address_in_a_manifest_is_called_without_consent(listener, arguments, code, text):
    in_v2 = widget({"size": 1}, apiVersion="example.com/v2")
    webhook = {
        "name": "hook.example.com",
        "clientConfig": {"url": url_of(listener)},
        "rules": [{"apiGroups": ["*"], "apiVersions": ["*"], "resources": ["*"], "operations": ["*"]}],
        "admissionReviewVersions": ["v1"],
        "sideEffects": "None",
    }
    admission = {"apiVersion": "admissionregistration.k8s.io/v1", "kind": "MutatingWebhookConfiguration"}
    write("admission.json", admission | {"metadata": {"name": "hook"}, "webhooks": [webhook]})
    write("v2.json", in_v2)
    write("old.json", crd_with(SIZE, SIZE))
    write("gadgets.json", crd_with(SIZE, SIZE, plural="gadgets"))
    write("cases.test.yaml", {"crd": "crd.json", "cases": [{"name": "in v2", "object": in_v2}]})
    result = run(arguments)
    listener.setblocking(False)
    with pytest.raises(BlockingIOError):
        listener.accept()
    assert (result.exit_code, text in result.output) == (code, True), result.output


@pytest.mark.parametrize("host", ["localhost", "127.0.0.1"])
def test_a_url_on_loopback_needs_no_ca_bundle(host):
    with conversion_webhook(by_spec()) as conversion:
        url = conversion["webhook"]["clientConfig"]["url"]
        conversion["webhook"]["clientConfig"] = {"url": url.replace("127.0.0.1", host)}
        write("crd.json", crd_with(SIZE, SIZE, conversion=conversion))
        result = run("versions convert crd.json objects.json --to v2 --allow-remote")
    assert (result.exit_code, result.output.count("apiVersion: example.com/v2")) == (0, 3), result.output
