"""Validation of the clusterTrustBundle (KEP-3257) and podCertificate (KEP-4317) sources of projected volumes."""

from collections.abc import Iterator
from typing import Final

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.validation import names
from crdkit.apimachinery.scheme.error_values import error_value
from crdkit.apiserver.resources.builtin.checks import ANNOTATIONS, LABEL_SELECTOR, invalid_if, one_of
from crdkit.apiserver.resources.builtin.field_types.signer_names import validate_signer_name
from crdkit.apiserver.resources.builtin.rules import Always, Required, Scope, first_failure, not_empty, struct
from crdkit.apiserver.resources.core.pod.validation.common import FILE_PATH, LINUX_ID

CERTIFICATE_PATHS: Final = ("credentialBundlePath", "keyPath", "certificateChainPath")
"""The fields of a podCertificate source that name a file."""

SHORTEST_LIFETIME: Final = 3600
"""The fewest seconds for which a pod's certificate may be valid."""
_DAY: Final = 24 * 3600


def longest_lifetime(signer: str) -> int:
    """Return the most seconds for which a pod may request a certificate from a signer."""
    domain = signer.partition("/")[0]
    return _DAY if f".{domain}".endswith(".kubernetes.io") else 91 * _DAY


def _validate_bundle_reference(source: JsonObject, path: FieldPath, scope: Scope) -> Iterator[FieldError]:
    if "name" in source and "signerName" in source:
        value = error_value("core.v1.ClusterTrustBundleProjection", source, scope.kube)
        yield errors.invalid(path, value, "only one of name and signerName may be used")
    elif "name" in source:
        yield from _BUNDLE_BY_NAME(source, path, scope)
    elif "signerName" in source:
        yield from _BUNDLES_BY_SIGNER(source, path, scope)
    else:
        yield errors.required(path, "either name or signerName must be specified")


def _validate_bundle_name(name: str, path: FieldPath, _scope: Scope) -> Iterator[FieldError]:
    """Validate the name of a ClusterTrustBundle, which may follow a signer, as in ``example.com:signer:name``."""
    signer, _, own_name = name.rpartition(":")
    for message in names.dns1123_subdomain(own_name if signer and "/" not in signer else name):
        yield errors.invalid(path, name, f"not a valid clustertrustbundlename: {message}")


def _validate_user_annotation_prefixes(annotations: JsonObject, path: FieldPath, _scope: Scope) -> Iterator[FieldError]:
    for key in annotations:
        if "/" not in key:
            yield errors.invalid(path, key.lower(), 'must be a domain-prefixed key (such as "acme.io/foo")')


def _validate_lifetime(source: JsonObject, path: FieldPath, _scope: Scope) -> Iterator[FieldError]:
    seconds = source.get("maxExpirationSeconds", SHORTEST_LIFETIME)
    longest = longest_lifetime(source.get("signerName", ""))
    if not SHORTEST_LIFETIME <= seconds <= longest:
        bound = f">= {SHORTEST_LIFETIME}" if seconds < SHORTEST_LIFETIME else f"<= {longest}"
        yield errors.invalid(
            path / "maxExpirationSeconds", seconds, f"if provided, maxExpirationSeconds must be {bound}"
        )


def _validate_has_file(source: JsonObject, path: FieldPath, _scope: Scope) -> Iterator[FieldError]:
    if source.keys().isdisjoint(CERTIFICATE_PATHS):
        yield errors.required(path, "specify at least one of credentialBundlePath, keyPath, and certificateChainPath")


_BUNDLE_BY_NAME: Final = struct(
    name=not_empty(_validate_bundle_name, detail="must be a valid object name"),
    labelSelector=invalid_if(
        lambda _: True, "labelSelector must be unset if name is specified", "meta.v1.LabelSelector"
    ),
)
_BUNDLES_BY_SIGNER: Final = struct(
    signerName=not_empty(validate_signer_name, detail="must be a valid signer name"), labelSelector=LABEL_SELECTOR
)

CLUSTER_TRUST_BUNDLE: Final = struct(_validate_bundle_reference, path=FILE_PATH, user=LINUX_ID)
USER_ANNOTATIONS: Final = first_failure(ANNOTATIONS, _validate_user_annotation_prefixes)
POD_CERTIFICATE: Final = struct(
    _validate_lifetime,
    _validate_has_file,
    signerName=Required(validate_signer_name),
    userAnnotations=USER_ANNOTATIONS,
    user=LINUX_ID,
    keyType=Always(one_of("RSA3072", "RSA4096", "ECDSAP256", "ECDSAP384", "ECDSAP521", "ED25519")),
    **dict.fromkeys(CERTIFICATE_PATHS, FILE_PATH.check),
)
