"""Finds the errors that an object has whatever its unknown values are, by trying several guesses for each.

An error is left out if it is in an unknown field, if a guess changes it, or if its CEL rule reads an unknown field.
The guesses do not come from `samples`, because they must fit the known text around them, and built-in kinds have their
constraints in code rather than in a schema.
"""

from __future__ import annotations

import enum
import re
from collections.abc import Awaitable, Callable, Iterable
from dataclasses import replace
from typing import Final, NamedTuple

from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.errors import ErrorKind
from crdkit.apimachinery.meta.paths import ROOT, FieldPath, scalars
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.values import deep_copy
from crdkit.checkers.dry_run.result import ValidationError, ValidationResult, check_of, says_rules_were_skipped
from crdkit.checkers.manifests import variables

_CIPHERTEXT: Final = re.compile(r"ENC\[AES256_GCM,[^\]]*+\]")
_TEXTS: Final = ("a", "0", "1", "1000", "1s", "10.0.0.1", "e30=", "{}")
_DATA_TEXTS: Final = ("e30=", "10.0.0.1", "1s", "1000", "1", "0", "a")
"""The guesses for ``data``, which in a Secret must be base64."""
_SCALARS: Final = (1, 0, 1000, True, False)
_CLASS_FIELDS: Final = ("priorityClassName", "runtimeClassName")
"""The fields that are left out, since any guess would name a class that does not exist."""
_KEY: Final = "unknown-key"
_GAP: Final = "\udc00"  # No decoded string has a lone surrogate.
_MAX_SEARCHED: Final = 40
"""The number of unknown values for which more than one guess is tried."""
_FIRST_UNIQUE_NUMBER: Final = 30_000
"""Numbers from here on are valid as ports and as node ports."""


class _Progress(enum.IntEnum):
    """How far the server got with an object, best first. A bad guess can keep it from finding other errors."""

    ALL_CHECKS_RAN = enum.auto()
    RULES_DID_NOT_RUN = enum.auto()
    NOT_DECODED = enum.auto()


class Target(NamedTuple):
    """The server for one object, and the object that it updates."""

    send: Callable[..., Awaitable[ValidationResult]]
    """Takes a manifest and the keyword ``final``. Only a final one may be stored."""
    existing: JsonObject


class _Attempt(NamedTuple):
    """The response to one set of guesses. ``caused`` has the errors that are evidently due to each guess."""

    guesses: dict[FieldPath, Json]
    result: ValidationResult
    caused: dict[FieldPath, list[ValidationError]]

    @property
    def progress(self) -> _Progress:
        """How far the server got."""
        if self.result.code in (400, 500):
            return _Progress.NOT_DECODED
        if any(says_rules_were_skipped(error) for error in self.result.errors):
            return _Progress.RULES_DID_NOT_RUN
        return _Progress.ALL_CHECKS_RAN

    @property
    def other_errors(self) -> list[ValidationError]:
        """The errors that are not evidently due to a guess."""
        caused = [error for errors in self.caused.values() for error in errors]
        return [error for error in self.result.errors if error not in caused]

    @property
    def signature(self) -> tuple[object, ...]:
        """A summary that is equal for two attempts if neither can have stopped earlier than the other."""
        nulls = [guess is None for guess in self.guesses.values()]
        return self.progress, set(self.caused), len(self.other_errors), nulls

    def rank(self, path: FieldPath) -> tuple[int, ...]:
        """Return a key that is lower for a better guess at ``path``. A null is a last resort."""
        return self.progress, self.guesses[path] is None, path in self.caused, len(self.caused), len(self.other_errors)


class Search:
    """Looks for the best guesses for the variables ``names`` in a manifest, and for its encrypted values."""

    def __init__(
        self, manifest: JsonObject, names: frozenset[str], target: Target, *, is_encrypted: bool = False
    ) -> None:
        self._names = names
        self._target = target
        self._manifest: JsonObject = self._with_guessed_keys(manifest)
        self._known = dict(scalars(self._manifest))
        self._unknown: dict[FieldPath, list[str]] = {}
        """The known text around the unknown parts of each value."""
        for path, value in list(self._known.items()):
            if not isinstance(value, str) or path in (("apiVersion",), ("kind",)):
                continue
            marked = self._substituted(value, _GAP)
            if is_encrypted and _CIPHERTEXT.fullmatch(value):
                marked = _GAP
            if _GAP in marked:
                self._unknown[path] = marked.split(_GAP)
                del self._known[path]
        self._attempts: list[_Attempt] = []
        self.fields = list(self._unknown)
        """The paths of the unknown values."""
        self.guessed = self._manifest
        """After `run`, the manifest with the best guesses."""

    async def run(self) -> ValidationResult:
        """Return the response to the best guesses, with only the errors that do not depend on them."""
        existing = dict(scalars(self._target.existing))
        candidates = {path: self._candidates(path, existing) for path in self._unknown}
        best = await self._try({path: guesses[0] for path, guesses in candidates.items()})
        if best.progress is _Progress.NOT_DECODED:  # A null can be decoded as any type.
            untyped = [path for path, guess in best.guesses.items() if not _has_spaces(guess)]
            best = await self._try(best.guesses | dict.fromkeys(untyped))
            if best.progress is _Progress.NOT_DECODED:
                return best.result
        fixed = existing.keys() & {("metadata", "name"), ("metadata", "namespace")}  # Another would make it a create.
        searched = [path for path in candidates if path[-1] not in _CLASS_FIELDS and path not in fixed][:_MAX_SEARCHED]
        for path in searched * 2:  # Twice, because the best guess can depend on later fields.
            best = await self._improved(best, path, candidates[path])
        best = await self._without_unguessable(best)
        self.guessed = self._filled(best.guesses)
        await self._target.send(self.guessed, final=True)
        warnings = best.result.warnings
        if warnings:  # Those that the manifest does not get as it is written may be about a guess.
            as_written = await self._target.send(self._manifest, final=False)
            warnings = [warning for warning in warnings if warning in as_written.warnings]
        return replace(best.result, errors=self._certain_errors(best), warnings=warnings)

    def _candidates(self, path: FieldPath, existing: dict[FieldPath, Json]) -> list[Json]:
        """Return the values to try in a field: its present one, typical ones, and those of fields that it may match."""
        if path[-1] in _CLASS_FIELDS and path not in existing:
            return [None]
        present = self._fitting(path, [existing[path]]) if path in existing else []
        parts = self._unknown[path]
        texts = _DATA_TEXTS if path[0] == "data" else _TEXTS
        typical = [text.join(parts) if any(parts) else text for text in texts]
        unique_number = _FIRST_UNIQUE_NUMBER + self.fields.index(path)
        related = [value for other, value in self._known.items() if other[-1] == path[-1] or other[:-1] == path[:-1]]
        return [*present, *typical, *self._fitting(path, [*_SCALARS, unique_number, *related[:_MAX_SEARCHED]])]

    def _fitting(self, path: FieldPath, values: Iterable[Json]) -> list[Json]:
        """Return the values that have the known start and end of an unknown one."""
        parts = self._unknown[path]
        if not any(parts):
            return [value for value in values if not _has_spaces(value)]
        strings = [value for value in values if isinstance(value, str)]
        return [string for string in strings if string.startswith(parts[0]) and string.endswith(parts[-1])]

    async def _improved(self, best: _Attempt, path: FieldPath, guesses: list[Json]) -> _Attempt:
        """Try the guesses for one field until the object is accepted with one of them, and return the best attempt."""
        for guess in guesses:  # The list grows by the values that errors name, such as those of an enum.
            if best.result.accepted and best.guesses[path] is not None:
                break
            attempt = await self._try(best.guesses | {path: guess})
            if attempt.rank(path) < best.rank(path):
                best = attempt
            named = [value for error in attempt.result.errors for value in _named_values(error)]
            for value in self._fitting(path, named):
                if value not in guesses and len(guesses) < 2 * _MAX_SEARCHED:
                    guesses.append(value)
        return best

    async def _without_unguessable(self, best: _Attempt) -> _Attempt:
        """Leave out the fields that no guess fits, if that lets the server run more of its checks."""
        unfit = [path for path, errors in best.caused.items() if any(_is_about(error, path) for error in errors)]
        if not unfit:
            return best
        attempt = await self._try(best.guesses | dict.fromkeys(unfit))
        reaches_policies = not best.other_errors and not any(error.field for error in attempt.result.errors)
        if attempt.progress < best.progress or (attempt.progress is best.progress and reaches_policies):
            return attempt
        return best

    def _certain_errors(self, best: _Attempt) -> list[ValidationError]:
        """Return the errors of an attempt that all comparable attempts have too, and that no guess has caused."""
        omitted = [path for path, guess in best.guesses.items() if guess is None and path[-1] not in _CLASS_FIELDS]
        if omitted and best.result.code == 403:  # Admission plugins name no field, and may require an omitted one.
            return []
        errors = [error for error in best.other_errors if not _is_about_guessed_key(error)]
        signature = best.signature
        for attempt in self._attempts:
            if attempt.signature == signature:
                identities = {_identity(error) for error in attempt.result.errors}
                errors = [error for error in errors if _identity(error) in identities]
        if all(says_rules_were_skipped(error) for error in errors):
            return []
        return errors

    async def _try(self, guesses: dict[FieldPath, Json]) -> _Attempt:
        result = await self._target.send(self._filled(guesses), final=False)
        caused: dict[FieldPath, list[ValidationError]] = {}
        for error in result.errors:
            for path, guess in guesses.items():
                if _is_about(error, path, guess) or is_read(error, path, is_present=guess is not None):
                    caused.setdefault(path, []).append(error)
        attempt = _Attempt(guesses, result, caused)
        self._attempts.append(attempt)
        return attempt

    def _filled(self, guesses: dict[FieldPath, Json]) -> JsonObject:
        result: JsonObject = deep_copy(self._manifest)
        for path, value in guesses.items():
            result = paths.replace(result, path, value)
        return result

    def _substituted(self, text: str, guess: str) -> str:
        return variables.VARIABLE.sub(lambda match: guess if match["name"] in self._names else match[0], text)

    def _with_guessed_keys(self, value: Json) -> Json:
        if isinstance(value, dict):
            return {self._substituted(key, _KEY): self._with_guessed_keys(item) for key, item in value.items()}
        return list(map(self._with_guessed_keys, value)) if isinstance(value, list) else value


def _named_values(error: ValidationError) -> list[str]:
    """Return the values that an error suggests: those of an enumeration, or a name that another field refers to."""
    return [*check_of(error).supported, *([error.value] if isinstance(error.value, str) else [])]


def _is_about_guessed_key(error: ValidationError) -> bool:
    """Return whether `_KEY` is in the path of an error or in its invalid value, such as a map of labels."""
    return any(_KEY in str(part) for part in (*error.path, error.value))


def _has_spaces(guess: Json) -> bool:
    """Return whether a guess has several words. A variable in such a text cannot give it another type."""
    return isinstance(guess, str) and " " in guess


def _is_about(error: ValidationError, path: FieldPath, guess: Json = None) -> bool:
    """Return whether an error is in a field, or in an enclosing map and has the field's ``guess`` as its value."""
    if error.value == path[-1] and isinstance(error.value, str) and guess != error.value:
        return False  # The fault is in the key.
    if _has_spaces(guess) and error.reason == ErrorKind.TYPE_INVALID.reason:
        return False
    own = (ROOT / "data").join(path[1:]) if path[0] == "stringData" else path
    if error.path == own or (guess is None and error.path.is_within(own)):
        return True
    return own.is_within(error.path) and error.value == str(guess)


def is_read(error: ValidationError, path: FieldPath, *, is_present: bool) -> bool:
    """Return whether the CEL rule or the policy that has caused an error may read the value at a path."""
    check = check_of(error)
    if not check.expressions:
        return False
    from crdkit.checkers.validate.unknown_values import cel_reads  # noqa: PLC0415 (start-up time)

    reads = cel_reads.find(check.expressions, check.variables)
    roots = {check.path}
    if check.policy and path[0] == "metadata":  # A pod gets its name and its namespace from its workload.
        roots.add(ROOT)
    return any(reads.includes(path[len(root) :], is_present=is_present) for root in roots if path.is_within(root))


def _identity(error: ValidationError) -> tuple[object, ...]:
    """Return the parts of an error apart from a list or an object as its value, which may have a guess."""
    value = error.value if isinstance(error.value, str | int | float) else None
    return error.field, error.reason, error.detail, value
