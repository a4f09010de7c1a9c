"""A command under crdkit does to the user's files what it would do without crdkit, or fails."""

import os
import random
import shutil
import subprocess
from pathlib import Path

import pytest

from tests.support.decoy import Decoy, Machine, Rights

pytestmark = pytest.mark.slow

SEEDS = int(os.environ.get("CRDKIT_FILE_SEEDS", "4"))
STEPS = 25
FILES = ("project/notes", ".docker/config.json", ".npmrc", ".netrc", ".kube/notes", ".kube/plugins/a")
COMMANDS = (
    "cp -r {source} {target}",
    "cp -a {source} {target}",
    "mv {source} {target}",
    "rm -r {source}",
    "rm -f {source}/*",
    "echo {number} > {target}",
    "echo {number} >> {target}",
    "sed -i s/^/{number}/ {source}",
    "mkdir -p {target}",
    "tar -C {source} -cf ~/archive .",
    "mkdir -p {target} && tar -C {target} -xf ~/archive",
)
WRAPPERS = ("crdkit run --", "crdkit envtest --allow-unused --")
KUBECONFIG = b"a kubeconfig"


def fill(home: Path) -> None:
    for name in FILES:
        (home / name).parent.mkdir(parents=True, exist_ok=True)
        (home / name).write_text(f"{name}\n")


def snapshot(home: Path) -> dict[str, bytes]:
    """Return the files outside crdkit's own directories. A command that reads a kubeconfig gets the test's."""
    paths = [path for path in home.rglob("*") if path.relative_to(home).parts[0] not in (".local", ".cache")]
    assert not any(path.is_symlink() for path in paths)
    files = {str(path.relative_to(home)): path.read_bytes() for path in paths if path.is_file()}
    files.pop("archive", None)  # It has times.
    return {name: KUBECONFIG if b"current-context" in content else content for name, content in files.items()}


def draw_steps(generator: random.Random, home: Path) -> tuple[list[str], list[dict[str, bytes]]]:
    """Return commands that succeed one after another in a home directory, and its files before and after each."""
    steps, states = [], [snapshot(home)]
    while len(steps) < STEPS:
        names = sorted({str(path.relative_to(home)) for path in home.rglob("*")} - {"archive"})
        source = generator.choice(names or ["new"])
        target = generator.choice([*names, *[f"{source}.bak", f"new{len(steps)}", f".kube/new{len(steps)}"] * 3])
        step = generator.choice(COMMANDS).format(source=f"~/{source}", target=f"~/{target}", number=len(steps))
        backup = shutil.copytree(home, home.with_name("backup"))
        if subprocess.run(
            ["sh", "-ec", step], env=os.environ | {"HOME": str(home)}, capture_output=True, check=False
        ).returncode:
            shutil.rmtree(home)
            backup.rename(home)
        else:
            shutil.rmtree(backup)
            steps.append(step)
            states.append(snapshot(home))
    return steps, states


@pytest.mark.parametrize("seed", range(SEEDS))
@pytest.mark.parametrize("mode", [*Rights, "nothing to hide"])
def test_each_file_ends_as_without_crdkit_or_is_untouched(mode: str, seed: int, decoy: Decoy, tmp_path: Path) -> None:
    machine = Machine(tmp_path, decoy, mode if mode in Rights else Rights.USER)
    fill(machine.home)
    if mode not in Rights:
        (machine.home / ".kube/config").unlink()
    generator = random.Random(f"{mode} {seed}")
    steps, states = draw_steps(generator, shutil.copytree(machine.home, tmp_path / "reference"))
    lines = [f"{{ {step}; }} || exit 1; echo >> progress" for step in steps]
    if mode is Rights.NO_MOUNTS:  # Most steps fail in an empty home directory, and none may do harm.
        lines = steps
    if seed % 2:
        lines.insert(generator.randrange(STEPS), "kill -KILL 0")
    (machine.project / "steps.sh").write_text("\n".join(lines))
    (machine.project / "progress").touch()

    wrapper = WRAPPERS[seed // 2 % 2]
    output = machine.run(f"{wrapper} sh steps.sh", TMPDIR=str(tmp_path)).stdout
    assert machine.run(f"{wrapper} true").returncode == 0  # It must not clean up after a kill either.

    done = len((machine.project / "progress").read_text())
    actual = snapshot(machine.home)
    # A step that fails at a kubeconfig may have done its work on the other files.
    allowed = states[done : done + (2 if mode in (Rights.ROOT, Rights.USER) else 1)]
    for name in {*actual, *states[done]}:
        assert actual.get(name) in [state.get(name) for state in allowed], (name, steps[: done + 1], output)
    if mode in Rights:
        assert any(decoy.url.encode() in path.read_bytes() for path in machine.home.rglob("config") if path.is_file())
    elif not seed % 2:
        assert done == STEPS


@pytest.mark.parametrize(
    "script",
    [
        'cp -r ~/project "$TMPDIR/" && cd "$TMPDIR/project" && rm -f *',
        "cp -r ~/.docker ~/.d; cp -a ~/.npmrc ~/.n; echo > ~/.docker/config.json; echo > ~/.npmrc; rm -rf ~/.docker; mv ~/.d ~/.docker; mv ~/.n ~/.npmrc",
    ],
    ids=["scratch copy", "backup"],
)
@pytest.mark.parametrize("rights", [None, Rights.NO_MOUNTS])
@pytest.mark.safety
def test_a_script_that_cleans_up_leaves_the_originals(
    rights: Rights, script: str, decoy: Decoy, tmp_path: Path
) -> None:
    machine = Machine(tmp_path, decoy, rights)
    fill(machine.home)
    before = snapshot(machine.home)
    (tmp_path / "tmp").mkdir()
    machine.run(["crdkit", "run", "--", "sh", "-c", script], TMPDIR=str(tmp_path / "tmp"))
    assert snapshot(machine.home) == before
