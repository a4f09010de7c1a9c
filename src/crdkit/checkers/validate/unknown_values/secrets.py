"""Finds the values in a manifest that stand for a secret: SOPS has encrypted them, or a renderer has masked them."""

import base64
import re
from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.paths import FieldPath, scalars
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.checkers.manifests.parse.documents import Document

_CIPHERTEXT: Final = re.compile(r"ENC\[AES256_GCM,[^\]\[]*+\]")
_PLACEHOLDER: Final = re.compile(
    r"""[.-]{2}PLACEHOLDER_(?>\w|[.-](?![.-]))*+[.-]{2}  # flate and flux-local; ${NAME/./-} turns dots into dashes
    | \*\*SOPS\*\*                                      # flux build
    | drydock-redacted-[0-9a-f]{12}                     # drydock, for a value of argocd-vault-plugin
    """,
    re.VERBOSE,
)
_SIGNS: Final = (b"ENC[", b"PLACEHOLDER_", b"**SOPS**", b"drydock-redacted-", b'"kind":"Secret"')
"""The texts of which a manifest with a hidden value has at least one. Most manifests need no closer look."""


def is_encrypted(manifest: JsonObject) -> bool:
    """Return whether a manifest has the metadata that SOPS adds when it encrypts one."""
    return isinstance(manifest.get("sops"), dict) and b"ENC[" in json.encode(manifest)


def without_sops(manifest: JsonObject) -> JsonObject:
    """Return a manifest without the metadata of SOPS, which decryption removes."""
    if not is_encrypted(manifest):
        return manifest
    return {name: value for name, value in manifest.items() if name != "sops"}


def hidden_values(document: Document) -> dict[FieldPath, list[str]]:
    """Return the known text around the hidden parts of each value that has any, such as ``["web.", ""]`` for a host.

    Ciphertext counts only if something will decrypt it: in an encrypted manifest, or in the values of a chart.
    """
    manifest = document.value
    encoded = json.encode_without_floats(manifest)  # The spelling of numbers does not matter here.
    if not any(sign in encoded for sign in _SIGNS):
        return {}
    is_decrypted = is_encrypted(manifest) or any("sops" in values.value for values in document.values)
    hidden = {}
    for path, value in scalars(without_sops(manifest)):
        if not isinstance(value, str):
            continue
        if manifest.get("kind") == "Secret" and path[0] == "data" and _is_masked_data(value):
            hidden[path] = ["", ""]
        elif is_decrypted and _CIPHERTEXT.search(value):
            hidden[path] = _CIPHERTEXT.split(value)
        elif _PLACEHOLDER.search(value):
            hidden[path] = _PLACEHOLDER.split(value)
    return hidden


def _is_masked_data(value: str) -> bool:
    """Return whether a value in a Secret's ``data`` is a placeholder in base64, or the plus signs of Argo CD."""
    if value.startswith("++++++++") and not value.strip("+"):
        return True
    try:
        text = base64.b64decode(value, validate=True).decode(errors="replace")
    except ValueError:  # The server reports it.
        return False
    return _PLACEHOLDER.search(text) is not None
