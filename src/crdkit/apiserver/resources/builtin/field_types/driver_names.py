"""The names of CSI and device drivers, as declarative validation checks them."""

import re
from typing import Final

from crdkit.apimachinery.meta.errors import ErrorKind, FieldError
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apiserver.resources.builtin.checks import invalid_if
from crdkit.apiserver.resources.builtin.rules import Scope, not_empty

_SUBDOMAIN: Final = r"[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*"


def _validate_length(name: str, path: FieldPath, _scope: Scope) -> list[FieldError]:
    return [FieldError(ErrorKind.TOO_LONG, path, "", "may not be more than 63 characters")] if len(name) > 63 else []


DECLARED_DRIVER_NAME: Final = not_empty(
    invalid_if(lambda name: len(name.encode()) > 253, "must be no more than 253 bytes"),
    invalid_if(
        lambda name: not re.fullmatch(_SUBDOMAIN, name.lower()),
        "an RFC 1123 subdomain must consist of alphanumeric characters, '-' or '.', and must start and end with an "
        f"alphanumeric character (e.g. 'Example.com', regex used for validation is '{_SUBDOMAIN}')",
    ),
    _validate_length,
)
