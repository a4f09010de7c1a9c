"""Continue tokens for paginated lists, in kube-apiserver's format."""

import base64
import binascii
import posixpath
from typing import Final, NamedTuple

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.gocompat.json import JsonError
from crdkit.apimachinery.meta.status import StatusError, bad_request
from crdkit.apimachinery.meta.version import DEFAULT
from crdkit.apimachinery.scheme import decoding
from crdkit.apimachinery.scheme.decode_errors import DecodeError

_VERSION: Final = "meta.k8s.io/v1"
_INVALID: Final = "invalid continue token: continue key is not valid"
CURRENT: Final = -1
"""The revision in a continue token that resumes from the latest state, because its snapshot has been compacted."""


class ContinueToken(NamedTuple):
    """A decoded token: the last key of the previous page and the revision of the snapshot being listed."""

    after: str
    revision: int


def encode(last_key: str, prefix: str, revision: int) -> str:
    """Return the continue token for the page after ``last_key``, in a list taken at storage revision ``revision``.

    ``prefix`` is the storage prefix being listed, such as ``/registry/pods/``. ``last_key`` must start with it.
    """
    start = last_key.removeprefix(prefix) + "\0"
    data = json.encode({"v": _VERSION, "rv": revision, "start": start})
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()


def decode(token: str, prefix: str) -> ContinueToken:
    """Decode a client's continue token for a list of the storage keys under ``prefix``, such as ``/registry/pods/``.

    Raises `StatusError` (400) if the token is malformed or points outside the prefix.
    """
    raw = _decode_base64(token)
    try:
        fields = json.decode(raw)
    except JsonError as error:
        raise bad_request(f"{_INVALID}: {error}") from error
    try:
        decoded = decoding.decode("storage.continueToken", fields, kube=DEFAULT).value
    except DecodeError as error:
        raise bad_request(f"{_INVALID}: {error}") from error
    version, revision, start = decoded["v"], decoded["rv"], decoded["start"]
    if version != _VERSION:
        raise bad_request(f"{_INVALID}: server does not recognize this encoded version {version}")
    if not revision:
        raise bad_request(f"{_INVALID}: incorrect encoded start resourceVersion (version {_VERSION})")
    if not start:
        raise bad_request(f"{_INVALID}: encoded start key empty (version {_VERSION})")
    absolute = start if start.startswith("/") else "/" + start
    if posixpath.normpath(absolute) != absolute:
        raise bad_request(f"{_INVALID}: {start}")
    # The start key is inclusive. A trailing zero byte denotes the successor of the previous page's last key.
    key = prefix + absolute[1:]
    return ContinueToken(key[:-1] if key.endswith("\0") else _just_before(key), revision)


def _just_before(key: str) -> str:
    """Return a string that sorts just before ``key``: for ``ab``, that is ``aa`` plus the highest Unicode character.

    Storage lists the keys after a given string, so this makes a page start at ``key`` itself.
    """
    return key[:-1] + chr(max(ord(key[-1]) - 1, 0)) + "\U0010ffff"


def _decode_base64(token: str) -> bytes:
    alphabet = b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_"
    data = token.encode()
    position = next((index for index, byte in enumerate(data) if byte not in alphabet), None)
    if position is None and len(data) % 4 == 1:
        position = len(data) - 1
    if position is not None:
        raise _bad_base64(position)
    try:
        return base64.urlsafe_b64decode(data + b"=" * (-len(data) % 4))
    except binascii.Error as error:
        raise _bad_base64(len(data)) from error


def _bad_base64(position: int) -> StatusError:
    return bad_request(f"{_INVALID}: illegal base64 data at input byte {position}")
