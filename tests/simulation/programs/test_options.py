"""The values of ``--exec`` and ``--exec-allow``."""

import shutil
from pathlib import Path

import pytest

from crdkit.options.syntax import parse_commands, parse_routes
from crdkit.simulation.programs.options import Route, resolve_commands, resolve_routes, split_pattern


def test_valid_values() -> None:
    commands = resolve_commands(parse_commands(["a/b:*=sh -c 'x=1 y'"]))
    assert commands == [("a/b:*", [shutil.which("sh"), "-c", "x=1 y"])]
    routes = resolve_routes(parse_routes(["localhost:80", "db:5432=10.0.0.1:15432"]))
    assert routes == [Route("localhost", 80, "localhost", 80), Route("db", 5432, "10.0.0.1", 15432)]


def test_command_can_be_a_path_or_a_list() -> None:
    commands = resolve_commands({"a": Path("/bin/sh"), "b": [Path("/bin/sh"), "x y"]})
    assert commands == [("a", ["/bin/sh"]), ("b", ["/bin/sh", "x y"])]


def test_repeated_pattern_takes_its_last_place() -> None:
    assert list(parse_commands(["a=first", "*=any", "a=last"]).items()) == [("*", "any"), ("a", "last")]


@pytest.mark.parametrize(
    "value",
    ["sh", "=sh", "image#=sh", "#name=sh", "image=", "image=no-such-program", "image=/etc/passwd", "image=sh '"],
)
def test_invalid_command(value: str) -> None:
    with pytest.raises(ValueError, match=r"IMAGE=COMMAND|expected an image|not an executable|quotation"):
        resolve_commands(parse_commands([value]))


@pytest.mark.parametrize("value", ["db", "db:0", "db:70000", "db:0=host:1", "a b:1", "db=host:1", "999.1.1.1:80"])
def test_invalid_route(value: str) -> None:
    with pytest.raises(ValueError, match=r"HOST:PORT|not permitted"):
        resolve_routes(parse_routes([value]))


@pytest.mark.parametrize(
    ("value", "message"),
    [
        ("no-such-host.invalid:6379", "cannot resolve no-such-host.invalid"),
        ("redis.argocd.svc:6379", "is a Service"),
        ("db:1=redis.argocd.svc.cluster.local:6379", "is a Service"),
        ("0.0.0.0:80=localhost:80", "cannot reach anything"),
        ("240.128.0.1:80=localhost:80", "cannot reach anything"),
    ],
)
def test_route_that_cannot_work(value: str, message: str) -> None:
    with pytest.raises(ValueError, match=message):
        resolve_routes(parse_routes([value]))


def test_pattern_with_a_container() -> None:
    assert (split_pattern("a/b:*#main"), split_pattern("a@sha256:*")) == (("a/b:*", "main"), ("a@sha256:*", None))
