"""The values of ``--exec`` and ``--exec-allow``."""

from __future__ import annotations

import shutil

import pytest

from crdkit.simulation.programs.options import Programs, Route


def test_valid_values() -> None:
    programs = Programs.parse(["a/b:*=sh -c 'x=1 y'"], ["localhost:80", "db:5432=10.0.0.1:15432"])
    assert programs.commands == [("a/b:*", [shutil.which("sh"), "-c", "x=1 y"])]
    assert programs.routes == [Route("localhost", 80, "localhost", 80), Route("db", 5432, "10.0.0.1", 15432)]


@pytest.mark.parametrize("value", ["sh", "=sh", "image=", "image=no-such-program", "image=/etc/passwd", "image=sh '"])
def test_invalid_command(value: str) -> None:
    with pytest.raises(ValueError, match=r"IMAGE=COMMAND|not an executable|quotation"):
        Programs.parse([value], [])


@pytest.mark.parametrize("value", ["db", "db:0", "db:70000", "db:0=host:1", "a b:1", "db=host:1", "999.1.1.1:80"])
def test_invalid_route(value: str) -> None:
    with pytest.raises(ValueError, match=r"HOST:PORT|not permitted"):
        Programs.parse([], [value])
