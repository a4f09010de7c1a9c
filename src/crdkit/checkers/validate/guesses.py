"""Finds the errors that an object has whatever its unknown values are, by trying several guesses for each.

An error is left out if it is in an unknown field, if a guess changes it, or if its CEL rule reads an unknown field.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable
from dataclasses import replace
from typing import Final, NamedTuple, Protocol, TypeAlias

from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.values import deep_copy
from crdkit.checkers.dry_run.result import ValidationError, ValidationResult
from crdkit.checkers.manifests import lines, variables
from crdkit.checkers.manifests.causes import field_path, scalars
from crdkit.checkers.validate.results import RULES_NOT_CHECKED
from crdkit.checkers.validate.rule_reads import Rule, may_depend_on

_Path: TypeAlias = tuple[str | int, ...]
_CIPHERTEXT: Final = re.compile(r"ENC\[AES256_GCM,[^\]]*+\]")
_TEXTS: Final = ("a", "0", "1", "1000", "1s", "10.0.0.1", "e30=", "{}")
_SCALARS: Final = (1, 0, 1000, True, False)
_KEY: Final = "unknown-key"
_GAP: Final = "\udc00"  # No decoded string has a lone surrogate.
_MAX_SEARCHED: Final = 40
"""The number of unknown values for which more than one guess is tried."""
_ALL_CHECKS_RAN, _RULES_DID_NOT_RUN, _NOT_DECODED = range(3)


class Send(Protocol):
    """Sends a manifest to the server. Only the ``final`` one may be stored."""

    async def __call__(self, manifest: JsonObject, *, final: bool) -> ValidationResult:
        """Return the server's response."""


class Target(NamedTuple):
    """The server for one object, the CEL rules that may apply to the object, and the object that it updates."""

    send: Send
    rules: Callable[[], Iterable[Rule]]
    existing: JsonObject


class _Trial(NamedTuple):
    """The response to one set of guesses. ``blamed`` has the errors that are evidently due to each guess."""

    guesses: dict[_Path, Json]
    result: ValidationResult
    blamed: dict[_Path, list[ValidationError]]

    @property
    def depth(self) -> int:
        """How early the server stopped. A bad guess can keep it from finding other errors."""
        if self.result.code in (400, 500):
            return _NOT_DECODED
        is_cut_short = any(RULES_NOT_CHECKED in error.message for error in self.result.errors)
        return _RULES_DID_NOT_RUN if is_cut_short else _ALL_CHECKS_RAN

    @property
    def other_errors(self) -> list[ValidationError]:
        """The errors that are not blamed on a guess."""
        return [error for error in self.result.errors if not any(error in errors for errors in self.blamed.values())]

    def rank(self, path: _Path) -> tuple[int, ...]:
        """Return a key that is lower for a better guess at ``path``. A null is a last resort."""
        return self.depth, self.guesses[path] is None, path in self.blamed, len(self.blamed), len(self.other_errors)

    def is_like(self, other: _Trial) -> bool:
        """Return whether two trials have the same faults, so that neither can have stopped earlier than the other."""
        left, right = (
            (it.depth, it.blamed.keys(), len(it.other_errors), [guess is None for guess in it.guesses.values()])
            for it in (self, other)
        )
        return left == right


class Search:
    """Looks for the best guesses for the variables ``names`` in a manifest, and for its encrypted values."""

    def __init__(
        self, manifest: JsonObject, names: frozenset[str], target: Target, *, is_encrypted: bool = False
    ) -> None:
        self._names, self._target = names, target
        self._manifest: JsonObject = self._with_guessed_keys(manifest)
        self._known = dict(scalars(self._manifest))
        self._unknown: dict[_Path, list[str]] = {}
        """The known text around the unknown parts of each value."""
        for path, value in list(self._known.items()):
            if isinstance(value, str) and path not in (("apiVersion",), ("kind",)):
                marked = _GAP if is_encrypted and _CIPHERTEXT.fullmatch(value) else self._guess(value, _GAP)
                if _GAP in marked:
                    self._unknown[path] = marked.split(_GAP)
                    del self._known[path]
        self._rules: list[Rule] = []
        self._trials: list[_Trial] = []
        self.fields = list(map(field_path, self._unknown))
        """The paths of the unknown values."""

    async def run(self) -> ValidationResult:
        """Return the response to the best guesses, with only the errors that do not depend on them."""
        self._rules, existing = list(self._target.rules()), dict(scalars(self._target.existing))
        candidates = {path: self._candidates(path, existing) for path in self._unknown}
        best = await self._try({path: guesses[0] for path, guesses in candidates.items()})
        if best.depth == _NOT_DECODED:  # A null can be decoded as any type.
            best = await self._try({path: it if _is_text(it) else None for path, it in best.guesses.items()})
            if best.depth == _NOT_DECODED:
                return best.result
        for path in list(candidates)[:_MAX_SEARCHED] * 2:  # Twice, because the best guess can depend on later fields.
            best = await self._improved(best, path, candidates[path])
        best = await self._without_unguessable(best)
        await self._target.send(self._filled(best.guesses), final=True)
        # Other warnings may be about a guess.
        warnings = [warning for warning in best.result.warnings if "deprecated" in warning]
        return replace(best.result, errors=self._certain_errors(best), warnings=warnings)

    def _candidates(self, path: _Path, existing: dict[_Path, Json]) -> list[Json]:
        """Return the values to try in a field: its present one, typical ones, and those of fields that it may match."""
        texts = _TEXTS[::-1][1:] if path[0] == "data" else _TEXTS  # A Secret's data must be base64.
        parts, unique = self._unknown[path], 30_000 + self.fields.index(field_path(path))
        related = [it for at, it in self._known.items() if at[-1] == path[-1] or at[:-1] == path[:-1]]
        return [
            *self._fitting(path, [existing[path]] if path in existing else []),
            *(text.join(parts) if any(parts) else text for text in texts),
            *self._fitting(path, [*_SCALARS, unique, *related[:_MAX_SEARCHED]]),
        ]

    def _fitting(self, path: _Path, values: Iterable[Json]) -> list[Json]:
        """Return the values that have the known start and end of an unknown one."""
        start, *_, end = parts = self._unknown[path]
        if not any(parts):
            return [value for value in values if not _is_text(value)]
        return [it for it in values if isinstance(it, str) and it.startswith(start) and it.endswith(end)]

    async def _improved(self, best: _Trial, path: _Path, guesses: list[Json]) -> _Trial:
        """Try the guesses for one field until the object is accepted with one of them, and return the best trial."""
        for guess in guesses:  # The list grows by the values that errors name, such as those of an enum.
            if best.result.accepted and best.guesses[path] is not None:
                break
            trial = await self._try(best.guesses | {path: guess})
            best = trial if trial.rank(path) < best.rank(path) else best
            named = self._fitting(path, dict.fromkeys(re.findall(r'"([\w./-]++)"', trial.result.message)))
            guesses += [value for value in named if value not in guesses][: max(0, 2 * _MAX_SEARCHED - len(guesses))]
        return best

    async def _without_unguessable(self, best: _Trial) -> _Trial:
        """Leave out the fields that no guess fits, if that lets the server run more of its checks."""
        if best.result.code == 403 and not self._certain_errors(best):  # A guessed class is missing, for example.
            words = best.result.message.replace('"', " ").split()
            # A null leaves out a field, but in a list it is an empty item.
            named = [path for path, guess in best.guesses.items() if guess in words and isinstance(path[-1], str)]
            best = await self._try(best.guesses | dict.fromkeys(named))
        if not (unfit := [path for path, errors in best.blamed.items() if any(_is_about(it, path) for it in errors)]):
            return best
        trial = await self._try(best.guesses | dict.fromkeys(unfit))
        reaches_policies = not best.other_errors and not any(error.path for error in trial.result.errors)
        return trial if trial.depth < best.depth or (trial.depth == best.depth and reaches_policies) else best

    def _certain_errors(self, best: _Trial) -> list[ValidationError]:
        alike = (set(map(_identity, trial.result.errors)) for trial in self._trials if trial.is_like(best))
        constant = set.intersection(*alike)
        errors = [error for error in best.other_errors if _identity(error) in constant and _KEY not in str(error)]
        return [] if all(RULES_NOT_CHECKED in error.message for error in errors) else errors

    async def _try(self, guesses: dict[_Path, Json]) -> _Trial:
        result = await self._target.send(self._filled(guesses), final=False)
        blamed: dict[_Path, list[ValidationError]] = {}
        for error in result.errors:
            for path, guess in guesses.items():
                if _is_about(error, path, guess) or may_depend_on(
                    error, path, self._rules, is_present=guess is not None
                ):
                    blamed.setdefault(path, []).append(error)
        self._trials.append(_Trial(guesses, result, blamed))
        return self._trials[-1]

    def _filled(self, guesses: dict[_Path, Json]) -> JsonObject:
        result: JsonObject = deep_copy(self._manifest)
        for path, value in guesses.items():
            parent: Json = result
            for part in path[:-1]:
                parent = parent[part]
            parent[path[-1]] = value
        return result

    def _guess(self, text: str, guess: str) -> str:
        return variables.VARIABLE.sub(lambda match: guess if match["name"] in self._names else match[0], text)

    def _with_guessed_keys(self, value: Json) -> Json:
        if isinstance(value, dict):
            return {self._guess(key, _KEY): self._with_guessed_keys(item) for key, item in value.items()}
        return [self._with_guessed_keys(item) for item in value] if isinstance(value, list) else value


def _is_text(guess: Json) -> bool:
    """Return whether a guess has several words. A variable in such a text cannot give it another type."""
    return isinstance(guess, str) and " " in guess


def _is_about(error: ValidationError, path: _Path, guess: Json = None) -> bool:
    """Return whether an error is in a field, or in an enclosing map and names the field's ``guess``."""
    if guess != str(path[-1]) and error.message.startswith(f'Invalid value: "{path[-1]}": '):
        return False  # The fault is in the key.
    if _is_text(guess) and error.reason == "FieldValueTypeInvalid":
        return False
    own = ".".join(map(str, path)).replace("stringData.", "data.", 1) + "."
    reported = re.sub(r"\]?\.|\]?\[", ".", lines.error_path(error.path, error.message)).removesuffix("]") + "."
    is_inside = reported.startswith(own) if guess is None else reported == own  # A longer key can start like this one.
    return is_inside or (own.startswith(reported) and f'Invalid value: "{guess}"' in error.message)


def _identity(error: ValidationError) -> tuple[str, str]:
    """Return the path and the message of an error, without a list or object that it prints, which may have a guess."""
    value = error.message.partition(" value: ")[2]
    is_composite = not value.startswith('"') and any(bracket in value.partition(":")[0] for bracket in "{[")
    end = max(error.message.rfind("}: "), error.message.rfind("]: ")) if is_composite else -1
    return error.path, error.message[end + 1 :]
