"""The home directory for a machine on which crdkit cannot mount."""

import os
import subprocess
from pathlib import Path

import pytest

from crdkit.simulation.supervision.linked_home import HOMES, LinkedHome, reserved


@pytest.fixture
def home(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    for name in ("GOPATH", "GOENV", "XDG_CONFIG_HOME"):
        monkeypatch.delenv(name, raising=False)
    (tmp_path / "go").touch(0o755)
    monkeypatch.setenv("PATH", str(tmp_path))
    (tmp_path / "home").mkdir()
    return tmp_path / "home"


def use(home: Path):
    return reserved(home, home.with_name("kube"), fallback=home.with_name("fallback"))


def test_runs_at_the_same_time_have_their_own_directories_and_later_ones_reuse_them(home: Path) -> None:
    with use(home) as first, use(home) as second:
        assert [first.variables["HOME"], second.variables["HOME"]] == [f"{home / HOMES}/0", f"{home / HOMES}/1"]
    with use(home) as third:
        assert third.variables == first.variables
    assert [path.name for path in home.iterdir()] == [".local"]


def test_a_program_that_go_installs_for_the_first_time_is_below_home_at_once(home: Path) -> None:
    with use(home) as linked:
        assert linked.variables["GOPATH"] == str(home / "go")
        (home / "go/tool").touch()
        assert Path(linked.variables["HOME"], "go/tool").exists()


def test_a_saved_gopath_is_not_overridden(home: Path) -> None:
    (home / ".config/go").mkdir(parents=True)
    (home / ".config/go/env").write_text("GOPROXY=off\nGOPATH=/elsewhere\n")
    with use(home) as linked:
        assert "GOPATH" not in linked.variables


def test_a_directory_that_appears_on_both_sides_is_merged(home: Path) -> None:
    with use(home) as linked:
        for directory, name in ((home, "outer"), (Path(linked.variables["HOME"]), "inner")):
            (directory / ".npm/cache").mkdir(parents=True)
            (directory / ".npm/cache" / name).touch()
    assert {path.name for path in (home / ".npm/cache").iterdir()} == {"outer", "inner"}


def test_the_files_of_a_killed_run_are_recovered_without_replacing_newer_ones(
    home: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    (home / "kept").write_text("kept")
    LinkedHome(home / HOMES / "0", home, home.with_name("kube")).synchronize()
    for name in ("new", "both"):
        (home / HOMES / "0" / name).write_text("from the test")
        os.utime(home / HOMES / "0" / name, ns=(5, 5))
    (home / "both").write_text("later")
    with use(home):
        pass
    assert {path.name: path.read_text() for path in home.glob("[a-z]*")} == {
        "kept": "kept",
        "new": "from the test",
        "both": "later",
    }
    (aside,) = (home / HOMES).glob("replaced-*/both")
    assert aside.read_text() == "from the test"
    assert str(aside.parent) in capsys.readouterr().err


@pytest.mark.parametrize(
    ("scripts", "files", "aside"),
    [
        (["mv a a.bak; echo new > a"], {"a": "new", "a.bak": "a", "d/f": "f"}, {}),
        (["mv a a.bak; echo new > a; mv a.bak a"], {"a": "a", "d/f": "f"}, {}),
        (["mv a a.bak", "mv a.bak a"], {"a": "a", "d/f": "f"}, {}),
        (["mv a a.bak; echo new > a", "mv a.bak a"], {"a": "a", "d/f": "f"}, {"a": "new"}),
        (["mv a x; mv d a; mv x d"], {"d": "a", "a/f": "f"}, {}),
        (["mv d e; mkdir d; echo new > d/f"], {"a": "a", "d/f": "new", "e/f": "f"}, {}),
        (["rm -r d; mkdir d; echo g > d/g"], {"a": "a", "d/g": "g"}, {"d/f": "f"}),
        (["sed -i s/a/new/ a"], {"a": "new", "d/f": "f"}, {"a": "a"}),
        (["rm a"], {"a": "a", "d/f": "f"}, {}),
        (['ln -s "$(realpath a)" b; ln -s "$HOME/a" c'], {"a": "a", "b": "a", "c": "a", "d/f": "f"}, {}),
    ],
)
def test_no_content_is_lost(home: Path, scripts: list[str], files: dict[str, str], aside: dict[str, str]) -> None:
    def contents(directory: Path) -> dict[str, str]:
        paths = [*directory.glob("[a-z]*"), *directory.glob("[a-z]*/*")]
        return {str(path.relative_to(directory)): path.read_text().strip() for path in paths if path.is_file()}

    (home / "d").mkdir()
    (home / "a").write_text("a")
    (home / "d/f").write_text("f")
    for script in scripts:
        with use(home) as linked:
            variables = linked.variables | {"PATH": os.defpath}
            subprocess.run(["/bin/sh", "-ec", script], cwd=variables["HOME"], env=variables, check=True)
    assert contents(home) == files
    assert [contents(directory) for directory in (home / HOMES).glob("replaced-*")] == ([aside] if aside else [])


def test_a_missing_home_directory_is_not_created(home: Path) -> None:
    home.rmdir()
    with use(home) as linked:
        assert linked.variables["HOME"] == str(home.with_name("fallback"))
    assert not home.exists()
