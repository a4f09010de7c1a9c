"""A backtracking match holds the GIL, so one slow pattern would let a single request freeze the server."""

import subprocess
import sys
from pathlib import Path

import pytest

pytestmark = [
    pytest.mark.slow,
    pytest.mark.skipif(sys.platform == "win32", reason="needs a CPU timer"),
    pytest.mark.timeout(600),
]

SAMPLE = r"""import re
EXPONENTIAL = re.compile(r"(?:\d+\.?\d*s)+").fullmatch
QUADRATIC_IF_SEARCHED = re.compile(rb"0+x").search
def never_called(s): return re.match(r"id=0*0*+$", s)
def dynamic(p): return re.compile(p)
def helper(p): return re.compile(p).fullmatch
THROUGH_HELPER = helper("(a+)+")
POSSESSIVE = re.compile("(?>ab?c)*+").match
LINEAR = re.compile(r"\d+x")
def anchored(s): return LINEAR.match(s)
LINEAR_BUT_COSTLY = re.compile(r"a(?=\S{1,500}@)").search
QUADRATIC_BUT_CHEAP = re.compile("password=[^&]*+&").search
"""


def audit(*arguments: Path) -> subprocess.CompletedProcess[str]:
    command = [sys.executable, "-m", "scripts.regex_audit", *arguments]
    return subprocess.run(command, capture_output=True, text=True, check=False, cwd=Path(__file__).parents[2])


def test_every_pattern_runs_in_linear_time() -> None:
    result = audit()
    assert result.returncode == 0, result.stdout + result.stderr


def test_audit_reports_slow_and_dynamic_patterns(tmp_path: Path) -> None:
    (tmp_path / "sample").mkdir()
    (tmp_path / "sample" / "__init__.py").write_text(SAMPLE)
    result = audit(tmp_path / "sample")
    assert result.returncode == 1
    assert sorted(int(line.split(":")[1]) for line in result.stdout.splitlines()[:-1]) == [2, 3, 4, 5, 6, 12]
