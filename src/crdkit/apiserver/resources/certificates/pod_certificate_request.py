"""Defaults, validation and table columns for PodCertificateRequests (certificates.k8s.io/v1)."""

import base64
from collections.abc import Iterable, Iterator, Mapping
from typing import Final, override

from cryptography import x509
from cryptography.exceptions import InvalidSignature, UnsupportedAlgorithm
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, ed25519, padding, rsa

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
_MAX_KEY_BYTES: Final = 10 * 1024
_KEY_FIELDS: Final = ("stubPKCS10Request", "pkixPublicKey", "proofOfPossession")
_STUB, _KEY, _PROOF = (SPEC / name for name in _KEY_FIELDS)
_UNKNOWN_KEY: Final = "unknown public key type; supported types are Ed25519, ECDSA, and RSA"
_SigningKey = ed25519.Ed25519PublicKey | ec.EllipticCurvePublicKey | rsa.RSAPublicKey


def _validate_lifetime(spec: JsonObject, path: FieldPath, _scope: Scope) -> Iterator[FieldError]:
    seconds = spec["maxExpirationSeconds"]
    longest = longest_lifetime(spec["signerName"])
    if not SHORTEST_LIFETIME <= seconds <= longest:
        detail = f"must be in the range [{SHORTEST_LIFETIME}, {longest}]"
        yield errors.invalid(path / "maxExpirationSeconds", seconds, detail)


def _validate_key(spec: JsonObject, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    fields = [name for name in _KEY_FIELDS if spec.get(name)]
    stub, key, proof = (base64.b64decode(spec.get(name) or "") for name in _KEY_FIELDS)
    if fields == ["stubPKCS10Request"]:
        yield from _validate_stub(stub, scope)
    elif fields == ["pkixPublicKey", "proofOfPossession"] or not scope.kube.has(Feature.CERTIFICATE_REQUEST_STUBS):
        yield from _validate_proof(spec, key, proof, scope)
    else:
        detail = "exactly one of (stubPKCS10Request) or (pkixPublicKey, proofOfPossession) must be set"
        yield errors.invalid(path, OMITTED, detail)


def _validate_stub(stub: bytes, scope: Scope) -> Iterator[FieldError]:
    if len(stub) > _MAX_KEY_BYTES:
        yield errors.too_long(_STUB, _MAX_KEY_BYTES, scope.kube)
        return
    try:
        request = x509.load_der_x509_csr(stub)
        key = request.public_key()
        is_signed = request.is_signature_valid
    except ValueError, UnsupportedAlgorithm, x509.InvalidVersion:
        yield errors.invalid(_STUB, OMITTED, "must be a valid PKCS#10 CSR")
        return
    if not isinstance(key, _SigningKey):
        yield errors.invalid(_STUB, OMITTED, _UNKNOWN_KEY)
    elif error := _size_error(key, _STUB, curves="P256, P384, or P521"):
        yield error
    elif not is_signed:
        yield errors.invalid(_STUB, OMITTED, "invalid signature")


def _validate_proof(spec: JsonObject, encoded_key: bytes, proof: bytes, scope: Scope) -> Iterator[FieldError]:
    """Validate the older form of a request, which has a public key and that key's signature of the pod's UID."""
    if max(len(encoded_key), len(proof)) > _MAX_KEY_BYTES:
        yield errors.too_long(_KEY if len(encoded_key) > _MAX_KEY_BYTES else _PROOF, _MAX_KEY_BYTES, scope.kube)
        return
    try:
        key = serialization.load_der_public_key(encoded_key)
    except ValueError, UnsupportedAlgorithm:
        yield errors.invalid(_KEY, spec.get("pkixPublicKey"), "must be a valid PKIX-serialized public key")
        return
    if not isinstance(key, _SigningKey):
        yield errors.invalid(_KEY, spec["pkixPublicKey"], _UNKNOWN_KEY)
    elif error := _size_error(key, _KEY, curves="P256 or P384"):  # P521 is accepted too.
        yield error
    elif not _has_signed(key, spec["podUID"].encode(), proof):
        yield errors.invalid(_PROOF, OMITTED, "could not verify proof-of-possession signature")


def _size_error(key: _SigningKey, path: FieldPath, curves: str) -> FieldError | None:
    if isinstance(key, rsa.RSAPublicKey) and key.key_size not in (3072, 4096):
        return errors.invalid(path, f"{key.key_size}-bit modulus", "RSA keys must have modulus size 3072 or 4096")
    if isinstance(key, ec.EllipticCurvePublicKey) and key.curve.name not in ("secp256r1", "secp384r1", "secp521r1"):
        return errors.invalid(path, f"curve P-{key.key_size}", f"elliptic public keys must use curve {curves}")
    return None


def _has_signed(key: _SigningKey, message: bytes, signature: bytes) -> bool:
    digest = hashes.SHA256()
    try:
        if isinstance(key, rsa.RSAPublicKey):
            key.verify(signature, message, padding.PSS(padding.MGF1(digest), padding.PSS.AUTO), digest)
        elif isinstance(key, ec.EllipticCurvePublicKey):
            key.verify(signature, message, ec.ECDSA(digest))
        else:
            key.verify(signature, message)
    except InvalidSignature:
        return False
    return True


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
    def from_storage(self, obj: JsonObject) -> JsonObject:
        if self.kind.version != "v1":
            return obj
        return obj | {"spec": {name: value for name, value in obj["spec"].items() if name not in _KEY_FIELDS[1:]}}

    @override
    def validate_update(self, new: JsonObject, old: JsonObject) -> Iterable[FieldError]:
        # In either version, the error also shows the fields that only v1beta1 has.
        return immutable("certificates.v1beta1.PodCertificateRequestSpec", new["spec"], old["spec"], SPEC, self.kube)

    @override
    def subresource_strategies(self) -> Mapping[str, SubresourceStrategy]:
        return {"status": SigningStrategy(self)}
