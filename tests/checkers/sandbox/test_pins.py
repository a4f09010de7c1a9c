"""The versions that a checkout pins for a version manager."""

from pathlib import Path

import pytest

from crdkit.checkers.sandbox import pins
from crdkit.checkers.sandbox.pins import Pin
from tests.support.checkers.repository import needs_links, write


def found(name: str = "helm") -> Pin | None:
    return pins.find(name, Path.cwd())


@pytest.mark.parametrize(
    ("text", "line"),
    [
        ("[tools]\nhelm = '3.19.0'", "helm 3.19.0\n"),
        ('[tools]\n  "aqua:helm/helm" = "v4.0.0-rc.1"', "aqua:helm/helm v4.0.0-rc.1\n"),
        ('tools.helm = ["3", "4"]', "helm 3\n"),
        ('[tools.helm]\nversion = "latest"\npostinstall = "evil"', "helm latest\n"),
        ('[vars]\nhelm = "1"\n[tools]\nhelm-docs = "2"\nhelm = {version = "3.19"}', "helm 3.19\n"),
    ],
)
def test_a_pin_has_only_the_tool_and_the_version(text: str, line: str) -> None:
    write({"mise.toml": text, ".tool-versions": "helm 1", "../mise.toml": "tools.helm = '2'"})
    pin = found()
    assert pin
    assert (pin.file, pin.line) == (Path.cwd() / "mise.toml", line)


@pytest.mark.parametrize(
    "entry",
    [
        'helm = "path:./evil"',
        'helm = "ref:main"',
        'helm = "3.19.0/../../evil"',
        'helm = "3..1"',
        'helm = "3\\nhelm path:evil"',
        'helm = "3 path:evil"',
        "helm = \"3{{exec(command='evil')}}\"",
        'helm = {path = "evil"}',
        "helm = []",
        '"ubi:evil/helm" = "3"',
        '"asdf:helm/helm" = "3"',
        '"asdf:https://example.com/asdf-helm" = "3"',
        '"github:helm/helm[api_url=https://example.com]" = "3"',
        '"aqua:helm/helm/../../evil/helm" = "3"',
    ],
)
def test_an_unsafe_pin_is_not_passed_on(entry: str) -> None:
    write({"mise.toml": f"[tools]\n{entry}"})
    pin = found()
    assert pin
    assert (pin.line, pin.allows("3.19.0", is_default=False)) == ("", False)


@pytest.mark.parametrize("text", ["[tools", "tools = 1", "a = " + "[\n" * 9000, "a." * 30_000 + "a = 1"], ids=len)
def test_a_hostile_file_has_no_pin(text: str) -> None:
    write({"mise.toml": text})
    assert found() is None


@needs_links
def test_a_link_is_not_read() -> None:
    write({"../outside": "helm 3"})
    Path(".tool-versions").symlink_to("../outside")
    assert found() is None


@pytest.mark.parametrize(("version", "expected"), [("3", True), ("v3.19.0", True), ("3.1", False), ("4", False)])
def test_a_version_is_compared_by_its_components(version: str, *, expected: bool) -> None:
    assert Pin(Path(), "helm", version).allows("3.19.0+build", is_default=True) is expected
