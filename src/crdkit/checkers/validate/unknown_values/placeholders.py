"""Validates objects in which some values are unknown: hidden secrets, or variables without a value."""

from collections.abc import Sequence
from dataclasses import replace
from typing import NamedTuple

from crdkit.apimachinery.meta.paths import ROOT, FieldPath, format_path
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.scheme.decode_errors import UnknownField
from crdkit.checkers.dry_run.result import ValidationResult
from crdkit.checkers.manifests.parse import variables
from crdkit.checkers.manifests.parse.documents import Document
from crdkit.checkers.report.unchecked import Reason, Unchecked
from crdkit.checkers.validate.unknown_values import guesses, secrets


class Outcome(NamedTuple):
    """The ``result`` without the errors that unknown values may cause, and why the check is partial, if it is.

    ``warnings`` are ``(field path, message)`` pairs. ``guessed`` is the manifest with guesses, if it has needed any.
    """

    result: ValidationResult
    unchecked: Unchecked | None = None
    warnings: Sequence[tuple[FieldPath, str]] = ()
    guessed: JsonObject | None = None
    update_problem: str = ""
    """Why the old version could not be stored, so that the manifest was validated as a create."""


async def check(document: Document, target: guesses.Destination) -> Outcome:
    """Validate an object, and return the response without the errors that its unknown values may cause.

    An object with hidden secrets gets guesses at once. Any other is first sent as it is written. If it is accepted and
    no substitution was run on it, ``${NAME}`` is taken to be literal text. Otherwise its variables get their defaults,
    and those without a default get guesses.
    """
    if secrets.is_encrypted(document.value) or secrets.hidden_values(document):
        return await _check_with_secrets(variables.substitute(document, {}), target)
    literal = await target.send(document.value, final=True)
    if literal.accepted and document.unresolved is None:  # In a shell script, ${NAME} is meant literally.
        return Outcome(literal)
    substituted = variables.substitute(document, {})
    if substituted.unresolved:
        return await _check_unresolved(substituted, literal, target)
    if substituted.value != document.value:
        return await _check_with_defaults(substituted, literal, target)
    return Outcome(literal)


async def _check_with_secrets(document: Document, target: guesses.Destination) -> Outcome:
    """Check an object with guesses for its encrypted and masked values."""
    search = guesses.Search(document, target)
    result = await search.run()
    if document.value.get("kind") == "Secret":  # The server warns that a placeholder is no certificate.
        result = replace(result, warnings=[warning for warning in result.warnings if isinstance(warning, UnknownField)])
    state = "encrypted with SOPS" if secrets.is_encrypted(document.value) else "a placeholder for a secret"
    fields = ", ".join(map(format_path, search.fields)) or "keys"
    return Outcome(result, Unchecked(Reason.NEEDS_CLUSTER, f"{state}: {fields}"), guessed=search.guessed)


async def _check_unresolved(document: Document, literal: ValidationResult, target: guesses.Destination) -> Outcome:
    """Check an object with guesses for its variables that have no value.

    ``literal`` is the response to the object as it is written. A warning is added if the guesses change its errors.
    """
    names = document.unresolved or frozenset()
    search = guesses.Search(document, target)
    reason = Unchecked(Reason.NEEDS_VARIABLE, ", ".join(map(format_path, search.fields)) or "keys")
    result = literal if literal.accepted else await search.run()
    settings = " ".join(f"--substitute {name}=VALUE" for name in sorted(names))
    warning = next(iter(search.fields), ROOT), f"not checked: {reason} (use {settings})"
    return Outcome(result, reason, [warning] if result.errors != literal.errors else [], search.guessed)


async def _check_with_defaults(document: Document, literal: ValidationResult, target: guesses.Destination) -> Outcome:
    """Check an object that is invalid as it is written, with each variable replaced by its default.

    If that changes the errors, the object depends on substitution. It then counts as checked in part.
    """
    result = await target.send(document.value, final=True)
    if result.errors == literal.errors:
        return Outcome(result)
    return Outcome(result, Unchecked(Reason.NEEDS_VARIABLE, "its default is assumed"))
