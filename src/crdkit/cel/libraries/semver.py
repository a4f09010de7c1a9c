"""The Kubernetes semver library: ``semver('1.2.3').isLessThan(semver('1.10.0'))``."""

from typing import Final

from crdkit.cel.costs import fixed, traversal
from crdkit.cel.declarations import Library
from crdkit.cel.errors import EvaluationError, succeeds
from crdkit.cel.libraries.semver_parser import SEMVER, Semver, SemverError, parse, parse_normalized
from crdkit.cel.types import BOOL, INT, STRING

LIBRARY: Final = Library("kubernetes.Semver")
LIBRARY.equality(SEMVER, fixed(1))


@LIBRARY.function("semver", (STRING,), SEMVER, cost=traversal(0))
@LIBRARY.function("semver", (STRING, BOOL), SEMVER, cost=traversal(0))
def semver(string: str, normalize: bool = False) -> Semver:
    """Parse a version, optionally normalizing it first: ``v1.02`` becomes ``1.2.0``."""
    try:
        return parse_normalized(string) if normalize else parse(string)
    except SemverError as error:
        raise EvaluationError(str(error)) from error


def _signed(number: int) -> int:
    """Convert a part of a version number to a CEL int, overflowing as in Go: ``2**64 - 1`` becomes -1."""
    return number - 2**64 if number >= 2**63 else number


LIBRARY.function("isSemver", (STRING, BOOL), BOOL, cost=traversal(0))(succeeds(semver, EvaluationError))
LIBRARY.function("isSemver", (STRING,), BOOL, cost=traversal(0))(succeeds(semver, EvaluationError))
LIBRARY.member("compareTo", (SEMVER, SEMVER), INT)(Semver.compare)
LIBRARY.member("major", (SEMVER,), INT)(lambda version: _signed(version.numbers[0]))
LIBRARY.member("minor", (SEMVER,), INT)(lambda version: _signed(version.numbers[1]))
LIBRARY.member("patch", (SEMVER,), INT)(lambda version: _signed(version.numbers[2]))
LIBRARY.member("isGreaterThan", (SEMVER, SEMVER), BOOL)(lambda left, right: left.compare(right) > 0)
LIBRARY.member("isLessThan", (SEMVER, SEMVER), BOOL)(lambda left, right: left.compare(right) < 0)
