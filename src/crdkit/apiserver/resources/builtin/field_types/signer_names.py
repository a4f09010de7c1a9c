"""Validation of the names of certificate signers, which CertificateSigningRequests and projected volumes have."""

from collections.abc import Callable, Iterator
from functools import partial
from typing import Final

from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.validation import names
from crdkit.apiserver.resources.builtin.checks import invalid_if, max_characters, string_format
from crdkit.apiserver.resources.builtin.rules import Scope, all_of


def validate_signer_name(signer: str, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    """Validate a signer name, which is a domain and a path such as ``example.com/signer``."""
    if signer.count("/") != 1:
        detail = "must be a fully qualified domain and path of the form 'example.com/signer-name'"
        yield errors.invalid(path, signer, detail)
    else:
        domain, name = signer.split("/")
        yield from _SIGNER_DOMAIN(domain, path, scope)
        yield from _SIGNER_PATH(name, path, scope)
        yield from max_characters(571)(signer, path, scope)


def _first_invalid_label(describe: Callable[[str], list[str]], part: str) -> list[str]:
    for label in part.split("."):
        if reasons := describe(label):
            return [f"validating label {fmt.quote(label)}: {reason}" for reason in reasons]
    return []


_SIGNER_DOMAIN: Final = all_of(
    max_characters(253),
    string_format(partial(_first_invalid_label, names.dns1123_label)),
    invalid_if(lambda domain: "." not in domain, "should be a domain with at least two segments separated by dots"),
)
_SIGNER_PATH: Final = string_format(partial(_first_invalid_label, names.dns1123_subdomain))
