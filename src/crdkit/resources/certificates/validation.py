"""Validation of CertificateSigningRequests."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from typing import Final

from crdkit.gocompat import fmt
from crdkit.meta import errors
from crdkit.meta.errors import FieldError
from crdkit.meta.types import JsonObject
from crdkit.meta.validation import names
from crdkit.meta.version import KubeVersion
from crdkit.resources.builtin.checks import SPEC, STATUS
from crdkit.resources.builtin.rules import repeated
from crdkit.resources.certificates.pem_fields import certificate_error, request_organizations
from crdkit.scheme.error_values import error_value

DECISIONS: Final = ("Approved", "Denied")
_FINAL_CONDITIONS: Final = (*DECISIONS, "Failed")
_USAGES: Final = (
    "any", "cert sign", "client auth", "code signing", "content commitment", "crl sign", "data encipherment",
    "decipher only", "digital signature", "email protection", "encipher only", "ipsec end system", "ipsec tunnel",
    "ipsec user", "key agreement", "key encipherment", "microsoft sgc", "netscape sgc", "ocsp signing", "s/mime",
    "server auth", "signing", "timestamping",
)  # fmt: skip
_MIN_SECONDS: Final = 600
_MAX_DOMAIN_LENGTH: Final = 253
_MAX_SIGNER_LENGTH: Final = 571
_SIGNER: Final = SPEC / "signerName"
_CONDITIONS: Final = STATUS / "conditions"


def conditions_of(csr: JsonObject, condition_type: str) -> list[JsonObject]:
    """Return a CertificateSigningRequest's conditions of the given type, such as ``Approved``."""
    return [condition for condition in csr["status"].get("conditions", ()) if condition["type"] == condition_type]


def validate_spec(spec: JsonObject, kube: KubeVersion) -> Iterator[FieldError]:
    """Validate the spec of a new CertificateSigningRequest."""
    try:
        request_organizations(spec["request"])
    except ValueError as error:
        yield errors.invalid(SPEC / "request", error_value("[]byte", spec["request"], kube), str(error))
    yield from _validate_usages(spec.get("usages", []))
    signer = spec["signerName"]
    if not signer:
        yield errors.required(_SIGNER)
    elif signer == "kubernetes.io/legacy-unknown":
        yield errors.invalid(_SIGNER, signer, "the legacy signerName is not allowed via this API version")
    elif signer.count("/") != 1:
        yield errors.invalid(
            _SIGNER, signer, "must be a fully qualified domain and path of the form 'example.com/signer-name'"
        )
    else:
        yield from _validate_signer_parts(signer, kube)
    if (seconds := spec.get("expirationSeconds", _MIN_SECONDS)) < _MIN_SECONDS:
        yield errors.invalid(
            SPEC / "expirationSeconds", seconds, "may not specify a duration less than 600 seconds (10 minutes)"
        )


def _validate_usages(usages: list[str]) -> Iterator[FieldError]:
    path = SPEC / "usages"
    if not usages:
        yield errors.required(path)
    for index, usage in enumerate(usages):
        if usage not in _USAGES:
            yield errors.not_supported(path.index(index), usage, _USAGES)
    for index, usage in repeated(usages):
        yield errors.duplicate(path.index(index), usage)


def _validate_signer_parts(signer: str, kube: KubeVersion) -> Iterator[FieldError]:
    domain, path = signer.split("/")
    if len(domain) > _MAX_DOMAIN_LENGTH:
        yield errors.too_long(_SIGNER, _MAX_DOMAIN_LENGTH, kube)
    yield from _first_invalid_label(domain, names.dns1123_label)
    if "." not in domain:
        yield errors.invalid(_SIGNER, domain, "should be a domain with at least two segments separated by dots")
    yield from _first_invalid_label(path, names.dns1123_subdomain)
    if len(signer) > _MAX_SIGNER_LENGTH:
        yield errors.too_long(_SIGNER, _MAX_SIGNER_LENGTH, kube)


def _first_invalid_label(part: str, check: Callable[[str], list[str]]) -> list[FieldError]:
    for label in part.split("."):
        if reasons := check(label):
            return [errors.invalid(_SIGNER, part, f"validating label {fmt.quote(label)}: {each}") for each in reasons]
    return []


def validate_status_update(new: JsonObject, old: JsonObject, *, may_decide: bool) -> Iterator[FieldError]:
    """Validate an update of a CertificateSigningRequest's conditions and certificate.

    ``may_decide`` allows adding an Approved or Denied condition. It is true for /approval and false for /status.
    """
    yield from _validate_conditions(new["status"].get("conditions", []))
    certificate, issued = new["status"].get("certificate"), old["status"].get("certificate")
    if certificate and certificate != issued and (reason := certificate_error(certificate)):
        yield errors.invalid(STATUS / "certificate", "<certificate data>", reason)
    growth = {name: len(conditions_of(new, name)) - len(conditions_of(old, name)) for name in _FINAL_CONDITIONS}
    changes = [("remove", name) for name in _FINAL_CONDITIONS if growth[name] < 0]
    changes += [("add", name) for name in DECISIONS if growth[name] > 0 and not may_decide]
    for verb, name in changes:
        yield errors.forbidden(_CONDITIONS, f'updates may not {verb} a condition of type "{name}"')
    if issued and certificate != issued:
        yield errors.forbidden(STATUS / "certificate", "updates may not modify existing certificate content")


def _validate_conditions(conditions: list[JsonObject]) -> Iterator[FieldError]:
    seen: set[str] = set()
    for index, condition in enumerate(conditions):
        path, name, status = _CONDITIONS.index(index), condition["type"], condition["status"]
        supported = ("True",) if name in _FINAL_CONDITIONS else ("False", "True", "Unknown")
        if not name:
            yield errors.required(path / "type")
        if not status:
            yield errors.required(path / "status")
        elif status not in supported:
            yield errors.not_supported(path / "status", status, supported)
        if name in DECISIONS and any(other != name and other in seen for other in DECISIONS):
            yield errors.invalid(_CONDITIONS, name, "Approved and Denied conditions are mutually exclusive")
        if name in seen:
            yield errors.duplicate(path / "type", name)
        seen.add(name)
