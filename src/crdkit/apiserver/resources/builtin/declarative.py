"""The checks that kube-apiserver has replaced with declarative validation, which it generates from ``+k8s:`` markers.

They reject the same objects as before. But their errors have a standard wording and follow all others, and merging the
two lists removes repeated errors. Only markers that are beta or stable have this effect.
"""

from collections.abc import Iterable, Iterator
from dataclasses import replace
from typing import Final

from crdkit.apimachinery.gocompat import fmt, json
from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import ErrorKind, FieldError
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import METADATA, FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.validation import objectmeta
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.resources.builtin.rules import (
    Always,
    Check,
    Scope,
    all_of,
    first_failure,
    not_empty,
    repeated,
    since,
)

_IMMUTABLE: Final = "field is immutable"


class _DeclaredError(FieldError):
    """An error of declarative validation."""

    __slots__ = ()


def as_declared(found: Iterable[FieldError], kube: KubeVersion) -> Iterable[FieldError]:
    """Mark errors as those of declarative validation, if the release enforces it."""
    if not kube.has(Feature.DECLARATIVE_ERRORS):
        return found
    return list(map(_marked, found))


def _marked(error: FieldError) -> FieldError:
    return _DeclaredError(error.kind, error.path, error.value, error.detail, error.check)


def declared(check: Check, before: Check | None = None) -> Check:
    """Return a check that declarative validation runs. Earlier releases run ``before``, or else the same check."""
    versioned = since(Feature.DECLARATIVE_ERRORS, check, before) if before else check
    return lambda value, path, scope: as_declared(versioned(value, path, scope), scope.kube)


def declared_required(*checks: Check, detail: str = "") -> Always:
    """Return a rule like `Required` for a field that is declared as required. Only earlier releases show ``detail``."""
    return Always(first_failure(declared(not_empty(), before=not_empty(detail=detail)), all_of(*checks)))


def declared_immutable(
    found: Iterable[FieldError], kube: KubeVersion, detail: str = _IMMUTABLE
) -> Iterable[FieldError]:
    """Return the errors for changed fields that are declared as immutable. These show null instead of the new value."""
    if not kube.has(Feature.DECLARATIVE_ERRORS):
        return found
    return as_declared((replace(error, value=None, detail=detail) for error in found), kube)


def as_promoted(found: Iterable[FieldError], kube: KubeVersion) -> Iterable[FieldError]:
    """Return the errors of a field whose markers are enforced from 1.38, in the wording of the release."""
    if not kube.has(Feature.MORE_DECLARATIVE_ERRORS):
        return found
    return as_declared(map(_in_standard_wording, found), kube)


def _in_standard_wording(error: FieldError) -> FieldError:
    if error.kind is ErrorKind.REQUIRED:
        return replace(error, detail="")
    return replace(error, value=None) if error.detail == _IMMUTABLE else error


def promoted(check: Check) -> Check:
    """Return a check whose errors `as_promoted` rewords."""
    return lambda value, path, scope: as_promoted(check(value, path, scope), scope.kube)


def declared_union(*members: str) -> Check:
    """Return a check that an object sets exactly one of the fields ``members``."""
    listed = ", ".join(f"`{name}`" for name in members)

    def validate(obj: JsonObject, path: FieldPath, _scope: Scope) -> Iterator[FieldError]:
        present = [name for name in members if obj.get(name) not in (None, [])]
        if not present:
            yield errors.invalid(path, "", f"must specify one of: {listed}")
        elif len(present) > 1:
            yield errors.invalid(path, f"{{{', '.join(present)}}}", f"must specify exactly one of: {listed}")

    return declared(validate)


def declared_unique(key: str) -> Check:
    """Return a check that no two objects in a list have the same ``key``. The error shows the whole object."""

    def validate(values: list[JsonObject], path: FieldPath, _scope: Scope) -> Iterator[FieldError]:
        for index, _ in repeated(value[key] for value in values):
            text = json.encode(values[index]).decode()
            yield errors.duplicate(path.index(index), fmt.Rendered(text, text))

    return declared(validate)


def in_reported_order(found: list[FieldError], kube: KubeVersion) -> list[FieldError]:
    """Return an object's errors without repeats, and with those of declarative validation at the end."""
    if not kube.has(Feature.DECLARATIVE_ERRORS):
        return found
    reported = [_with_declared_metadata(error, kube) for error in found]
    if kube.has(Feature.MORE_DECLARATIVE_ERRORS):
        reported = _without_skipped_checks(reported)
    distinct = {error.text(kube): error for error in reported}
    return sorted(distinct.values(), key=lambda error: isinstance(error, _DeclaredError))


def _without_skipped_checks(found: list[FieldError]) -> list[FieldError]:
    """Leave out the errors about the value of a changed immutable field, at which declarative validation stops."""
    changed = {error.path for error in found if error.detail == _IMMUTABLE}

    def is_skipped(error: FieldError) -> bool:
        is_about_value = error.kind is not ErrorKind.REQUIRED and error.detail != _IMMUTABLE
        return isinstance(error, _DeclaredError) and is_about_value and error.path in changed

    return [error for error in found if not is_skipped(error)]


def _with_declared_metadata(error: FieldError, kube: KubeVersion) -> FieldError:
    replacement = objectmeta.as_declared(error, METADATA, kube)
    return _marked(replacement) if replacement else error
