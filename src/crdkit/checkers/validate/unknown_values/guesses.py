"""Finds the errors that an object has whatever its unknown values are, by trying several guesses for each.

An *unknown value* is a string with a variable that has no value, such as ``${SIZE}Gi``, or with a secret that is
encrypted or masked. An *attempt* sends the object with one guess for each unknown value. A guess of None leaves the
field out. The search changes one guess at a time, and keeps the attempt with which the server gets furthest.

An error of that attempt is dropped if it is about an unknown value, if its CEL rule reads one, or if it disappears with
other guesses. The guesses do not come from `samples`, because they must fit the known text around them, and built-in
kinds have their constraints in code rather than in a schema.
"""

import enum
from collections.abc import Awaitable, Callable, Iterable
from dataclasses import replace
from typing import Final, NamedTuple

from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.errors import ErrorKind
from crdkit.apimachinery.meta.paths import ROOT, FieldPath, scalars
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.values import deep_copy
from crdkit.checkers.dry_run.result import ValidationError, ValidationResult, check_of, says_rules_were_skipped
from crdkit.checkers.manifests.parse import variables
from crdkit.checkers.manifests.parse.documents import Document
from crdkit.checkers.validate.unknown_values import secrets

_TEXTS: Final = ("a", "0", "1", "1000", "1s", "10.0.0.1", "e30=", "{}")
"""Guesses that suit common strings: a name, numbers, a duration, an IP address, ``{}`` in base64, and JSON."""
_DATA_TEXTS: Final = ("e30=", "10.0.0.1", "1s", "1000", "1", "0", "a")
"""The guesses for ``data``, which in a Secret must be base64."""
_SCALARS: Final = (1, 0, 1000, True, False)
"""Guesses for a value that is nothing but a variable, and so may be a number or a Boolean."""
_CLASS_FIELDS: Final = ("priorityClassName", "runtimeClassName")
"""The fields that are left out, since any guess would name a class that does not exist."""
_KEY: Final = "unknown-key"
"""The only guess for a variable in the key of a map."""
_GAP: Final = "\udc00"
"""Marks the unknown parts of a string. No decoded string has this character, a lone surrogate."""
_MAX_SEARCHED: Final = 40
"""Bounds the requests for one object, in three ways. The number itself is arbitrary.

- Only the first 40 unknown values are searched. Later ones keep their first guess, and errors about them are still
  dropped.
- Only the first 40 related values, such as those of sibling fields, become guesses for a field.
- The values that errors name are added only while a field has fewer than twice as many guesses, which is 80.

If no guess fits, the server may stop before some of its checks, so that a real error is missed.
"""
_FIRST_UNIQUE_NUMBER: Final = 30_000
"""The start of a series that gives each unknown value one guess which no other value has.

The first unknown value gets 30000, the second 30001, and so on. For example, a Service with ``port: ${HTTP}`` and
``port: ${HTTPS}`` is rejected if both are guessed as 1. These numbers are valid as ports and as node ports.
"""


class _Progress(enum.IntEnum):
    """How far the server got with an object, best first. A bad guess can keep it from finding other errors."""

    ALL_CHECKS_RAN = enum.auto()
    RULES_DID_NOT_RUN = enum.auto()
    NOT_DECODED = enum.auto()


class Destination(NamedTuple):
    """How to send one object to its server, and the ``existing`` object that it updates (empty for a create)."""

    send: Callable[..., Awaitable[ValidationResult]]
    """Takes a manifest and the keyword ``final``, and returns the response. Only a final manifest may be stored."""
    existing: JsonObject


class _Attempt(NamedTuple):
    """The response to one set of guesses. ``caused`` has the errors that are evidently due to each guess."""

    guesses: dict[FieldPath, Json]
    result: ValidationResult
    caused: dict[FieldPath, list[ValidationError]]

    @property
    def progress(self) -> _Progress:
        """How far the server got.

        A value of the wrong type stops the server before validation. A create or an update of a built-in kind then gets
        400, and a server-side apply gets 500. Both count as not decoded.
        """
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
        """A summary that is equal for two attempts in which the server has presumably run the same checks.

        If an error is in one such attempt and not in the other, it depends on a guess. Between other attempts, its
        absence proves nothing: an invalid guess may have stopped the server before the CEL rule that gives the error.
        """
        nulls = [guess is None for guess in self.guesses.values()]
        return self.progress, set(self.caused), len(self.other_errors), nulls

    def rank(self, path: FieldPath) -> tuple[int, ...]:
        """Return a key that is lower for a better guess at ``path``.

        The server's progress counts first. Then a value is better than leaving the field out, and fewer errors are
        better.
        """
        return self.progress, self.guesses[path] is None, path in self.caused, len(self.caused), len(self.other_errors)


class Search:
    """Looks for the best guesses for the ``unresolved`` variables in a manifest, and for the secrets that it hides."""

    def __init__(self, document: Document, target: Destination) -> None:
        self._names = document.unresolved or frozenset()
        self._target = target
        self._manifest: JsonObject = self._with_guessed_keys(secrets.without_sops(document.value))
        hidden = secrets.hidden_values(document)
        self._known = dict(scalars(self._manifest))
        self._unknown: dict[FieldPath, list[str]] = {}
        """The known text around the unknown parts of each value."""
        for path, value in list(self._known.items()):
            if not isinstance(value, str) or path in (("apiVersion",), ("kind",)):
                continue
            marked = self._substituted(_GAP.join(hidden.get(path, [value])), _GAP)
            if _GAP in marked:
                self._unknown[path] = marked.split(_GAP)
                del self._known[path]
        self._attempts: list[_Attempt] = []
        self.fields = list(self._unknown)
        """The paths of the unknown values."""
        self.guessed = self._manifest
        """After `run`, the manifest with the best guesses."""

    async def run(self) -> ValidationResult:
        """Return the response to the best guesses, with only the errors that do not depend on them.

        The first guess is usually a string, so the server may be unable to decode a field such as ``replicas``. The
        search then starts again with null for each unknown value, since null fits any type. Only texts with spaces
        stay, which are strings in any case. If the server still cannot decode the object, a known value is to blame,
        and that response is returned with all its errors.
        """
        existing = dict(scalars(self._target.existing))
        candidates = {path: self._candidates(path, existing) for path in self._unknown}
        best = await self._try({path: guesses[0] for path, guesses in candidates.items()})
        if best.progress is _Progress.NOT_DECODED:  # A null can be decoded as any type.
            untyped = [path for path, guess in best.guesses.items() if not _has_spaces(guess)]
            best = await self._try(best.guesses | dict.fromkeys(untyped))
            if best.progress is _Progress.NOT_DECODED:
                return best.result
        # With another name or namespace than the existing object has, the request would no longer be an update.
        fixed = existing.keys() & {("metadata", "name"), ("metadata", "namespace")}
        searched = [path for path in candidates if path[-1] not in _CLASS_FIELDS and path not in fixed][:_MAX_SEARCHED]
        # There are two passes, because the best guess can depend on a later field. For example, a guess for
        # "minReplicas" can be validated only once "maxReplicas" has a valid number.
        for path in searched * 2:
            best = await self._improved(best, path, candidates[path])
        best = await self._without_unguessable(best)
        self.guessed = self._filled(best.guesses)
        await self._target.send(self.guessed, final=True)
        warnings = best.result.warnings
        if warnings:  # A warning that the manifest does not get as it is written may be about a guess.
            as_written = await self._target.send(self._manifest, final=False)
            warnings = [warning for warning in warnings if warning in as_written.warnings]
        return replace(best.result, errors=self._certain_errors(best), warnings=warnings)

    def _candidates(self, path: FieldPath, existing: dict[FieldPath, Json]) -> list[Json]:
        """Return the guesses for a field, in the order in which to try them.

        The existing object's value comes first, since the field may be immutable. Typical values follow. Last come the
        values of sibling fields and of fields with the same name, because a label may have to match a selector, for
        example.
        """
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
        """Return the ``values`` that the unknown value at ``path`` could have.

        For ``web-${ENV}``, those are the strings that begin with ``web-``. A bare variable fits any value without
        spaces.
        """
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
        """Return an attempt without the fields that no guess fits if that lets more checks run, or else ``best``.

        For example, no guess matches the pattern ``^id-[0-9]{9}$``, and an invalid object never reaches admission
        policies.
        """
        unfit = [path for path, errors in best.caused.items() if any(_is_about(error, path) for error in errors)]
        if not unfit:
            return best
        attempt = await self._try(best.guesses | dict.fromkeys(unfit))
        reaches_policies = not best.other_errors and not any(error.field for error in attempt.result.errors)
        if attempt.progress < best.progress or (attempt.progress is best.progress and reaches_policies):
            return attempt
        return best

    def _certain_errors(self, best: _Attempt) -> list[ValidationError]:
        """Return the errors of the best attempt that do not depend on a guess.

        Such an error is not about an unknown value or key, and every attempt with the same `_Attempt.signature` has it
        too. The remark that CEL rules were skipped is dropped if no other error is left.
        """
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
        """Send the manifest with some guesses, and record and return the attempt."""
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
        """Return a text with ``guess`` in place of each variable that has no value."""
        return variables.VARIABLE.sub(lambda match: guess if match["name"] in self._names else match[0], text)

    def _with_guessed_keys(self, value: Json) -> Json:
        """Return a value with `_KEY` in place of each variable without a value in the keys of its maps."""
        if isinstance(value, dict):
            return {self._substituted(key, _KEY): self._with_guessed_keys(item) for key, item in value.items()}
        return list(map(self._with_guessed_keys, value)) if isinstance(value, list) else value


def _named_values(error: ValidationError) -> list[str]:
    """Return the values that an error suggests as guesses: those of an enumeration, and the invalid value itself.

    For example, if a volume mount names the volume ``data`` that is not found, a volume's unknown name may be ``data``.
    """
    return [*check_of(error).supported, *([error.value] if isinstance(error.value, str) else [])]


def _is_about_guessed_key(error: ValidationError) -> bool:
    """Return whether `_KEY` is in the path of an error or in its invalid value, such as a map of labels."""
    return any(_KEY in str(part) for part in (*error.path, error.value))


def _has_spaces(guess: Json) -> bool:
    """Return whether a guess is a text with spaces, such as ``echo a`` for ``echo ${HOME}``.

    Such a value is a string whatever its variables are, so an error about its type is real.
    """
    return isinstance(guess, str) and " " in guess


def _is_about(error: ValidationError, path: FieldPath, guess: Json = None) -> bool:
    """Return whether an error is about the value at ``path``, for which ``guess`` was sent.

    There are three cases:

    - The error names that field, such as ``spec.replicas``.
    - The field was left out (``guess`` is None), and the error names a field inside it. For example, ``spec.tls`` was
      left out, and ``spec.tls.host`` is required.
    - The error names an enclosing field, and quotes the guess as the invalid value. For example, the server reports a
      bad value of one label at ``metadata.labels``.

    The server reports a Secret's ``stringData`` as ``data``.
    """
    if error.value == path[-1] and isinstance(error.value, str) and guess != error.value:
        return False  # The map's key is invalid, not its value.
    if _has_spaces(guess) and error.reason == ErrorKind.TYPE_INVALID.reason:
        return False
    own = (ROOT / "data").join(path[1:]) if path[0] == "stringData" else path
    if error.path == own or (guess is None and error.path.is_within(own)):
        return True
    return own.is_within(error.path) and error.value == str(guess)


def is_read(error: ValidationError, path: FieldPath, *, is_present: bool) -> bool:
    """Return whether the CEL rule or the policy that has caused an error may read the value at a path.

    ``is_present`` says whether the field was sent. If it was, a mere ``has()`` gives the same result for any value.
    """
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
    """Return what identifies an error across attempts. Its value counts only if it is a scalar.

    A list or a map may have a guess somewhere in it, and so differ between attempts.
    """
    value = error.value if isinstance(error.value, str | int | float) else None
    return error.field, error.reason, error.detail, value
