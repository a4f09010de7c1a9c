"""Parses the query parameters of create, update and patch requests."""

import re
from collections.abc import Sequence
from typing import Final

from crdkit.apimachinery.gocompat import fmt, numeric
from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.paths import ROOT
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.status import GroupResource, bad_request, invalid
from crdkit.apimachinery.meta.validation import managers
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.registry.request import Query, Request

IGNORE: Final = "Ignore"
WARN: Final = "Warn"
STRICT: Final = "Strict"

_FIELD_VALIDATIONS: Final = ("", IGNORE, STRICT, WARN)
_INTEGER: Final = re.compile(r"[+-]?[0-9]++")


@record
class WriteOptions:
    """The fields of CreateOptions, UpdateOptions and PatchOptions."""

    dry_run: bool = False
    field_manager: str = ""
    field_validation: str = WARN
    force: bool = False


_NO_OPTIONS: Final = WriteOptions()


def write_options(request: Request, kube: KubeVersion, *, apply: bool = False) -> WriteOptions:
    """Parse the dryRun, fieldManager, fieldValidation and force query parameters. Raises `StatusError` (422).

    ``apply`` says that the request is a server-side apply, which requires fieldManager and allows force.
    """
    query = request.query
    if not query and not apply:
        return _NO_OPTIONS
    manager, validation = query.first("fieldManager") or "", query.first("fieldValidation") or ""
    field_errors = []
    if apply and not manager:
        field_errors.append(errors.required(ROOT / "fieldManager", "is required for apply patch"))
    if not apply and request.verb == "patch" and "force" in query:
        field_errors.append(errors.forbidden(ROOT / "force", "may not be specified for non-apply patch"))
    field_errors += managers.check_name(manager, ROOT / "fieldManager", kube)
    field_errors += validate_dry_run(query.all("dryRun"))
    if validation not in _FIELD_VALIDATIONS:
        field_errors.append(errors.not_supported(ROOT / "fieldValidation", validation, _FIELD_VALIDATIONS))
    if field_errors:
        raise invalid(GroupResource("meta.k8s.io", f"{request.verb.capitalize()}Options"), "", field_errors, kube)
    return WriteOptions("dryRun" in query, manager, validation or WARN, flag(query, "force"))


def validate_dry_run(values: Sequence[str]) -> list[FieldError]:
    """Validate the values of the dryRun option."""
    if values.count("All") == len(values):
        return []
    return [errors.not_supported(ROOT / "dryRun", fmt.strings(list(values)), ["All"])]


def flag(query: Query, name: str) -> bool:
    """Parse a boolean parameter. It is false only if it is absent, ``0`` or ``false``."""
    value = query.first(name)
    return value is not None and value != "0" and value.casefold() != "false"


def integer(query: Query, name: str) -> int | None:
    """Parse an int64 parameter, or return None if it is absent. Raises `StatusError` (400)."""
    digits = query.first(name)
    if digits is None:
        return None
    if not _INTEGER.fullmatch(digits):
        raise bad_request(f"strconv.ParseInt: parsing {fmt.quote(digits)}: invalid syntax")
    value = numeric.parse_decimal(digits)
    if not -(1 << 63) <= value < 1 << 63:
        raise bad_request(f"strconv.ParseInt: parsing {fmt.quote(digits)}: value out of range")
    return value
