"""Turns the bytes of a file or a request's body into text, as kubectl, Helm and kube-apiserver do."""

import codecs

from crdkit.apimachinery.gocompat.yaml.scalars import YamlError


def to_utf8(data: bytes, *, replaces_invalid: bool = False) -> bytes:
    """Return UTF-8 without a byte order mark. UTF-16 is recognized by its mark, and nothing else is detected.

    With ``replaces_invalid``, bytes that are not UTF-8 become U+FFFD, unless the file has the mark of UTF-8. kubectl
    does that for a manifest, but not for a kubeconfig. Otherwise they stay, and the YAML parser rejects them.
    """
    if data.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)):
        return data.decode("utf-16", "replace").encode()
    if data.startswith(codecs.BOM_UTF8):
        return data.removeprefix(codecs.BOM_UTF8)
    return data.decode(errors="replace").encode() if replaces_invalid and not data.isascii() else data


def to_text(data: bytes) -> str:
    """Return the text that Go's YAML parser reads. Raises `YamlError` if it is neither UTF-8 nor UTF-16."""
    try:
        return to_utf8(data).decode()
    except UnicodeDecodeError as error:
        line = error.object.count(b"\n", 0, error.start) + 1
        failure = YamlError(f"yaml: {_problem(error.object[error.start : error.start + 4])}", line)
        failure.advice = "save the file as UTF-8"
        raise failure from error


def _problem(sequence: bytes) -> str:
    """Return Go's message for the bytes at which UTF-8 stops being valid."""
    width = 8 - (sequence[0] ^ 0xFF).bit_length()  # The first byte has one leading 1 for each byte.
    if not 2 <= width <= 4:
        return "invalid leading UTF-8 octet"
    if len(sequence) < width:
        return "incomplete UTF-8 octet sequence"
    if any(byte >> 6 != 0b10 for byte in sequence[1:width]):
        return "invalid trailing UTF-8 octet"
    return "invalid length of a UTF-8 sequence" if sequence[0] in b"\xc0\xc1\xe0\xf0" else "invalid Unicode character"
