"""The values of ``--exec`` and ``--exec-allow``."""

from __future__ import annotations

import shutil

import pytest

from crdkit.simulation.programs.options import Programs, Route, parse_commands, parse_routes


def test_valid_values() -> None:
    programs = Programs.create(
        parse_commands(["a/b:*=sh -c 'x=1 y'"]), parse_routes(["localhost:80", "db:5432=10.0.0.1:15432"])
    )
    assert programs.commands == [("a/b:*", [shutil.which("sh"), "-c", "x=1 y"])]
    assert programs.routes == [Route("localhost", 80, "localhost", 80), Route("db", 5432, "10.0.0.1", 15432)]


def test_repeated_pattern_takes_its_last_place() -> None:
    assert list(parse_commands(["a=first", "*=any", "a=last"]).items()) == [("*", "any"), ("a", "last")]


@pytest.mark.parametrize("value", ["sh", "=sh", "image=", "image=no-such-program", "image=/etc/passwd", "image=sh '"])
def test_invalid_command(value: str) -> None:
    with pytest.raises(ValueError, match=r"IMAGE=COMMAND|not an executable|quotation"):
        Programs.create(parse_commands([value]), {})


@pytest.mark.parametrize("value", ["db", "db:0", "db:70000", "db:0=host:1", "a b:1", "db=host:1", "999.1.1.1:80"])
def test_invalid_route(value: str) -> None:
    with pytest.raises(ValueError, match=r"HOST:PORT|not permitted"):
        Programs.create({}, parse_routes([value]))
