"""Validation of CertificateSigningRequests."""

from collections.abc import Iterator
from typing import Final

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.paths import STATUS, FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.scheme.error_values import error_value
from crdkit.apiserver.resources.builtin.checks import (
    MAX_INT32,
    between,
    one_of,
)
from crdkit.apiserver.resources.builtin.field_types.signer_names import validate_signer_name
from crdkit.apiserver.resources.builtin.rules import Required, Scope, all_of, distinct, each, struct
from crdkit.apiserver.resources.certificates.pem_fields import certificate_error, request_organizations

DECISIONS: Final = ("Approved", "Denied")
_FINAL_CONDITIONS: Final = (*DECISIONS, "Failed")
_USAGES: Final = (
    "any", "cert sign", "client auth", "code signing", "content commitment", "crl sign", "data encipherment",
    "decipher only", "digital signature", "email protection", "encipher only", "ipsec end system", "ipsec tunnel",
    "ipsec user", "key agreement", "key encipherment", "microsoft sgc", "netscape sgc", "ocsp signing", "s/mime",
    "server auth", "signing", "timestamping",
)  # fmt: skip
_CONDITIONS: Final = STATUS / "conditions"


def conditions_of(csr: JsonObject, condition_type: str) -> list[JsonObject]:
    """Return a CertificateSigningRequest's conditions of the given type, such as ``Approved``."""
    return [condition for condition in csr["status"].get("conditions", ()) if condition["type"] == condition_type]


def _validate_request(spec: JsonObject, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    try:
        request_organizations(spec["request"])
    except ValueError as error:
        yield errors.invalid(path / "request", error_value("[]byte", spec["request"], scope.kube), str(error))


def _validate_signer(signer: str, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    if signer == "kubernetes.io/legacy-unknown":
        yield errors.invalid(path, signer, "the legacy signerName is not allowed via this API version")
    else:
        yield from validate_signer_name(signer, path, scope)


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


_LIFETIME: Final = between(600, MAX_INT32, "may not specify a duration less than 600 seconds (10 minutes)")
CSR_SPEC: Final = all_of(
    _validate_request,
    struct(
        usages=Required(each(one_of(*_USAGES)), distinct),
        signerName=Required(_validate_signer),
        expirationSeconds=_LIFETIME,
    ),
)
