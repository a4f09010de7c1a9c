"""The /status subresource of PodCertificateRequests, through which a signer issues or denies a certificate."""

import base64
from collections.abc import Iterator
from datetime import UTC, datetime, timedelta
from typing import Final, override

from cryptography import x509
from cryptography.exceptions import UnsupportedAlgorithm
from cryptography.hazmat.primitives.serialization import load_der_public_key

from crdkit.apimachinery.gocompat import fmt, pem
from crdkit.apimachinery.gocompat.certificate import parse_certificate
from crdkit.apimachinery.meta import errors, time
from crdkit.apimachinery.meta.errors import OMITTED, FieldError
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import SPEC, STATUS
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.registry.context import WriteContext
from crdkit.apiserver.resources.builtin.field_types.conditions import validate_conditions
from crdkit.apiserver.resources.builtin.rules import Required, Scope, struct
from crdkit.apiserver.resources.builtin.strategy import StatusStrategy
from crdkit.apiserver.resources.certificates.signers import has_signer_permission
from crdkit.apiserver.resources.core.pod.validation.certificate_projections import SHORTEST_LIFETIME

_OUTCOMES: Final = ("Issued", "Denied", "Failed")
_CHAIN: Final = STATUS / "certificateChain"
_MAX_CHAIN_BYTES: Final = 100 * 1024
_REFRESH_MARGIN_SECONDS: Final = 600
_NANOSECONDS: Final = 10**9
_HAS_TIMES: Final = struct(
    notBefore=Required(detail="must be present and consistent with the issued certificate"),
    notAfter=Required(detail="must be present and consistent with the issued certificate"),
    beginRefreshAt=Required(detail="must be present and in the range [notbefore+10min, notafter-10min]"),
)


def state_of(request: JsonObject) -> str:
    """Return the type of a PodCertificateRequest's only condition, or ``Pending`` if it has none."""
    return next((condition["type"] for condition in request["status"].get("conditions", ())), "Pending")


class SigningStrategy(StatusStrategy):
    """Lets a user with the ``sign`` permission on a request's signer set its status once."""

    @override
    def validate_update(self, new: JsonObject, old: JsonObject) -> Iterator[FieldError]:
        status = new["status"]
        if status == old["status"]:
            return
        if found := list(_validate_outcome(status.get("conditions", []), self.parent.scope)):
            yield from found
        elif state_of(old) != "Pending":
            yield errors.invalid(STATUS, OMITTED, "immutable after PodCertificateRequest is issued, denied, or failed")
        elif state_of(new) == "Pending":
            detail = 'status is immutable unless transitioning to "Issued", "Denied", or "Failed"'
            yield errors.invalid(STATUS, OMITTED, detail)
        elif state_of(new) == "Issued":
            yield from _validate_issued(status, new["spec"], self.parent.scope)
        elif status.keys() != {"conditions"}:
            detail = "non-condition status fields must be empty when denying or failing the PodCertificateRequest"
            yield errors.invalid(STATUS, OMITTED, detail)

    @override
    async def validate_references(self, ctx: WriteContext, new: JsonObject, old: JsonObject | None) -> list[FieldError]:
        assert old is not None
        if ctx.cluster is None or new["status"] == old["status"]:
            return []
        user = ctx.request.user
        signer = old["spec"]["signerName"]
        if await has_signer_permission(ctx.cluster.access_control.authorizer, user, "sign", signer):
            return []
        detail = f'User {fmt.quote(user.name)} is not permitted to "sign" for signer {fmt.quote(signer)}'
        return [errors.forbidden(SPEC / "signerName", detail)]


def _validate_outcome(conditions: list[JsonObject], scope: Scope) -> Iterator[FieldError]:
    has_outcome = False
    for index, condition in enumerate(conditions):
        path = (STATUS / "conditions").index(index)
        if not scope.kube.has(Feature.CERTIFICATE_CONDITION_PATHS):
            path = STATUS / "conditions" / f"[{index}]"  # These releases write a dot before the index.
        if condition["type"] not in _OUTCOMES:
            yield errors.not_supported(path / "type", condition["type"], _OUTCOMES)
            continue
        if has_outcome:
            detail = 'There may be at most one condition with type "Issued", "Denied", or "Failed"'
            yield errors.invalid(path / "type", condition["type"], detail)
        if condition["status"] != "True":
            yield errors.not_supported(path / "status", condition["status"], ["True"])
        has_outcome = True
    yield from validate_conditions(conditions, STATUS / "conditions", scope)


def _validate_issued(status: JsonObject, spec: JsonObject, scope: Scope) -> list[FieldError]:
    chain = status.get("certificateChain", "")
    if len(chain.encode()) > _MAX_CHAIN_BYTES:
        return [errors.too_long(_CHAIN, _MAX_CHAIN_BYTES, scope.kube)]
    try:
        leaf = _parse_chain(chain)[0]
        start = leaf.not_valid_before_utc
        end = leaf.not_valid_after_utc
        _require_same_key(leaf, spec)
    except (ValueError, UnsupportedAlgorithm) as error:
        return [errors.invalid(_CHAIN, chain, str(error))]
    missing = list(_HAS_TIMES(status, STATUS, scope))
    return missing or list(_validate_times(status, start, end, spec["maxExpirationSeconds"]))


def _parse_chain(chain: str) -> list[x509.Certificate]:
    """Parse one or more PEM certificates. Raises `ValueError` with the message for the client."""
    certificates: list[x509.Certificate] = []
    for block in pem.blocks(chain.encode()):
        if block.body is None:
            continue
        if block.type != "CERTIFICATE":
            raise ValueError("issued certificate chain must consist entirely of CERTIFICATE PEM blocks")
        try:
            certificates.append(parse_certificate(block.body).fields)
        except ValueError as error:
            role = "intermediate" if certificates else "leaf"
            raise ValueError(f"{role} certificate does not parse as valid X.509") from error
    if not certificates:
        raise ValueError("issued certificate chain must contain at least one certificate")
    return certificates


def _require_same_key(leaf: x509.Certificate, spec: JsonObject) -> None:
    if stub := spec.get("stubPKCS10Request"):
        is_same = leaf.public_key() == x509.load_der_x509_csr(base64.b64decode(stub)).public_key()
    elif key := spec.get("pkixPublicKey"):
        is_same = leaf.public_key() == load_der_public_key(base64.b64decode(key))
    else:  # v1 does not show the key of a request that was made through v1beta1.
        return
    if not is_same:
        raise ValueError("leaf certificate was not issued to the requested public key")


def _validate_times(status: JsonObject, start: datetime, end: datetime, longest: int) -> Iterator[FieldError]:
    """Yield the first error in the times of a status whose certificate is valid from ``start`` to ``end``."""

    def invalid(field: str, detail: str) -> FieldError:
        return errors.invalid(STATUS / field, status[field], detail)

    lifetime = int((end - start).total_seconds())
    if status["notBefore"] != time.format_seconds(start.timestamp()):
        yield invalid("notBefore", "must be set to the NotBefore time encoded in the leaf certificate")
    elif abs(start - datetime.now(UTC)) >= timedelta(minutes=5):
        yield invalid("notBefore", "must be set to within 5 minutes of kube-apiserver's current time")
    elif status["notAfter"] != time.format_seconds(end.timestamp()):
        yield invalid("notAfter", "must be set to the NotAfter time encoded in the leaf certificate")
    elif not SHORTEST_LIFETIME <= lifetime <= longest:
        bound = ">= 1 hour" if lifetime < SHORTEST_LIFETIME else f"<= spec.maxExpirationSeconds ({longest})"
        yield errors.invalid(_CHAIN, lifetime * _NANOSECONDS, f"leaf certificate lifetime must be {bound}")
    elif status["beginRefreshAt"] < time.format_seconds(start.timestamp() + _REFRESH_MARGIN_SECONDS):
        yield invalid("beginRefreshAt", "must be at least 10 minutes after status.notBefore")
    elif status["beginRefreshAt"] > time.format_seconds(end.timestamp() - _REFRESH_MARGIN_SECONDS):
        yield invalid("beginRefreshAt", "must be at least 10 minutes before status.notAfter")
