"""Regular expression searches with the semantics of Go's regexp package."""

from crdkit.apimachinery.gocompat import regexp
from crdkit.cel.errors import EvaluationError
from crdkit.cel.limits import check_time, reserve


class Pattern:
    """A compiled regular expression for CEL functions. An invalid pattern raises `EvaluationError`."""

    __slots__ = ("_regexp",)

    def __init__(self, pattern: str) -> None:
        check_time()
        try:
            self._regexp = regexp.compile_pattern(pattern)
        except regexp.PatternError as error:
            raise EvaluationError(str(error)) from error

    def matches(self, string: str) -> bool:
        """Return whether the pattern matches anywhere in a string."""
        return self._regexp.matches(string)

    def find(self, string: str) -> str:
        """Return the first match, or an empty string."""
        return "".join(self.find_all(string, 1))

    def find_all(self, string: str, limit: int = -1) -> list[str]:
        """Return the pattern's first ``limit`` matches in a string, or all of them if ``limit`` is negative.

        As in Go, an empty match directly after another match is skipped: ``a*`` in ``"aa"`` gives only ``["aa"]``.
        """
        encoded = string.encode("utf-8", "surrogatepass")
        matches: list[str] = []
        position, previous_end = 0, -1
        while len(matches) != limit and position <= len(encoded) and (span := self._regexp.search(encoded, position)):
            check_time()  # each search may scan the rest of the string
            start, end = span
            if end > start or start != previous_end:
                reserve(end - start + 8)
                matches.append(encoded[start:end].decode("utf-8", "replace"))
            previous_end = end
            position = end if end > position else _next_character(encoded, end)
        return matches


def _next_character(encoded: bytes, position: int) -> int:
    """Return the offset of the UTF-8 character after the one at ``position``."""
    position += 1
    while position < len(encoded) and encoded[position] & 0xC0 == 0x80:
        position += 1
    return position
