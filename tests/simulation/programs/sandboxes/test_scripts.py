"""A program gets the arguments that its container's inline script would pass."""

import subprocess

import pytest

from crdkit.simulation.programs.sandboxes.scripts import replaced_command

VARIABLES = {"PORT": "80", "FLAGS": " -a  -b ", "ODD": 'it\'s "$PORT"; `a`', "EMPTY": ""}
PARAMETERS = ["zero", "one", "two words"]


@pytest.mark.parametrize(
    "arguments",
    [
        "",
        "--verbose --bind=[::]:80",
        "--port=$PORT ${PORT}0 $MISSING",
        'x${FLAGS}y "$FLAGS" "$EMPTY" \'$PORT\'',
        '$ODD "$ODD"',
        "${MISSING:-info} ${EMPTY:-a} ${PORT:-1}",
        '"$@" $@ $0 "$2" $3',
        r'a\ b \$PORT "\$PORT \" \a" "^a$" "a;b" ' + "'*'",
        "--a \\\n  --b",
    ],
)
def test_arguments_are_those_that_a_shell_passes(arguments: str) -> None:
    script = f"exec /usr/bin/printf '%s\\0' first {arguments}"
    command = ["/bin/sh", "-c", script, *PARAMETERS]
    printed = subprocess.check_output(command, env=VARIABLES, text=True).split("\0")[:-1]
    assert replaced_command(["manager"], command, VARIABLES)[2:] == printed


@pytest.mark.parametrize(
    "command",
    [
        ["sh", "-c", "/manager -v"],
        ["", "sh", "-ec", "exec /manager -v 2>&1"],
        ["/bin/bash", "-c", "--", "/manager -v;"],
        ["env", "bash", "-euo", "pipefail", "-c", "/manager -v"],
        ["sh", "-c", "#!/bin/sh\nset -euo pipefail\n# Start it.\nexec /manager \\\n  -v\n"],
        ["/sbin/tini", "--", "sh", "-c", "/manager -v"],
        ["sh", "-c", 'exec "$@"', "--", "/manager", "-v"],
        ["tini", "-g", "-p", "SIGTERM", "--", "sh", "-c", "/manager -v"],
        ["sh", "-c", "exec tini -- /manager -v"],
        ["sh", "-c", "exec /usr/bin/env /manager -v"],
        ["/tini", "--", "/manager", "-v"],
        ["dumb-init", "--rewrite", "15:3", "env", "/manager", "-v"],
    ],
)
def test_ways_to_start_one_program(command: list[str]) -> None:
    assert replaced_command(["manager"], command, {}) == ["/manager", "-v"]


@pytest.mark.parametrize(
    "script",
    [
        "",
        ". /vault/secrets; exec /manager",
        "export A=b\n/manager",
        "A=b /manager",
        "exec env A=b /manager",
        "exec /usr/bin/env -i /manager",
        "sh -c '/manager -v'",
        ". /start.sh",
        "exit 1",
        "time /manager",
        "exec -a name /manager",
        "/migrate && /manager",
        "/manager | tee log",
        "/manager --id=$(hostname)",
        '/manager "`hostname`"',
        "/manager ${PORT%0}",
        "/manager $HOME/config",
        "/manager --id=$RANDOM",
        "/manager *.yaml",
        "/manager 'a",
    ],
)
def test_script_that_does_more_is_rejected_unless_it_is_run_or_skipped(script: str) -> None:
    command = ["sh", "-c", script]
    with pytest.raises(ValueError, match="more than one program with plain arguments"):
        replaced_command(["manager"], command, VARIABLES)
    for program in (["/bin/sh", "-c", "exec manager"], ["./start.sh"], ["/usr/bin/true"]):
        assert replaced_command(program, command, VARIABLES) == command


@pytest.mark.parametrize(
    "command",
    [
        ["/manager", "--shell", "/bin/sh", "-c", "config.yaml"],
        ["", "--shell", "bash", "-c", "config.yaml"],
        ["/manager", "run", "--", "sh", "-c", "worker x"],
        ["", "env", "--list"],
        ["", "env", "list"],
        ["env"],
    ],
)
def test_shell_or_launcher_that_starts_no_command_is_passed_on(command: list[str]) -> None:
    assert replaced_command(["manager"], command, {}) == command


@pytest.mark.parametrize("command", [["env", "A=b", "sh", "-c", "/manager $A"], ["tini", "env", "-i", "/manager"]])
def test_env_that_changes_variables_is_rejected_unless_it_is_run(command: list[str]) -> None:
    with pytest.raises(ValueError, match="more than one program with plain arguments"):
        replaced_command(["manager"], command, {})
    assert replaced_command([f"/usr/bin/{command[0]}"], command, {}) == command


def test_shell_replaces_the_one_behind_a_launcher() -> None:
    assert replaced_command(["sh"], ["tini", "--", "sh", "-c", "a; b"], {}) == ["sh", "-c", "a; b"]
    assert replaced_command(["sh"], ["env", "/start.sh"], {}) == ["env", "/start.sh"]
    assert replaced_command(["run.sh"], ["tini", "--", "/manager", "-v"], {}) == ["/manager", "-v"]


def test_expansion_is_bounded() -> None:
    with pytest.raises(ValueError, match="longer than"):
        replaced_command(["manager"], ["sh", "-c", "/manager " + "$A" * 10_000], {"A": "a" * 100_000})
