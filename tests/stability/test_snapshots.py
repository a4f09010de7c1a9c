"""A public interface changes only together with its snapshot, and older baselines keep working."""

import sys

import pytest

from scripts import public_api
from tests.support.cli.commands import crdkit

pytestmark = pytest.mark.slow

ADVICE = (
    "run python -m scripts.public_api. A changed or removed line also needs an upgrade step in CHANGELOG.md; "
    "see the two promises in docs/stability.md"
)


@pytest.mark.parametrize("name", public_api.SNAPSHOTS)
def test_an_interface_matches_its_snapshot(name: str) -> None:
    assert public_api.render(name) == (public_api.DIRECTORY / name).read_text(encoding="utf-8"), ADVICE


@pytest.mark.parametrize(
    "command",
    ["validate old.yaml objects.yaml", "lint new.yaml", "diff old.yaml new.yaml", "test failing.test.yaml"],
)
def test_a_baseline_of_the_first_release_still_works(command: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(public_api.DIRECTORY / "inputs")
    arguments = command.split()
    assert crdkit(*arguments).exit_code == 1
    assert crdkit(*arguments, f"--baseline=../baselines/{arguments[0]}-0.1.json").exit_code == 0


def test_run_reads_the_rules_of_the_first_release_and_exits_as_its_command_does() -> None:
    rules = public_api.DIRECTORY / "inputs/simulation-rules-0.1.yaml"
    assert crdkit("run", "--simulation-rules", rules, "--", sys.executable, "-c", "raise SystemExit(7)").exit_code == 7


@pytest.mark.parametrize("command", ["explore", "versions test", "lint"])
def test_the_help_says_what_is_experimental(command: str) -> None:
    assert "experimental" in crdkit(*command.split(), "--help").stdout
