"""Encode AdmissionReview requests and decode their responses (admission.k8s.io v1 and v1beta1)."""

import base64
from collections.abc import Mapping, Sequence
from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.gocompat.fmt import quote
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.decoding import decode
from crdkit.apiserver.admission.versioned import Objects
from crdkit.apiserver.webhooks.documents import REVIEW_VERSIONS, check_kind, decode_document, type_meta_error

JSON_PATCH: Final = "JSONPatch"
_GROUP: Final = "admission.k8s.io"
_KIND: Final = "AdmissionReview"
_KNOWN_KINDS: Final = frozenset((f"{_GROUP}/{version}", _KIND) for version in REVIEW_VERSIONS)


class InvalidResponse(ValueError):
    """A review was decoded but is not a valid response to the request. The message matches kube-apiserver's."""


@record
class AdmissionResponse:
    """A webhook's decision. ``patch`` has been base64-decoded."""

    allowed: bool
    status: JsonObject
    patch: bytes
    patch_type: str
    warnings: Sequence[str]
    audit_annotations: Mapping[str, str]


def encode_request(version: str, uid: str, request: JsonObject, objects: Objects) -> bytes:
    """Encode the AdmissionReview to send to a webhook, adding the uid and the new and old object to ``request``."""
    request = {"uid": uid, **request, "object": objects.new, "oldObject": objects.old}
    return json.encode({"kind": _KIND, "apiVersion": f"{_GROUP}/{version}", "request": request})


def decode_response(data: bytes, version: str, uid: str, kube: KubeVersion, *, mutating: bool) -> AdmissionResponse:
    """Decode a webhook's AdmissionReview response and check that it belongs to the request with this ``uid``.

    Only a ``mutating`` webhook may return a patch. Raises `DocumentError` or `DecodeError` for a malformed body, and
    `InvalidResponse` for a well-formed one that breaks the protocol.
    """
    document = decode_document(data)
    check_kind(document, _GROUP, version, _KIND, known_kinds=_KNOWN_KINDS, kube=kube)
    response = decode(f"admission.{version}.{_KIND}", document.value, kube=kube).value.get("response")
    if response is None:
        raise InvalidResponse("webhook response was absent")
    if version == "v1":  # v1beta1 responses are not verified
        if response["uid"] != uid:
            raise InvalidResponse(f"expected response.uid={quote(uid)}, got {quote(response['uid'])}")
        if message := type_meta_error(document, f"{_GROUP}/v1", _KIND):
            raise InvalidResponse(message)
        _validate_patch_fields(response, mutating=mutating)
    return AdmissionResponse(
        allowed=response["allowed"],
        status=response.get("status") or {},
        patch=base64.b64decode(response.get("patch") or ""),
        patch_type=response.get("patchType", "") if version == "v1" else JSON_PATCH,
        warnings=response.get("warnings") or (),
        audit_annotations=response.get("auditAnnotations") or {},
    )


def _validate_patch_fields(response: JsonObject, *, mutating: bool) -> None:
    patch, patch_type = response.get("patch"), response.get("patchType")
    if not patch and patch_type is None:
        return
    if not mutating:
        raise InvalidResponse(f"validating webhook may not return response.{'patch' if patch else 'patchType'}")
    if patch_type is None:
        raise InvalidResponse("webhook returned response.patch but not response.patchType")
    if not patch:
        raise InvalidResponse("webhook returned response.patchType but not response.patch")
    if not patch_type:
        raise InvalidResponse('webhook returned invalid response.patchType of ""')
