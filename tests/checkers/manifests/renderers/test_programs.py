"""Running the programs that render manifests."""

from __future__ import annotations

import sys

import pytest

from crdkit.checkers.manifests import documents
from crdkit.checkers.manifests.documents import DocumentError
from crdkit.checkers.manifests.renderers import programs


def run(code: str, *, allow_remote: bool = False) -> bytes:
    return programs.run([sys.executable, "-c", f"import os, sys, time; {code}"], allow_remote=allow_remote, hint="--x")


def test_downloads_are_blocked_unless_they_are_allowed(monkeypatch: pytest.MonkeyPatch) -> None:
    names = ["HTTP_PROXY", "HTTPS_PROXY", "http_proxy", "https_proxy", "NO_PROXY", "no_proxy", "GIT_ALLOW_PROTOCOL"]
    for name in names:
        monkeypatch.setenv(name, "*")
    code = f"print(*map(os.getenv, {names}))"
    assert run(code).split() == [*[b"http://127.0.0.1:0"] * 4, b"none"]
    assert run(code, allow_remote=True).split() == [b"*"] * 7


@pytest.mark.parametrize(
    ("code", "message"),
    [
        ("sys.exit('very\\n  bad')", r"failed: very bad \(if it needs options, use --x\)"),
        ("print('a' * 9)", "larger than 9 bytes"),
    ],
)
def test_failure(code: str, message: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(documents, "MAX_BYTES", 9)
    with pytest.raises(DocumentError, match=message):
        run(code)


def test_program_that_hangs_is_stopped(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(programs, "_TIMEOUT_SECONDS", 0.1)
    with pytest.raises(DocumentError, match="timed out"):
        run("time.sleep(60)")
