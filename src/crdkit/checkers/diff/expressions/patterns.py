"""Decides whether a changed ``pattern`` still matches every string that the old pattern did.

Both regular expressions are turned into state machines, which read the same strings side by side. The machines have
finitely many states, so the search can visit every combination. If none has a match for the old pattern only, the new
pattern is safe. Otherwise the string that led there is a counterexample. Karpenter 1.4 narrowed a pattern of its
NodePool by moving a parenthesis, so that ``1hx`` no longer matched.

Kubernetes uses Go's RE2 syntax, but the patterns are read with Python's parser. A pattern that the two may read
differently is not compared, and neither is a pattern with flags, word boundaries or non-ASCII characters.
"""

import functools
import importlib
import re
import string
import warnings
from collections import deque
from typing import Any, Final, NamedTuple

_PARSER: Final = importlib.import_module("re._parser")  # has no type stubs
_MAX_STATES: Final = 5000
"""The most states in one machine. It bounds the work for nested repeats, as in ``([a-z]{1,63}-){1,127}``."""
_MAX_STEPS: Final = 200_000
"""Beyond this many steps in one search, or `_MAX_STATES` states in one machine, nothing is proven.

The new pattern then counts as possibly stricter, so the change needs review unless it is proven breaking.
"""
_ALPHABET: Final = tuple(dict.fromkeys(string.ascii_letters + string.printable + "é" + "".join(map(chr, range(128)))))
"""The characters of counterexamples, readable ones first. Patterns are ASCII, so ``é`` represents all non-ASCII."""
_ALL: Final = frozenset(_ALPHABET)
_CATEGORIES: Final = {"DIGIT": string.digits, "SPACE": "\t\n\f\r ", "WORD": string.ascii_letters + string.digits + "_"}
"""The characters of RE2's classes for digits, white space and words. They are ASCII only, unlike Python's."""
_DIFFERS_IN_RE2: Final = re.compile(r"\[:\^?[a-z]{4,6}:\]|\{,|[{,]0\d|\(\?[^:P]|\\\d")
"""Syntax that Python and RE2 may read differently: ``[[:alpha:]]``, ``a{,3}``, ``a{01}``, ``(?i)`` and ``\\1``."""
_ANCHORS: Final = {"AT_BEGINNING": "^", "AT_BEGINNING_STRING": "^", "AT_END": "$"}
_MATCH: Final = 0
"""The number of the state in which a machine has found a match."""


class Inclusion(NamedTuple):
    """The result of checking that a new pattern matches every string that an old one matches.

    ``counterexample`` is a shortest string that only the old pattern matches, or with ``negate``, that both match. If
    the patterns are too complex to compare, it is None and ``proven`` is False.
    """

    proven: bool
    counterexample: str | None = None


class _Unsupported(Exception):
    """Raised for a regex that cannot be compared with another, because it is too large or uses unusual syntax."""


@functools.lru_cache(maxsize=128)
def check_inclusion(old: str, new: str, *, negate: bool = False, min_length: int = 0) -> Inclusion:
    """Check whether the regex ``new`` matches every string that ``old`` matches, or else find a counterexample.

    With ``negate``, check instead that ``new`` matches none of those strings. That proves that a CEL test such as
    ``self.startsWith('x')`` is always false for a field with the pattern ``old``. Strings that are shorter than
    ``min_length`` are left out. As in a schema, a pattern without anchors may match anywhere in a string.
    """
    try:
        old_machine, new_machine = _Automaton(old), _Automaton(new)
    except _Unsupported, re.error, OverflowError, RecursionError:
        return Inclusion(False)
    # Characters that are in the same character classes behave alike, so one of each group is enough.
    classes = {characters for automaton in (old_machine, new_machine) for characters, _ in automaton.moves.values()}
    representatives: dict[tuple[bool, ...], str] = {}
    for character in _ALPHABET:
        representatives.setdefault(tuple(character in members for members in classes), character)
    # The search is breadth first, so the first counterexample is a shortest one.
    pending = deque([("", old_machine.initial, new_machine.initial)])
    seen, steps = set(), 0
    while pending and steps < _MAX_STEPS:
        prefix, old_states, new_states = pending.popleft()
        steps += len(old_states) + len(new_states)
        anchors = "$" if prefix else "^$"
        is_valid = len(prefix) >= min_length and _MATCH in old_machine.close(old_states, anchors)
        if is_valid and (_MATCH in new_machine.close(new_states, anchors)) is negate:
            return Inclusion(False, prefix)
        # Up to min_length, the same states at another length are a different position in the search.
        length = min(len(prefix) + 1, min_length)
        for character in representatives.values():
            states = old_machine.advance(old_states, character), new_machine.advance(new_states, character)
            # Once the new pattern has matched, it matches every longer string too.
            if (length, states) not in seen and (negate or _MATCH not in states[1]):
                seen.add((length, states))
                pending.append((prefix + character, *states))
    return Inclusion(not pending)


class _Automaton:
    """A state machine (an NFA) that recognizes the strings containing a match of a regular expression.

    States are numbers, and the machine is in a set of them at a time. Reaching the state `_MATCH` means a match.
    """

    def __init__(self, pattern: str) -> None:
        if _DIFFERS_IN_RE2.search(pattern):
            raise _Unsupported
        self.moves: dict[int, tuple[frozenset[str], int]] = {_MATCH: (_ALL, _MATCH)}
        """For each state that reads a character: the characters that it accepts, and the next state."""
        self._jumps: list[tuple[str, list[int]]] = [("", [])]
        """For each state: the anchor that must hold there, if any, and the states that follow without a character."""
        with warnings.catch_warnings(action="ignore", category=FutureWarning):
            self._start = self._sequence(_PARSER.parse(pattern), _MATCH)
        self.initial = self.close(frozenset({self._start}), "^")

    def advance(self, states: frozenset[int], character: str) -> frozenset[int]:
        """Return the states that the machine is in after reading ``character`` in the given states.

        The start state is added each time, since a match may begin at any position.
        """
        moves = (self.moves[state] for state in states if state in self.moves)
        targets = {target for characters, target in moves if character in characters}
        return self.close(frozenset({_MATCH} if _MATCH in targets else {self._start, *targets}), "")

    def close(self, states: frozenset[int], anchors: str) -> frozenset[int]:
        """Return ``states`` plus every state of the regex machine that they lead to without reading a character.

        ``anchors`` says where the machine is in its input. It contains ``^`` at the start and ``$`` at the end.
        """
        reached, pending = set(states), list(states)
        while pending:
            anchor, targets = self._jumps[pending.pop()]
            if anchor in anchors:
                pending += (target for target in targets if target not in reached)
                reached.update(targets)
        return frozenset(reached)

    def _state(self, targets: list[int], anchor: str = "") -> int:
        """Add and return a state that leads to ``targets`` without reading a character, where ``anchor`` holds."""
        if len(self._jumps) > _MAX_STATES:
            raise _Unsupported
        self._jumps.append((anchor, targets))
        return len(self._jumps) - 1

    def _sequence(self, elements: Any, following: int) -> int:
        """Extend the state machine to match a sequence of regex elements, such as the three in ``ab*c``.

        Returns the state at the start of the sequence. After the sequence, the machine goes to the state
        ``following``.
        """
        for operator, argument in reversed(elements):
            following = self._element(operator.name, argument, following)
        return following

    def _element(self, operator: str, argument: Any, following: int) -> int:
        """Add the states for one element of a parsed regex, which lead to ``following``, and return the first."""
        match operator:
            case "AT" if argument.name in _ANCHORS:
                return self._state([following], _ANCHORS[argument.name])
            case "SUBPATTERN":
                return self._sequence(argument[-1], following)
            case "BRANCH":
                return self._state([self._sequence(branch, following) for branch in argument[1]])
            case "MAX_REPEAT" | "MIN_REPEAT":
                return self._repeat(following, *argument)
        state = self._state([])
        self.moves[state] = _characters(operator, argument), following
        return state

    def _repeat(self, following: int, minimum: int, maximum: int, body: Any) -> int:
        """Add the states for ``body{minimum,maximum}``, which lead to ``following``, and return the first.

        They are built from the end: a loop or the optional copies of ``body``, and then the required copies.
        """
        targets = [following]
        first = self._state(targets)
        if maximum == _PARSER.MAXREPEAT:
            targets.append(self._sequence(body, first))
        else:
            for _ in range(maximum - minimum):
                first = self._state([following, self._sequence(body, first)])
        for _ in range(minimum):
            first = self._sequence(body, first)
        return first


def _characters(operator: str, argument: Any) -> frozenset[str]:
    """Return the characters matched by a one-character regex element, such as ``.`` or ``[a-z]``.

    ``operator`` and ``argument`` are the element as Python's regex parser represents it.
    """
    match operator:
        case "ANY":
            return _ALL - {"\n"}
        case "LITERAL":
            return _characters("RANGE", (argument, argument))
        case "NOT_LITERAL":
            return _ALL - _characters("LITERAL", argument)
        case "RANGE" if argument[1] < 128:
            return frozenset(map(chr, range(argument[0], argument[1] + 1)))
        case "CATEGORY":
            members = frozenset(_CATEGORIES[argument.name.rpartition("_")[2]])
            return _ALL - members if "_NOT_" in argument.name else members
        case "IN" if argument[0][0].name == "NEGATE":
            return _ALL - _characters("IN", argument[1:])
        case "IN":
            return frozenset().union(*(_characters(member.name, value) for member, value in argument))
    raise _Unsupported
