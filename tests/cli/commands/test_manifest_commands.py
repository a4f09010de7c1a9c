"""The validate, lint and upgrade commands."""

import json
import subprocess
import sys
from collections.abc import Sequence
from pathlib import Path

import pytest

from crdkit.cli import reporting
from tests.support.checkers.crontabs import crontab, make_crd, version
from tests.support.checkers.v1beta1 import NEW, OLD
from tests.support.cli.commands import TOO_LOW, crdkit


def write(file: Path, objects: Sequence[object]) -> Path:
    file.write_text("---\n".join(json.dumps(obj, indent=1) + "\n" for obj in objects))
    return file


@pytest.fixture
def crds(tmp_path: Path) -> Path:
    return write(tmp_path / "crd.yaml", [make_crd()])


@pytest.fixture
def good(tmp_path: Path) -> Path:
    return write(tmp_path / "good.yaml", [crontab()])


@pytest.fixture
def bad(tmp_path: Path) -> Path:
    return write(tmp_path / "bad.yaml", [crontab("b", replicas=0)])


def test_valid_files_exit_with_0(crds: Path, good: Path) -> None:
    result = crdkit("validate", crds, good)
    assert (result.exit_code, result.stdout, result.stderr) == (0, "", "2 objects checked, 0 errors, 0 warnings\n")


def test_errors_exit_with_1(crds: Path, bad: Path) -> None:
    result = crdkit("validate", crds, bad)
    assert result.exit_code == 1
    assert result.stdout == f"{bad}:9: error: CronTab default/b: {TOO_LOW}\n"


def test_usage_errors_exit_with_2(tmp_path: Path) -> None:
    assert crdkit("validate").stderr == "crdkit: no files given\n"
    missing = crdkit("validate", tmp_path / "gone")
    assert (missing.exit_code, missing.stderr) == (2, f"crdkit: the path {tmp_path}/gone does not exist\n")
    assert crdkit("validate", "--output", "poem").exit_code == 2


def test_standard_input_is_read(crds: Path) -> None:
    result = crdkit("validate", crds, "-", stdin=json.dumps(crontab(replicas=0)))
    assert result.stdout == f"<stdin>:1: error: CronTab default/a: {TOO_LOW}\n"


@pytest.mark.slow
def test_directory_input_and_against(tmp_path: Path, crds: Path, bad: Path) -> None:
    older = write(tmp_path / "older.json", [crontab("b", replicas=0, schedule="*")])
    assert crdkit("validate", crds, bad, "--against", older).exit_code == 0
    assert crdkit("validate", tmp_path).exit_code == 1


@pytest.mark.slow
def test_options_are_passed_on(tmp_path: Path, crds: Path) -> None:
    unknown = write(tmp_path / "unknown.yaml", [crontab(color=1), {"apiVersion": "other.io/v1", "kind": "Kite"}])
    assert crdkit("validate", crds, unknown).exit_code == 1
    assert crdkit("validate", crds, unknown, "--field-validation", "warn").exit_code == 0
    assert crdkit("validate", crds, unknown, "--field-validation", "ignore").stdout == ""
    assert crdkit("validate", crds, unknown, "--field-validation", "ignore", "--fail-on=unchecked").exit_code == 1
    assert (
        "does not know Kubernetes 1.2, and emulates 1.33." in crdkit("validate", crds, "--kube-version", "1.2").stderr
    )


@pytest.mark.slow
@pytest.mark.parametrize(
    ("values", "on_warning", "on_unchecked"),
    [("error", 0, 0), ("warning", 1, 0), ("unchecked", 0, 1), ("warning unchecked", 1, 1), ("warning error", 1, 0)],
)
def test_values_of_fail_on_add_up(values: str, on_warning: int, on_unchecked: int, tmp_path: Path, crds: Path) -> None:
    flags = ["--field-validation=warn", *(f"--fail-on={value}" for value in values.split())]
    with_warning = write(tmp_path / "warning.yaml", [crontab(color=1)])
    without_crd = write(tmp_path / "unchecked.yaml", [{"apiVersion": "other.io/v1", "kind": "Kite"}])
    assert crdkit("validate", crds, with_warning, *flags).exit_code == on_warning
    assert crdkit("validate", crds, without_crd, *flags).exit_code == on_unchecked


@pytest.mark.slow
def test_output_formats(crds: Path, bad: Path) -> None:
    assert json.loads(crdkit("validate", crds, bad, "-o", "json").stdout)["findings"][0]["line"] == 9
    assert crdkit("validate", crds, bad, "-o", "junit").stdout.startswith("<?xml")
    assert crdkit("validate", crds, bad, "-o", "github").stdout.startswith(
        f"::error file={bad},line=9,title=CronTab default/b::spec.replicas"
    )


def test_lint_style_rules_are_opt_in(crds: Path) -> None:
    for flags in ("", "--style --ignore-rule no-description", "--style --only-rule enum-type"):
        result = crdkit("lint", crds, *flags.split())
        assert (result.exit_code, result.stdout) == (0, "")
    result = crdkit("lint", crds, "--style")
    assert result.exit_code == 0
    assert "[no-description]\n    why: kubectl explain" in result.stdout
    config = write(crds.with_name("config"), [{"lint": {"only-rule": ["no-description"], "fail-on": "note"}}])
    assert crdkit("lint", crds, "--config", config).exit_code == 1


def test_lint_baseline_suppresses_only_known_findings(tmp_path: Path) -> None:
    old = write(tmp_path / "old.yaml", [make_crd(names={"shortNames": ["po"]})])
    new = write(tmp_path / "new.yaml", [make_crd(names={"shortNames": ["svc", "po"]})])
    baseline = tmp_path / "baseline.json"
    baseline.write_text(crdkit("lint", old, "-o", "json").stdout)
    assert crdkit("lint", old, "--baseline", baseline).exit_code == 0
    result = crdkit("lint", new, "--baseline", baseline)
    assert (result.exit_code, '"svc"' in result.stdout, '"po"' in result.stdout) == (1, True, False)
    assert crdkit("lint", new, "--fail-on", "error").exit_code == 0
    assert crdkit("lint", new, "--baseline", old).exit_code == 2


def test_lint_fails_without_crds() -> None:
    assert crdkit("lint", "-", stdin="apiVersion: v1\nkind: Pod").exit_code == 2


def test_lint_finds_nothing_in_the_examples() -> None:
    # The console's example has a deliberate mistake, and a chart needs Helm.
    excluded = ("--exclude=examples/console", "--exclude=examples/shirt-operator/chart")
    result = crdkit("lint", Path(__file__).parents[3] / "examples", *excluded)
    assert (result.exit_code, result.stdout) == (0, "")


def test_lint_lists_rules_and_rejects_unknown_ones(crds: Path) -> None:
    assert "pattern-unanchored (note)\n    why: " in crdkit("lint", "--list-rules").stdout
    wrong = crdkit("lint", crds, "--ignore-rule", "no-such")
    assert (wrong.exit_code, wrong.stderr) == (2, "crdkit: unknown rule no-such; see --list-rules\n")


def test_lint_exits_with_1_for_an_invalid_crd(tmp_path: Path) -> None:
    rejected = write(tmp_path / "rejected.yaml", [make_crd(version(), version())])
    result = crdkit("lint", rejected, "--fail-on=error")
    assert result.exit_code == 1
    assert "must contain unique version names" in result.stdout


@pytest.fixture
def old(tmp_path: Path) -> Path:
    file = tmp_path / "old.yaml"
    file.write_text(OLD)
    return file


def test_upgrade_prints_the_result(old: Path) -> None:
    result = crdkit("versions", "upgrade-v1beta1", old)
    assert (result.exit_code, result.stdout, result.stderr) == (0, NEW, "")
    assert old.read_text() == OLD
    assert crdkit("versions", "upgrade-v1beta1", "-", stdin=OLD).stdout == NEW


def test_upgrade_writes_files_in_place(old: Path) -> None:
    result = crdkit("versions", "upgrade-v1beta1", "--in-place", old)
    assert (result.exit_code, result.stdout) == (0, "")
    assert old.read_text() == NEW
    assert crdkit("versions", "upgrade-v1beta1", "--check", old).exit_code == 0


def test_upgrade_check_changes_nothing(old: Path) -> None:
    result = crdkit("versions", "upgrade-v1beta1", "--check", old)
    assert (result.exit_code, result.stdout) == (
        1,
        f"{old}:7: crontabs.example.com uses apiextensions.k8s.io/v1beta1\n",
    )
    assert old.read_text() == OLD


def test_upgrade_reports_required_actions(old: Path) -> None:
    old.write_text(OLD.replace("              type: string\n              pattern", "              pattern"))
    result = crdkit("versions", "upgrade-v1beta1", old)
    assert result.exit_code == 1
    path = "spec.validation.openAPIV3Schema.properties[spec].properties[schedule].type"
    assert (
        result.stderr
        == f"{old}: crontabs.example.com: action required: {path}: Required value: must not be empty for specified object fields\n"
    )


def test_upgrade_exits_with_2_if_it_cannot_rewrite(old: Path) -> None:
    old.write_text("apiVersion: apiextensions.k8s.io/v1beta1\nkind: A\nkind: B\n")
    result = crdkit("versions", "upgrade-v1beta1", old)
    assert result.exit_code == 2
    assert result.stderr.startswith(f"crdkit: {old}: the document at line 1 cannot be read: ")


@pytest.mark.parametrize("options", [(), ("--check",), ("--in-place",)])
def test_upgrade_reports_malformed_yaml_and_continues(old: Path, options: Sequence[str]) -> None:
    broken = "---\na: 1\nb: [1\n"
    old.write_text(OLD + broken)
    line = OLD.count("\n") + 3
    result = crdkit("versions", "upgrade-v1beta1", *options, old)
    assert (result.exit_code, result.stderr) == (1, f"{old}:{line}: error: yaml: did not find expected ',' or ']'\n")
    written = {(): result.stdout, ("--in-place",): old.read_text()}
    assert written.get(options, NEW + broken) == NEW + broken
    piped = crdkit("versions", "upgrade-v1beta1", "-", stdin=broken)
    assert (piped.exit_code, piped.stderr) == (1, "-:3: error: yaml: did not find expected ',' or ']'\n")


class Terminal:
    """A stream that claims to be a terminal."""

    def __init__(self) -> None:
        self.text = ""

    def isatty(self) -> bool:
        return True

    def write(self, text: str) -> int:
        self.text += text
        return len(text)

    def flush(self) -> None:
        pass


def test_progress_bar_appears_on_a_terminal_after_a_delay(monkeypatch: pytest.MonkeyPatch) -> None:
    terminal = Terminal()
    monkeypatch.setattr("sys.stderr", terminal)
    monkeypatch.setenv("TERM", "xterm")
    for delay, shows in ((60.0, False), (-1.0, True)):
        monkeypatch.setattr(reporting, "PROGRESS_DELAY_SECONDS", delay)
        with reporting.progress() as progress:
            progress.begin("Checking", 3)
            for _ in range(3):
                progress.advance()
        assert ("Checking" in terminal.text) is shows


@pytest.mark.slow
def test_upgrade_without_its_extra_says_how_to_install_it(crds: Path) -> None:
    code = "import sys; sys.modules['ruamel'] = None; from crdkit.cli.main import main; main()"
    command = [sys.executable, "-c", code, "versions", "upgrade-v1beta1", crds]
    result = subprocess.run(command, capture_output=True, text=True, check=False)
    assert result.returncode == 2
    assert result.stderr.endswith("needs ruamel.yaml: in a clone of crdkit, install '.[upgrade]' in place of '.'\n")
