"""Validates objects in which some values are unknown: encrypted with SOPS, or variables without a value.

An unknown value is replaced with each of several guesses. An error elsewhere in the object is reported only if no
guess avoids it.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Final, NamedTuple, Protocol, TypeAlias

from crdkit.gocompat import json
from crdkit.manifests import lines, variables
from crdkit.manifests.documents import Document
from crdkit.meta.types import Json, JsonObject
from crdkit.meta.values import deep_copy
from crdkit.offline.dry_run.result import ValidationError, ValidationResult
from crdkit.offline.validate.results import RULES_NOT_CHECKED

ENCRYPTED: Final = "encrypted with SOPS"
_WORD: Final = re.compile(r"\w+")
_UNRESOLVED: Final = "variable without a value"
_ASSUMED: Final = "variable substitution assumed"
_Path: TypeAlias = tuple[str | int, ...]
_CIPHERTEXT: Final = re.compile(r"ENC\[AES256_GCM,[^\]]*+\]")
_TEXTS: Final = ("a", "1", "1s", "10.0.0.1", "e30=", "{}")
_SCALARS: Final = (1, True, None)
_MAX_SEARCHED: Final = 40
"""The number of unknown values for which more than one guess is tried."""


class Send(Protocol):
    """Sends a manifest to the server. Only the ``final`` one may be stored."""

    async def __call__(self, manifest: JsonObject, *, final: bool) -> ValidationResult:
        """Return the server's response."""


class Outcome(NamedTuple):
    """The ``result`` without the errors that unknown values may cause, and why the check is partial, if it is.

    ``warnings`` are ``(field path, message)`` pairs.
    """

    result: ValidationResult
    unchecked: str = ""
    warnings: Sequence[tuple[str, str]] = ()


class _Unknown(NamedTuple):
    """A string that is unknown in whole or in part, and the values to try in its place."""

    path: _Path
    guesses: list[Json]

    def __str__(self) -> str:
        return "".join(f"[{part}]" if isinstance(part, int) else f".{part}" for part in self.path).lstrip(".")


def is_encrypted(manifest: JsonObject) -> bool:
    """Return whether a manifest has the metadata that SOPS adds when it encrypts one."""
    return isinstance(manifest.get("sops"), dict) and b"ENC[" in json.encode(manifest)


async def check(document: Document, send: Send, *, store: bool) -> Outcome:
    """Validate an object, leaving out what is unknown. With ``store``, the best guess is sent as the final one.

    Where nothing has been substituted, ``${NAME}`` may be meant literally, so it is a variable only if the object is
    otherwise invalid.
    """
    literal = None
    if not is_encrypted(document.value):
        literal = await send(document.value, final=True)
        if literal.accepted and not document.unresolved:
            return Outcome(literal)
    lacks_post_build = document.tool == "flux" and document.unresolved is None
    if document.unresolved is None:
        document = variables.substitute(document, {})
    if literal and document.unresolved is None:
        return Outcome(literal)
    manifest = {name: value for name, value in document.value.items() if literal or name != "sops"}
    names = document.unresolved or frozenset()
    manifest = _with_guessed_keys(manifest, names)
    unknowns = list(_find_unknowns(manifest, (), names, encrypted=literal is None))
    reason = f"{_UNRESOLVED if literal else ENCRYPTED}: {', '.join(map(str, unknowns)) or 'keys'}"
    if literal and literal.accepted:
        return Outcome(literal, reason)
    best, result = await _search(manifest, unknowns, send)
    if store:
        await send(best, final=True)
    if literal and not names and lacks_post_build and result.errors != literal.errors:
        return Outcome(result, "", [("", "needs variable substitution, but its Flux Kustomization has no postBuild")])
    if not (literal and names):
        has_changed = literal and result.errors != literal.errors
        return Outcome(result, _ASSUMED if has_changed else "" if literal else reason)
    settings = " ".join(f"--substitute {name}=VALUE" for name in sorted(names))
    warning = str(unknowns[0]) if unknowns else "", f"not checked: {reason} (use {settings})"
    return Outcome(result, reason, [warning] if result.errors != literal.errors else [])


def _guess(text: str, names: frozenset[str], guess: str) -> str:
    return variables.VARIABLE.sub(lambda match: guess if match["name"] in names else match[0], text)


def _with_guessed_keys(value: Json, names: frozenset[str]) -> Json:
    if isinstance(value, dict):
        return {_guess(key, names, _TEXTS[0]): _with_guessed_keys(item, names) for key, item in value.items()}
    return [_with_guessed_keys(item, names) for item in value] if isinstance(value, list) else value


def _find_unknowns(value: Json, path: _Path, names: frozenset[str], *, encrypted: bool) -> Iterator[_Unknown]:
    if isinstance(value, dict | list):
        for key, item in value.items() if isinstance(value, dict) else enumerate(value):
            yield from _find_unknowns(item, (*path, key), names, encrypted=encrypted)
    elif isinstance(value, str) and path not in (("apiVersion",), ("kind",)):
        rest = "" if encrypted and _CIPHERTEXT.fullmatch(value) else _guess(value, names, "")
        if rest != value:
            texts = _TEXTS[::-1][1:] if path[0] == "data" else _TEXTS  # A Secret's data must be base64.
            guesses: list[Json] = [_guess(value, names, text) if rest else text for text in texts]
            yield _Unknown(path, [*guesses, *([None] if rest else _SCALARS)])


class _Trial(NamedTuple):
    """The response to one set of guesses. ``blamed`` are the errors that are evidently due to them."""

    guesses: dict[_Path, Json]
    result: ValidationResult
    blamed: list[ValidationError]

    @property
    def rank(self) -> tuple[int, int, int]:
        """Lower for better guesses. A bad guess can keep the server from finding other errors."""
        return _depth(self.result), len(self.blamed), len(self.result.errors)


def _filled(manifest: JsonObject, guesses: dict[_Path, Json]) -> JsonObject:
    result: JsonObject = deep_copy(manifest)
    for path, value in guesses.items():
        parent: Json = result
        for part in path[:-1]:
            parent = parent[part]
        parent[path[-1]] = value
    return result


async def _search(
    manifest: JsonObject, unknowns: Sequence[_Unknown], send: Send
) -> tuple[JsonObject, ValidationResult]:
    """Return the manifest with the best guesses, and its result with only the errors that no guess avoids."""
    trials: list[_Trial] = []

    async def attempt(guesses: dict[_Path, Json]) -> _Trial:
        result = await send(_filled(manifest, guesses), final=False)
        blamed = [error for error in result.errors if any(_concerns(error, *guess) for guess in guesses.items())]
        trials.append(_Trial(guesses, result, blamed))
        return min(trials, key=lambda trial: trial.rank)

    best = await attempt({unknown.path: unknown.guesses[0] for unknown in unknowns})
    if unknowns and _depth(best.result) == 2:
        best = await attempt(dict.fromkeys(best.guesses))  # A null can be decoded as any type.
        if _depth(trials[-1].result) == 2:
            return manifest, trials[-1].result
    for unknown in unknowns[:_MAX_SEARCHED]:
        guesses = list(unknown.guesses)
        for guess in guesses:  # The list grows by the values of an enum.
            if not best.result.accepted:
                best = await attempt(best.guesses | {unknown.path: guess})
                guesses += (value for value in _supported_values(trials[-1], unknown) if value not in guesses)
    as_good = [trial.result.errors for trial in trials if trial.rank == best.rank]
    errors = [it for it in best.result.errors if it not in best.blamed and all(it in others for others in as_good)]
    errors = [] if all(RULES_NOT_CHECKED in error.message for error in errors) else errors
    warnings = [warning for warning in best.result.warnings if "deprecated" in warning]  # Others may be about a guess.
    return _filled(manifest, best.guesses), replace(best.result, errors=errors, warnings=warnings)


def _supported_values(trial: _Trial, unknown: _Unknown) -> list[str]:
    listings = [
        error.message.partition("supported values: ")[2] for error in trial.blamed if error.path == str(unknown)
    ]
    return re.findall(r'"([^"]*+)"', "".join(listings))[:_MAX_SEARCHED]


def _depth(result: ValidationResult) -> int:
    """Return 0 if all checks ran, 1 if the CEL rules did not, and 2 if the object could not even be decoded."""
    if result.code in (400, 500):
        return 2
    return int(any(RULES_NOT_CHECKED in error.message for error in result.errors))


def _concerns(error: ValidationError, path: _Path, guess: Json) -> bool:
    """Return whether an error is in a guessed field, or in an enclosing one and names the field or the guess."""
    own = ".".join(map(str, path)).replace("stringData.", "data.", 1) + "."
    reported = re.sub(r"\]?\.|\]?\[", ".", lines.error_path(error.path, error.message)).removesuffix("]") + "."
    if reported.startswith(own):
        return True
    name = next(part for part in reversed(path) if isinstance(part, str))
    is_named = f'"{guess}"' in error.message or _words(name) in _words(error.message)
    return is_named and (reported == "." or own.startswith(reported)) and error.reason != "BadRequest"


def _words(text: str) -> str:
    return f" {' '.join(_WORD.findall(text.lower()))} "
