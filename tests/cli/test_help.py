"""The help output of every command."""

import re
import shlex
import subprocess
import sys
from pathlib import Path

import click
import pytest
from click.testing import CliRunner

from crdkit.apiserver.directories import default_data_directory
from crdkit.cli.main import COMMANDS, SUBCOMMANDS, main

LEAVES = [f"{name} {subcommand}".strip() for name in COMMANDS for subcommand in SUBCOMMANDS.get(name, [""])]


@pytest.mark.parametrize("name", ["", *LEAVES])
def test_help_has_examples_with_valid_arguments(name: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(click.Path, "convert", lambda _self, value, *_: Path(value))  # The files are imaginary.
    output = CliRunner().invoke(main, [*name.split(), "--help"]).output
    examples = re.findall(rf"^ +crdkit ({name}.*)$", output.partition("Examples:")[2], re.MULTILINE)
    assert examples
    assert output.partition("Examples:")[0].count("\n") < 60
    for arguments in map(shlex.split, examples):
        root, command = click.Context(main), main
        while isinstance(command, click.Group):
            command = command.get_command(root, arguments.pop(0))
        command.make_context(command.name, arguments, root).close()


@pytest.mark.parametrize(
    ("word", "suggestion"),
    [("valdate", "validate"), ("version", "--version"), ("migrate", "versions migrate-storage")],
)
def test_unknown_command_gets_a_suggestion(word: str, suggestion: str) -> None:
    result = CliRunner().invoke(main, [word])
    assert result.exit_code == 2
    assert f"Did you mean 'crdkit {suggestion}'?" in result.output


def command_named(name: str) -> click.Command:
    command = main
    for word in name.split():
        command = command.get_command(click.Context(main), word)
    return command


def options_of(name: str) -> set[str]:
    return {max(param.opts, key=len) for param in command_named(name).params if isinstance(param, click.Option)}


def test_the_commands_that_start_a_server_share_their_options() -> None:
    shared = {"--feature-gates", "--simulate", "--enable-admission-plugins", "--token-file", "--access-log"}
    only_for_serve = {"--host", "--http", "--memory", "--etcd-endpoints", "--tls-cert-file"}
    assert options_of("serve") >= shared | only_for_serve
    for name in ("run", "envtest"):
        assert options_of(name) & (shared | only_for_serve) == shared
    assert options_of("ui") & (shared | only_for_serve) == shared - {"--token-file"}


@pytest.mark.parametrize("name", LEAVES)
def test_help_describes_every_option(name: str) -> None:
    output = CliRunner().invoke(main, [*name.split(), "--help"]).output
    assert set(re.findall(r"(?m)^  (?:-\w, )?(--[a-z0-9-]+)", output)) >= options_of(name)


@pytest.mark.parametrize("name", LEAVES)
def test_help_has_no_generic_placeholders(name: str) -> None:
    output = CliRunner().invoke(main, [*name.split(), "--help"]).output
    assert not re.findall(r"\bTEXT\b|\bINTEGER\b|x[<>]=", output)


@pytest.mark.parametrize("arguments", ["lint --jobs=0", "serve --port=65536", "test --min-coverage=101"])
def test_number_must_be_in_range(arguments: str) -> None:
    result = CliRunner().invoke(main, arguments.split())
    assert result.exit_code == 2
    assert "is not in the range" in result.output


@pytest.mark.parametrize("value", ["600", "0", "-1s", "soon"])
def test_duration_needs_a_unit_and_a_positive_value(value: str) -> None:
    result = CliRunner().invoke(main, ["explore", "a.yaml", f"--time-limit={value}", "--", "true"])
    assert result.exit_code == 2
    assert "expected a duration such as 90s" in result.output


def test_top_level_help_groups_the_commands() -> None:
    output = CliRunner().invoke(main, ["--help"]).output
    assert "Run a server:\n  serve " in output
    assert re.findall(r"^  ([a-z]+)  ", output, re.MULTILINE) == list(COMMANDS)


@pytest.mark.parametrize(
    ("line", "expected"),
    [
        ("storage re", ["plain,restore", "plain,repair"]),
        ("--v", ["plain,--version"]),
        ("serve --mem", ["plain,--memory"]),
        ("serve --kube-version 1.34", ["plain,1.34"]),
        ("validate -o s", ["plain,sarif"]),
        *(
            (f"{words} ex", ["file,ex"])
            for words in ("ui", "lint", "test", "diff a", "validate --crds", "cel --schema")
        ),
    ],
)
def test_completion(line: str, expected: list[str]) -> None:
    env = {"_CRDKIT_COMPLETE": "bash_complete", "COMP_WORDS": f"crdkit {line}", "COMP_CWORD": str(len(line.split()))}
    assert CliRunner().invoke(main, env=env, prog_name="crdkit").output.split() == expected


@pytest.mark.parametrize("command", ["serve", "run", "envtest"])
def test_completion_keeps_the_trace_file(tmp_path: Path, command: str) -> None:
    trace = tmp_path / "trace.jsonl"
    trace.touch()
    words = shlex.join(["crdkit", command, "--trace-file", str(trace), "--kube-ver"])
    env = {"_CRDKIT_COMPLETE": "bash_complete", "COMP_WORDS": words, "COMP_CWORD": "4"}
    assert CliRunner().invoke(main, env=env, prog_name="crdkit").output.split() == ["plain,--kube-version"]
    assert trace.exists()


def test_help_shows_the_default_data_directory() -> None:
    assert (
        str(default_data_directory())
        in CliRunner().invoke(main, ["storage", "backup", "--help"], terminal_width=500).output
    )


@pytest.mark.slow
def test_top_level_help_imports_no_command() -> None:
    code = "import sys; from crdkit.cli.main import main; main(['--help'], standalone_mode=False); print(*sys.modules)"
    output = subprocess.run([sys.executable, "-c", code], capture_output=True, text=True, check=True).stdout
    assert COMMANDS["validate"] in output
    assert "crdkit.cli.commands" not in output


@pytest.mark.slow
def test_validating_a_built_in_object_imports_nothing_for_other_inputs() -> None:
    code = "import sys, atexit; atexit.register(lambda: print(*sys.modules)); import crdkit.__main__"
    manifest = '{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "a"}}'
    command = [sys.executable, "-c", code, "validate", "-"]
    output = subprocess.run(command, input=manifest, capture_output=True, text=True, check=True).stdout
    heavy = ("crdkit.cel", "crdkit.checkers.dry_run.crd", "crdkit.checkers.manifests.render.programs", "re2")
    assert not {*heavy, "cryptography", "httpx2", "uvicorn"} & set(output.split())


@pytest.mark.parametrize("name", ["", *SUBCOMMANDS, *LEAVES])
def test_short_help_fits_on_one_screen(name: str) -> None:
    output = CliRunner().invoke(main, [*name.split(), "-h"], terminal_width=78).output
    assert 3 < len(output.splitlines()) <= 24, output


@pytest.mark.parametrize("name", LEAVES)
def test_help_cites_only_options_of_its_command(name: str) -> None:
    command = main
    for word in name.split():
        command = command.get_command(click.Context(main), word)
    known = {flag for param in command.params for flag in (*param.opts, *param.secondary_opts)}
    output = CliRunner().invoke(main, [*name.split(), "--help"], terminal_width=5000).output
    cited = re.findall(r"(?<![\w-])--[a-z][a-z0-9-]*", output)
    assert {*cited, *command.common} - known == {"--help"}
