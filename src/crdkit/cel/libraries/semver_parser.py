"""Semantic versions, parsed and ordered like github.com/blang/semver, which Kubernetes uses."""

import re
from typing import ClassVar, Final, override

from crdkit.apimachinery.gocompat.fmt import quote
from crdkit.cel.errors import no_such_overload
from crdkit.cel.types import Type, object_type
from crdkit.cel.values import MAX_UINT, Opaque, Value

SEMVER: Final = object_type("kubernetes.Semver")

type Identifier = tuple[bool, int, str]
"""The sort key of a pre-release identifier: whether it is alphanumeric, its number and its string."""

_UINT_DIGITS: Final = 20
_is_number: Final = re.compile("[0-9]*").fullmatch
_is_identifier: Final = re.compile("[0-9A-Za-z-]*").fullmatch


class SemverError(ValueError):
    """A string is not a semantic version; ``str()`` is kube-apiserver's message."""


class Semver(Opaque):
    """A version ``major.minor.patch-pre.release+build``. Comparisons ignore the build metadata."""

    __slots__ = ("build", "numbers", "pre")
    cel_type: ClassVar[Type] = SEMVER

    def __init__(self, numbers: tuple[int, int, int], pre: tuple[Identifier, ...], build: str) -> None:
        self.numbers = numbers
        self.pre = pre
        self.build = build

    @override
    def equals(self, other: Value) -> bool:
        if not isinstance(other, Semver):
            raise no_such_overload()
        return self.compare(other) == 0

    def compare(self, other: Semver) -> int:
        """Return -1, 0 or 1 by version precedence; a pre-release precedes its release."""
        left, right = (self.numbers, not self.pre, self.pre), (other.numbers, not other.pre, other.pre)
        return (left > right) - (left < right)

    def __str__(self) -> str:
        string = ".".join(map(str, self.numbers))
        if self.pre:
            string += "-" + ".".join(word if is_word else str(number) for is_word, number, word in self.pre)
        return f"{string}+{self.build}" if self.build else string


def parse(string: str) -> Semver:
    """Parse a semantic version. Raises `SemverError`."""
    if not string:
        raise SemverError("Version string empty")
    parts = string.split(".", 2)
    if len(parts) != 3:
        raise SemverError("No Major.Minor.Patch elements found")
    major, minor = _parse_number("Major", parts[0]), _parse_number("Minor", parts[1])
    rest, plus, build = parts[2].partition("+")
    patch, dash, pre = rest.partition("-")
    numbers = major, minor, _parse_number("Patch", patch)
    identifiers = tuple(map(_parse_identifier, pre.split("."))) if dash else ()
    if plus:
        _check_build(build)
    return Semver(numbers, identifiers, build)


def _parse_number(name: str, digits: str) -> int:
    if not _is_number(digits):
        raise SemverError(f"Invalid character(s) found in {name.lower()} number {quote(digits)}")
    if len(digits) > 1 and digits[0] == "0":
        raise SemverError(f"{name} number must not contain leading zeroes {quote(digits)}")
    return _parse_uint(digits)


def _parse_uint(digits: str) -> int:
    """Parse decimal digits with the error messages of Go's strconv.ParseUint."""
    if not digits:
        raise SemverError('strconv.ParseUint: parsing "": invalid syntax')
    if len(digits) > _UINT_DIGITS or int(digits) > MAX_UINT:
        raise SemverError(f"strconv.ParseUint: parsing {quote(digits)}: value out of range")
    return int(digits)


def _parse_identifier(string: str) -> Identifier:
    if not string:
        raise SemverError("Prerelease is empty")
    if _is_number(string):
        if len(string) > 1 and string[0] == "0":
            raise SemverError(f"Numeric PreRelease version must not contain leading zeroes {quote(string)}")
        return False, _parse_uint(string), ""
    if not _is_identifier(string):
        raise SemverError(f"Invalid character(s) found in prerelease {quote(string)}")
    return True, 0, string


def _check_build(build: str) -> None:
    for part in build.split("."):
        if not part:
            raise SemverError("Build meta data is empty")
        if not _is_identifier(part):
            raise SemverError(f"Invalid character(s) found in build meta data {quote(part)}")


def parse_normalized(string: str) -> Semver:
    """Parse a version, allowing a ``v`` prefix, missing numbers and leading zeros. Raises `SemverError`."""
    parts = [_strip_leading_zeros(part) for part in string.removeprefix("v").split(".", 2)]
    if len(parts) < 3:
        if "+" in parts[-1] or "-" in parts[-1]:
            raise SemverError("short version cannot contain PreRelease/Build meta data")
        parts += ["0"] * (3 - len(parts))
    return parse(".".join(parts))


def _strip_leading_zeros(part: str) -> str:
    if len(part.encode(errors="replace")) <= 1:
        return part
    stripped = part.lstrip("0")
    return stripped if stripped and stripped[0] in "0123456789" else "0" + stripped
