"""Encode ConversionReview requests and decode their responses (apiextensions.k8s.io v1 and v1beta1)."""

import re
from json import JSONDecoder
from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.gocompat.fmt import quote
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.decode_errors import DecodeError
from crdkit.apimachinery.scheme.decoding import decode
from crdkit.apiserver.webhooks.documents import (
    REVIEW_VERSIONS,
    DocumentError,
    check_kind,
    decode_document,
    type_meta_error,
)

_GROUP: Final = "apiextensions.k8s.io"
_KIND: Final = "ConversionReview"
_KNOWN_KINDS: Final = frozenset(
    (f"{_GROUP}/{version}", kind)
    for version in REVIEW_VERSIONS
    for kind in (_KIND, "CustomResourceDefinition", "CustomResourceDefinitionList")
)
_NEXT_TOKEN: Final = re.compile(r"[^\s,:]")


class InvalidReview(ValueError):
    """Raised when a conversion webhook's response is malformed or reports a failure, with kube-apiserver's message."""


def encode_request(version: str, uid: str, obj: JsonObject, api_version: str) -> bytes:
    """Encode a ConversionReview that asks a webhook to convert ``obj`` to ``api_version``.

    ``version`` is the review's own version, ``v1`` or ``v1beta1``. As in kube-apiserver, the request includes an
    empty ``response`` field.
    """
    request = {"uid": uid, "desiredAPIVersion": api_version, "objects": [obj]}
    response: JsonObject = {"uid": "", "convertedObjects": None, "result": {"metadata": {}}}
    return json.encode({"kind": _KIND, "apiVersion": f"{_GROUP}/{version}", "request": request, "response": response})


class ReviewResponse:
    """The ConversionReview that a webhook returned, decoded as ``version`` (``v1`` or ``v1beta1``).

    The constructor raises `InvalidReview` if the body cannot be decoded.
    """

    def __init__(self, data: bytes, version: str, kube: KubeVersion) -> None:
        self._version = version
        try:
            document = self._document = decode_document(data)
            declared = document.api_version.removeprefix(f"{_GROUP}/")
            if document.kind == _KIND and declared != version and declared in REVIEW_VERSIONS:
                # Decoding errors in the declared version are reported before the version mismatch.
                decode(f"apiextensions.{declared}.{_KIND}", document.value, kube=kube)
            check_kind(document, _GROUP, version, _KIND, known_kinds=_KNOWN_KINDS, kube=kube)
            self._review = decode(f"apiextensions.{version}.{_KIND}", document.value, kube=kube).value
        except (DocumentError, DecodeError) as error:
            raise InvalidReview(str(error)) from error

    def objects(self, uid: str) -> list[Json]:
        """Return the webhook's ``convertedObjects``, which have not been validated yet.

        Raises `InvalidReview` if the webhook reported a failure or, in v1, did not echo the request's ``uid``.
        """
        strict = self._version == "v1"
        if strict and (message := type_meta_error(self._document, f"{_GROUP}/v1", _KIND)):
            raise InvalidReview(message)
        response = self._review.get("response")
        if response is None:
            raise InvalidReview("no response provided")
        if strict and response["uid"] != uid:
            raise InvalidReview(f"expected response.uid={quote(uid)}, got {quote(response['uid'])}")
        result = response["result"]
        if (status := result.get("status", "")) != "Success":
            raise InvalidReview(result.get("message") or f"response.result.status was '{status}', not 'Success'")
        return response["convertedObjects"] or []

    def raw_object(self) -> str:
        """Return the converted object exactly as the webhook wrote it, for error messages."""
        source = self._document.raw.decode(errors="replace").lstrip()
        for name in ("response", "convertedObjects"):
            parts = _split_container(source)
            source = dict(zip(map(JSONDecoder().decode, parts[::2]), parts[1::2], strict=True))[name]
        return _split_container(source)[0]


def _split_container(source: str) -> list[str]:
    """Return the original JSON text of each item of an array, or of each key and value of an object.

    For example, ``'{"a": [1, 2]}'`` gives ``['"a"', '[1, 2]']``. ``source`` must be valid JSON.
    """
    decoder, parts, end = JSONDecoder(parse_int=str), [], 1
    while (token := _NEXT_TOKEN.search(source, end)) and token[0] not in "]}":
        end = decoder.raw_decode(source, token.start())[1]
        parts.append(source[token.start() : end])
    return parts
