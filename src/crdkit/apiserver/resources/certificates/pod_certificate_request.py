"""Defaults, validation and table columns for PodCertificateRequests (certificates.k8s.io/v1)."""

import base64
from collections.abc import Iterable, Iterator, Mapping
from typing import Final, override

from cryptography import x509
from cryptography.exceptions import UnsupportedAlgorithm
from cryptography.hazmat.primitives.asymmetric import ec, ed25519, rsa

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import OMITTED, FieldError
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import SPEC, FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.scheme.kinds import BuiltinKind
from crdkit.apiserver.registry.info import ResourceInfo
from crdkit.apiserver.registry.tables.builder import NAME_COLUMN, column
from crdkit.apiserver.resources.builtin.cells import labels_cell
from crdkit.apiserver.resources.builtin.checks import DNS_SUBDOMAIN, invalid_if, max_bytes
from crdkit.apiserver.resources.builtin.field_types.signer_names import validate_signer_name
from crdkit.apiserver.resources.builtin.fields import string_field
from crdkit.apiserver.resources.builtin.rules import Required, Scope, all_of, struct
from crdkit.apiserver.resources.builtin.strategy import BuiltinStrategy, MetadataRules, SubresourceStrategy
from crdkit.apiserver.resources.builtin.updates import immutable
from crdkit.apiserver.resources.certificates.pod_certificate_status import SigningStrategy, state_of
from crdkit.apiserver.resources.core.pod.validation.certificate_projections import (
    SHORTEST_LIFETIME,
    USER_ANNOTATIONS,
    longest_lifetime,
)

_DEFAULT_LIFETIME: Final = 24 * 3600
_MAX_STUB_BYTES: Final = 10 * 1024
_STUB: Final = SPEC / "stubPKCS10Request"


def _validate_lifetime(spec: JsonObject, path: FieldPath, _scope: Scope) -> Iterator[FieldError]:
    seconds = spec["maxExpirationSeconds"]
    longest = longest_lifetime(spec["signerName"])
    if not SHORTEST_LIFETIME <= seconds <= longest:
        detail = f"must be in the range [{SHORTEST_LIFETIME}, {longest}]"
        yield errors.invalid(path / "maxExpirationSeconds", seconds, detail)


def _validate_key(spec: JsonObject, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    fields = [name for name in ("stubPKCS10Request", "pkixPublicKey", "proofOfPossession") if spec.get(name)]
    if fields == ["stubPKCS10Request"]:
        yield from _validate_stub(base64.b64decode(spec["stubPKCS10Request"]), scope)
    elif fields != ["pkixPublicKey", "proofOfPossession"]:
        detail = "exactly one of (stubPKCS10Request) or (pkixPublicKey, proofOfPossession) must be set"
        yield errors.invalid(path, OMITTED, detail)


def _validate_stub(stub: bytes, scope: Scope) -> Iterator[FieldError]:
    if len(stub) > _MAX_STUB_BYTES:
        yield errors.too_long(_STUB, _MAX_STUB_BYTES, scope.kube)
        return
    try:
        request = x509.load_der_x509_csr(stub)
        key = request.public_key()
        is_signed = request.is_signature_valid
    except ValueError, UnsupportedAlgorithm, x509.InvalidVersion:
        yield errors.invalid(_STUB, OMITTED, "must be a valid PKCS#10 CSR")
        return
    if not isinstance(key, ed25519.Ed25519PublicKey | ec.EllipticCurvePublicKey | rsa.RSAPublicKey):
        yield errors.invalid(_STUB, OMITTED, "unknown public key type; supported types are Ed25519, ECDSA, and RSA")
    elif isinstance(key, rsa.RSAPublicKey) and key.key_size not in (3072, 4096):
        yield errors.invalid(_STUB, f"{key.key_size}-bit modulus", "RSA keys must have modulus size 3072 or 4096")
    elif isinstance(key, ec.EllipticCurvePublicKey) and key.curve.name not in ("secp256r1", "secp384r1", "secp521r1"):
        detail = "elliptic public keys must use curve P256, P384, or P521"
        yield errors.invalid(_STUB, f"curve P-{key.key_size}", detail)
    elif not is_signed:
        yield errors.invalid(_STUB, OMITTED, "invalid signature")


def _annotations_cell(request: JsonObject) -> str:
    return labels_cell(request["spec"].get("unverifiedUserAnnotations"))


_UID: Final = all_of(invalid_if(lambda uid: not uid, "must not be empty"), max_bytes(128))
_SPEC: Final = struct(
    _validate_lifetime,
    _validate_key,
    signerName=Required(validate_signer_name),
    unverifiedUserAnnotations=USER_ANNOTATIONS,
    podName=DNS_SUBDOMAIN,
    podUID=_UID,
    serviceAccountName=DNS_SUBDOMAIN,
    serviceAccountUID=_UID,
    nodeName=DNS_SUBDOMAIN,
    nodeUID=_UID,
)


class PodCertificateRequestStrategy(BuiltinStrategy):
    """Validates PodCertificateRequests, whose spec is immutable."""

    allow_unconditional_update = False
    metadata_rules = MetadataRules(standard_finalizers=True)
    status_resets_metadata = True
    spec_check = staticmethod(_SPEC)
    selectable_paths = ("spec.signerName", "spec.podName", "spec.nodeName")
    table_columns = (
        NAME_COLUMN,
        column("PodName", "The pod that the certificate is for.", string_field("spec.podName")),
        column("ServiceAccountName", "The pod's service account.", string_field("spec.serviceAccountName")),
        column("NodeName", "The pod's node.", string_field("spec.nodeName")),
        column("SignerName", "The signer that is asked for a certificate.", string_field("spec.signerName")),
        column("State", "The progress of the request.", state_of),
        column("UnverifiedUserAnnotations", "What the pod's author passes to the signer.", _annotations_cell),
    )

    def __init__(self, info: ResourceInfo, kind: BuiltinKind) -> None:
        super().__init__(info, kind)
        self.tracks_generation = self.kube.has(Feature.CERTIFICATE_GENERATIONS)

    @override
    def set_defaults(self, obj: JsonObject) -> None:
        obj["spec"].setdefault("maxExpirationSeconds", _DEFAULT_LIFETIME)

    @override
    def validate_update(self, new: JsonObject, old: JsonObject) -> Iterable[FieldError]:
        # In either version, the error also shows the fields that only v1beta1 has.
        return immutable("certificates.v1beta1.PodCertificateRequestSpec", new["spec"], old["spec"], SPEC, self.kube)

    @override
    def subresource_strategies(self) -> Mapping[str, SubresourceStrategy]:
        return {"status": SigningStrategy(self)}
