"""Validation of a CRD's name, group, scope and resource names."""

from collections.abc import Iterator
from typing import Final

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.validation import names
from crdkit.apimachinery.meta.validation.objectmeta import NameCheck

_SCOPES: Final = ("Cluster", "Namespaced")
_REQUIRED: Final = ("plural", "singular", "kind", "listKind")


def crd_name_check(spec: JsonObject) -> NameCheck:
    """Return the check for ``metadata.name``, which must be ``<plural>.<group>``."""
    expected = f"{spec['names']['plural']}.{spec['group']}"

    def check(name: str) -> list[str]:
        messages = names.dns1123_subdomain(name)
        return messages if name == expected else [*messages, 'must be spec.names.plural+"."+spec.group']

    return check


def check_group(group: str, at: FieldPath) -> Iterator[FieldError]:
    """Require the group to be a DNS subdomain with at least one dot."""
    if not group:
        yield errors.required(at)
    elif messages := names.dns1123_subdomain(group):
        yield errors.invalid(at, group, ",".join(messages))
    elif "." not in group:
        yield errors.invalid(at, group, "should be a domain with at least one dot")


def check_scope(scope: str, at: FieldPath) -> Iterator[FieldError]:
    """Require the scope to be Cluster or Namespaced."""
    if not scope:
        yield errors.required(at)
    elif scope not in _SCOPES:
        yield errors.not_supported(at, scope, _SCOPES)


def check_required(crd_names: JsonObject, at: FieldPath) -> Iterator[FieldError]:
    """Require plural, singular, kind and listKind to be set in a CRD's ``spec.names``."""
    yield from (errors.required(at / field) for field in _REQUIRED if not crd_names.get(field))


def check_names(crd_names: JsonObject, at: FieldPath) -> Iterator[FieldError]:
    """Validate the syntax of each name in a CRD's ``spec.names`` or ``status.acceptedNames``."""
    for field in ("plural", "singular"):
        if name := crd_names.get(field):
            yield from check_label(name, at / field)
    for field in ("kind", "listKind"):
        name = crd_names.get(field)
        if name and (messages := names.dns1035_label(name.lower())):
            yield errors.invalid(
                at / field, name, "may have mixed case, but should otherwise match: " + ",".join(messages)
            )
    for index, name in enumerate(crd_names.get("shortNames") or ()):
        yield from check_label(name, (at / "shortNames").index(index))
    if crd_names.get("kind") and crd_names["kind"] == crd_names.get("listKind"):
        yield errors.invalid(at / "listKind", crd_names["listKind"], "kind and listKind may not be the same")
    for index, name in enumerate(crd_names.get("categories") or ()):
        yield from check_label(name, (at / "categories").index(index))


def check_label(name: str, at: FieldPath) -> Iterator[FieldError]:
    """Require a name to be an RFC 1035 label."""
    if messages := names.dns1035_label(name):
        yield errors.invalid(at, name, ",".join(messages))
