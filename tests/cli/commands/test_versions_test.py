"""``crdkit versions test``: its inputs, its reports and its exit status."""

import json
import socket
import subprocess
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from crdkit.cli import reporting
from tests.support.checkers.conversions import BROKEN, LOGIN, QUESTIONABLE, SIZE, WEBHOOK, ZONED, by_spec, crd_with
from tests.support.checkers.widgets import PRESERVE, integer, manifest, struct, version, widget
from tests.support.cli.diff import run, write
from tests.support.conversion_webhook import Panic, conversion_webhook

pytestmark = pytest.mark.slow

parse_duration = QUESTIONABLE["parses a duration"].function
clamp = BROKEN["clamps a number"].function
forget = by_spec(dict.clear)
pass_on = QUESTIONABLE["passes metadata on"].function
LOSSY = struct({"size": integer(), "tls": LOGIN})


@pytest.fixture(autouse=True)
def files(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    write("good.json", crd_with(SIZE, SIZE))
    write("lossy.json", crd_with(LOSSY, SIZE))
    write("durations.json", QUESTIONABLE["parses a duration"].manifest(conversion=WEBHOOK))
    write("one.json", crd_with(SIZE, plural="gadgets"))
    write("gap.json", crd_with(*[struct({"never": integer("false")})] * 2))
    write("typo.json", widget({"sise": 1}))
    write("invalid.json", widget({"size": "large"}))


@pytest.mark.parametrize(
    ("arguments", "code", "text"),
    [
        ("good.json", 0, "1 CRD checked, 0 errors, 0 warnings\n6 of 6 fields exercised"),
        ("good.json", 0, "widgets.example.com has no webhook"),
        (f"good.json --using {__name__}:pass_on", 0, "has no webhook, so a cluster never calls the function"),
        ("good.json typo.json", 0, "typo.json: unknown fields were pruned: spec.sise"),
        ("good.json one.json --fail-on unchecked", 0, "1 skipped (no conversion to test: 1)"),
        ("lossy.json", 1, "spec.tls.host: lost in v1 -> v2 -> v1 [value-lost]\n    also: spec.tls.user\n    example: "),
        ("lossy.json --ignore-field spec.tls", 0, "0 errors"),
        ("lossy.json --ignore-field spec..tls", 2, "invalid field path 'spec..tls'"),
        ("lossy.json --ignore-field *.host", 1, "spec.tls.user: lost"),
        (f"durations.json --using {__name__}:parse_duration", 0, "0 errors, 1 warning"),
        (f"durations.json --using {__name__}:parse_duration --fail-on warning", 1, "0 errors, 1 warning"),
        ("gap.json", 0, "not exercised in widgets.example.com: v1 spec.never, v2 spec.never"),
        ("gap.json --fail-on unchecked", 1, "not checked: field not exercised: v1 spec.never"),
        ("gap.json --fail-on unchecked --ignore-field spec.never", 0, "0 errors"),
        ("good.json --time-limit 1ns", 1, "no object came back within the time limit"),
        ("durations.json", 2, "give one with --service-resolver hook.ns=HOST:PORT"),
        ("one.json", 2, "nothing was checked: the input has no CRD with two versions"),
        ("good.json invalid.json", 2, "invalid.json:1: not valid in v1: spec.size"),
        ("good.json lossy.json invalid.json --using nowhere:convert", 2, "ModuleNotFoundError"),
    ],
)
def test_exit_status(arguments, code, text):
    result = run(f"versions test {arguments}")
    assert text in result.output
    assert result.exit_code == code


def test_baseline_accepts_a_field_that_is_not_exercised():
    run("versions test gap.json --fail-on unchecked --write-baseline known.json")
    assert run("versions test gap.json --fail-on unchecked --baseline known.json").exit_code == 0
    assert run("versions test gap.json --fail-on unchecked --baseline known.json --time-limit 1ns").exit_code == 1


def test_json():
    report = json.loads(run("versions test lossy.json -o json").stdout)
    (finding,) = report["findings"]
    assert (finding["rule"], finding["field"], finding["also"]) == ("value-lost", "spec.tls.host", ["spec.tls.user"])
    assert list(finding["example"]["spec"]["tls"]) == ["host"]
    assert finding["steps"] == ["create the object in v1", "read it in v2 and write it back", "read it in v1"]
    assert (report["fields"], report["exercised"]) == (8, 8)


@pytest.mark.parametrize("output", ["markdown", "junit", "github", "sarif"])
def test_every_format_has_the_example_and_the_steps(output):
    result = run(f"versions test lossy.json -o {output}")
    assert result.exit_code == 1
    assert "example: {" in result.stdout
    assert "steps: create the object in v1; " in result.stdout


def test_a_baseline_accepts_each_field_by_itself():
    assert run("versions test lossy.json --write-baseline known.json").exit_code == 0
    assert run("versions test lossy.json --baseline known.json").exit_code == 0
    write("lossy.json", crd_with(struct({"tls": struct(LOGIN["properties"] | ZONED["properties"])}), struct({})))
    result = run("versions test lossy.json --baseline known.json")
    assert (result.exit_code, "spec.tls.zone" in result.stdout, "spec.tls.host" in result.stdout) == (1, True, False)


def test_one_cause_in_two_crds_is_one_finding_and_one_entry():
    write("other.json", crd_with(LOSSY, SIZE, plural="gadgets"))
    (finding,) = json.loads(run("versions test lossy.json other.json -o json").stdout)["findings"]
    assert finding["also"] == [
        "gadgets.example.com spec.tls.host",
        "spec.tls.user",
        "gadgets.example.com spec.tls.user",
    ]
    assert "1 suppressed" in run("versions test lossy.json other.json --write-baseline known.json").stderr
    (entry,) = json.loads(Path("known.json").read_text())["findings"]
    assert entry["covers"] == finding["covers"]
    assert entry["covers"][0] == "gadgets.example.com v1/v2 spec.tls.host: loses a value"
    assert run("versions test other.json --baseline known.json").exit_code == 0
    assert (
        "0 suppressed by known.json, 1 no longer found" in run("versions test good.json --baseline known.json").stderr
    )


def test_the_json_report_is_a_baseline_that_holds_after_an_unrelated_edit():
    Path("known.json").write_text(run("versions test lossy.json -o json").stdout)
    write("lossy.json", crd_with(struct({"age": integer(), "tls": LOGIN}), struct({"age": integer()})))
    assert run("versions test lossy.json --baseline known.json --fail-on warning").exit_code == 0


def test_a_baseline_for_some_values_does_not_accept_the_loss_of_all():
    run(f"versions test good.json --using {__name__}:clamp --write-baseline known.json")
    assert run(f"versions test good.json --using {__name__}:clamp --baseline known.json").exit_code == 0
    assert run(f"versions test good.json --using {__name__}:forget --baseline known.json").exit_code == 1


def drop_tier(obj, api_version):
    obj.setdefault("metadata", {}).get("labels", {}).pop("tier", None)
    return obj | {"apiVersion": api_version}


def drop_labels(obj, api_version):
    obj.setdefault("metadata", {}).pop("labels", None)
    return obj | {"apiVersion": api_version}


def test_a_baseline_for_one_label_does_not_accept_the_loss_of_all():
    write("sample.json", widget({"size": 1}, metadata={"name": "a", "labels": {"tier": "web"}}))
    command = f"versions test good.json sample.json --using {__name__}"
    run(f"{command}:drop_tier --write-baseline known.json")
    assert run(f"{command}:drop_tier --baseline known.json").exit_code == 0
    assert run(f"{command}:drop_labels --baseline known.json").exit_code == 1


def test_the_report_starts_with_the_losses():
    write("other.json", QUESTIONABLE["has a stricter schema"].manifest(plural="gadgets"))
    findings = json.loads(run("versions test other.json lossy.json -o json").stdout)["findings"]
    assert [finding["rule"] for finding in findings] == ["value-lost", "stricter-schema"]


def test_the_summary_asks_for_a_sample_of_an_opaque_field():
    write("crd.json", crd_with(*[struct({"config": PRESERVE})] * 2))
    write("sample.json", widget({"config": {"a": 1}}))
    summary = run("versions test crd.json sample.json").stderr
    assert "5 of 6 fields exercised" in summary
    assert "only made-up content in widgets.example.com: v2 spec.config; add a sample" in summary
    assert "not exercised in" not in summary


@pytest.mark.parametrize("stored", [[], ["v1"], ["v2", "v1"]])
def test_an_unserved_version_is_tested_with_its_samples(stored):
    crd = manifest(version(SIZE), version(LOSSY, "v2", served=False))
    write("crd.json", crd | {"status": {"storedVersions": stored}})
    write("old.json", widget({"sise": 1}) | {"apiVersion": "example.com/v2"})
    result = run("versions test crd.json old.json")
    assert result.exit_code == 1
    assert "spec.tls.host: lost in v2 -> v1 -> v2 [value-lost]" in result.output
    assert "old.json: unknown fields were pruned: spec.sise" in result.output


def test_the_report_says_why_no_object_was_generated():
    write("crd.json", crd_with(*[struct({"never": integer("false")}, required=["never"])] * 2, required=("spec",)))
    output = run("versions test crd.json").output
    assert "cannot generate a valid Widget in example.com/v1: spec.never: Invalid value" in output
    assert "fix: Add a valid object in v1 to the input." in output
    assert "other findings" not in output


def test_the_summary_says_once_why_a_field_was_not_exercised():
    (hint,) = [line for line in run("versions test gap.json").output.splitlines() if "cannot generate" in line]
    assert hint.startswith("cannot generate a valid object with v1 spec.never: spec.never: Invalid value")


def test_only_an_object_of_another_kind_is_skipped():
    write("sample.json", widget({"size": 1}))
    write("other.json", widget({"size": 1}) | {"kind": "Gadget"})
    assert "skipped" not in run("versions test good.json sample.json").output
    assert "1 skipped" in run("versions test good.json other.json").output


def test_a_failure_points_at_the_function_and_a_loss_at_the_field():
    Path("failing.py").write_text(
        "\ndef convert(obj, version):\n    obj['spec'].pop('size', 0)\n    return obj | {'apiVersion': version}"
    )
    write("crd.json", crd_with(ZONED, ZONED))
    findings = json.loads(run_process("crd.json --using failing:convert -o json").stdout)["findings"]
    places = {finding["rule"]: (finding["file"], finding["line"]) for finding in findings}
    assert (places["conversion-fails"], places["value-lost"][0]) == (("failing.py", 3), "crd.json")


def test_a_bad_result_points_at_the_start_of_the_function():
    output = run(f"versions test good.json --using {__name__}:pass_on").stdout
    assert output.startswith(f"{pass_on.__code__.co_filename}:{pass_on.__code__.co_firstlineno}: warning")


def test_a_baseline_does_not_accept_that_nothing_was_tested():
    assert run("versions test good.json --time-limit 1ns --write-baseline known.json").exit_code == 1


def test_the_configuration_file_has_a_section_of_its_own():
    Path(".crdkit.yaml").write_text("versions-test: {ignore-field: spec.tls}\ntest: {}")
    assert run("versions test lossy.json").exit_code == 0


def run_process(arguments):
    """Run the command in a process of its own, whose TLS connections end with it."""
    command = [sys.executable, "-m", "crdkit", "versions", "test", "--allow-remote", *arguments.split()]
    return subprocess.run(command, capture_output=True, text=True, check=False)


def test_a_real_webhook_is_called():
    case = BROKEN["expects a status"]
    with conversion_webhook(case.function) as conversion:
        write("crd.json", case.manifest(conversion=conversion))
        result = run_process("crd.json")
    assert "status: the conversion v1 -> v2 fails if this field is absent" in result.stdout
    assert "Kind=Widget failed: KeyError('status')" in result.stdout


@pytest.mark.parametrize(
    ("status", "remark"),
    [(None, "closed the connection without a response"), (500, "responded with status 500"), (400, "")],
)
def test_a_crash_of_a_webhook_is_named(status, remark):
    def panic_without_size(spec):
        if "size" not in spec:
            raise Panic(status)

    with conversion_webhook(by_spec(panic_without_size)) as conversion:
        write("hook.json", crd_with(SIZE, SIZE, conversion=conversion))
        finding = json.loads(run("versions test hook.json --allow-remote -o json").stdout)["findings"][0]
    assert (finding["field"], finding["message"].startswith("crash: ")) == ("spec.size", bool(remark))
    assert remark in finding["result"]


class Failure(Exception):
    """An error that the test's webhook returns with exactly its message."""

    def __repr__(self):
        return str(self)


@pytest.mark.parametrize(("error", "is_crash"), [("internal error occurred during conversion", True), ("no", False)])
def test_a_panic_that_controller_runtime_recovers_from_is_a_crash(error, is_crash):
    def fail_without_size(spec):
        if "size" not in spec:
            raise Failure(error)

    with conversion_webhook(by_spec(fail_without_size)) as conversion:
        write("hook.json", crd_with(SIZE, SIZE, conversion=conversion))
        finding = json.loads(run("versions test hook.json --allow-remote -o json").stdout)["findings"][0]
    assert (finding["field"], finding["message"].startswith("crash: ")) == ("spec.size", is_crash)


def test_a_long_run_shows_its_progress_in_a_log(monkeypatch):
    assert "Testing conversions" not in run("versions test good.json").stderr
    monkeypatch.setattr(reporting, "LOG_SECONDS", 0)
    assert "crdkit: Testing conversions: 1 of " in run("versions test good.json").stderr


def test_the_same_steps_are_printed_once():
    write("two.json", crd_with(struct({"a": ZONED, "b": ZONED}), struct({"a": SIZE, "b": SIZE})))
    output = run("versions test two.json").stdout
    assert (output.count("example: "), output.count("steps: ")) == (2, 1)


def test_a_webhook_that_does_not_listen_is_no_finding():
    with socket.socket() as unused:
        unused.bind(("127.0.0.1", 0))
        result = run(f"versions test durations.json --service-resolver hook.ns=127.0.0.1:{unused.getsockname()[1]}")
    assert (result.exit_code, result.stdout) == (2, "")
    assert "connection refused" in result.stderr


def test_a_webhook_that_stops_is_an_error():
    called = threading.Event()
    with ThreadPoolExecutor() as pool:
        with conversion_webhook(by_spec(lambda _: called.set())) as conversion:
            write("crd.json", crd_with(SIZE, SIZE, conversion=conversion))
            running = pool.submit(run_process, "crd.json")
            assert called.wait(60)
        result = running.result()
    assert result.returncode == 1
    assert "the webhook stopped responding [not-tested]" in result.stdout


def test_the_time_limit_ends_a_call_that_hangs():
    finished = threading.Event()
    with conversion_webhook(by_spec(lambda _: finished.wait(60))) as conversion:
        write("crd.json", crd_with(SIZE, SIZE, conversion=conversion))
        result = run_process("crd.json --time-limit 1s --fail-on unchecked --write-baseline known.json")
        finished.set()
    assert result.returncode == 1
    assert "time limit" in result.stdout
