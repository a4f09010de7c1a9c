"""Validation of names of the form ``example.com/path``, such as the controller of an IngressClass."""

import re
from collections.abc import Iterator
from typing import Final

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.validation import names

_URL_PATH: Final = re.compile(r"[A-Za-z0-9/\-._~%!$&'()*+,;=:]+")


def validate_domain_prefixed_path(value: str, path: FieldPath) -> Iterator[FieldError]:
    """Validate a DNS subdomain followed by a URL path, such as ``example.com/controller``."""
    domain, _, rest = value.partition("/")
    if not value:
        yield errors.required(path)
    elif not domain or not rest:
        yield errors.invalid(path, value, 'must be a domain-prefixed path (such as "acme.io/foo")')
    else:
        yield from (errors.invalid(path, domain, message) for message in names.dns1123_subdomain(domain))
        if not _URL_PATH.fullmatch(rest):
            yield errors.invalid(path, rest, f"Invalid path (regex used for validation is '{_URL_PATH.pattern}')")
