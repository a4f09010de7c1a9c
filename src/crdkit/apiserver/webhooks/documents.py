"""Decode the JSON or YAML body of a webhook response and check its apiVersion and kind."""

from collections.abc import Sequence
from typing import Final, NamedTuple

from crdkit.apimachinery.gocompat import fmt, json, yaml
from crdkit.apimachinery.gocompat.json import JsonError
from crdkit.apimachinery.gocompat.yaml import YamlError
from crdkit.apimachinery.meta.offload import SMALL_JSON, SMALL_YAML
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.type_meta import NO_TYPE_META, read_type_meta

REVIEW_VERSIONS: Final = ("v1", "v1beta1")
_WHITESPACE: Final = b" \t\r\n"
_INTERNAL: Final = "__internal"
_UNVERSIONED: Final = frozenset({"Status", "APIVersions", "APIGroupList", "APIGroup", "APIResourceList"})
"""Kinds that are recognized under any apiVersion."""
_OPTIONS: Final = frozenset(
    {"WatchEvent", "ListOptions", "GetOptions", "DeleteOptions", "CreateOptions", "UpdateOptions", "PatchOptions"},
)
"""Kinds that are registered in every group version."""


class DocumentError(ValueError):
    """A webhook's response body cannot be decoded or has the wrong kind. The message matches kube-apiserver's."""


class Document(NamedTuple):
    """The decoded body of a webhook response. ``raw`` is the body as JSON bytes, converted from YAML if necessary."""

    value: JsonObject
    api_version: str
    kind: str
    raw: bytes


def is_large_document(data: bytes) -> bool:
    """Return whether a body is too large to decode on the event loop."""
    return len(data) > (SMALL_JSON if data.startswith(b"{") else SMALL_YAML)


def decode_document(data: bytes) -> Document:
    """Parse the JSON or YAML body of a webhook's response. Raises `DocumentError` if it is malformed."""
    raw = data
    try:
        if data.lstrip(_WHITESPACE).startswith(b"{"):
            value = json.decode(data)
        else:
            value = yaml.decode(data)[0]
            raw = json.encode(value, sort=True)
    except JsonError as error:
        raise DocumentError(f"{NO_TYPE_META}{error}") from error
    except YamlError as error:
        raise DocumentError(str(error)) from error
    kind, api_version = read_type_meta(value, DocumentError)
    return Document(value or {}, api_version, kind, raw)


def check_kind(
    document: Document,
    group: str,
    version: str,
    kind: str,
    *,
    known_kinds: frozenset[tuple[str, str]],
    kube: KubeVersion,
) -> None:
    """Raise `DocumentError` if a webhook's response has the wrong apiVersion or kind. Omitting them is allowed.

    As in kube-apiserver, the message says "unknown conversion" if the wrong ``(apiVersion, kind)`` is in
    ``known_kinds``, and "no kind ... is registered" for an unknown one.
    """
    expected = f"{group}/{version}"
    actual_version, actual_kind = _api_version(document, expected), document.kind or kind
    if (actual_version, actual_kind) == (expected, kind):
        return
    if actual_kind in _UNVERSIONED or (
        actual_kind in _OPTIONS and actual_version in {known for known, _ in known_kinds}
    ):
        raise DocumentError(f"converting (v1.{actual_kind}) to ({version}.{kind}): unknown conversion")
    if (actual_version, actual_kind) in known_kinds:
        short = actual_version.rpartition("/")[2]
        raise DocumentError(f"converting ({short}.{actual_kind}) to ({version}.{kind}): unknown conversion")
    scheme = kube.scheme_names.webhook
    raise DocumentError(
        f'no kind "{actual_kind}" is registered for {_describe_version(actual_version)} in scheme "{scheme}"'
    )


def _api_version(document: Document, expected: str) -> str:
    """Return the apiVersion of a webhook's response, or ``expected`` if it has none.

    Raises `DocumentError` if the apiVersion is malformed.
    """
    declared = document.api_version
    group, slash, version = declared.rpartition("/")
    if version:
        return declared if group else version
    if not slash or group == expected.partition("/")[0]:
        return expected
    raise DocumentError(f"Object 'apiVersion' is missing in '{document.raw.decode(errors='replace')}'")


def _describe_version(api_version: str) -> str:
    group, _, version = api_version.rpartition("/")
    return f"the internal version of group {fmt.quote(group)}" if version == _INTERNAL else f'version "{api_version}"'


def select_review_version(accepted: Sequence[str]) -> str | None:
    """Return the first of a webhook's admission or conversion review versions that we support, or None."""
    return next((version for version in accepted if version in REVIEW_VERSIONS), None)


def type_meta_error(document: Document, api_version: str, kind: str) -> str:
    """Return an error message if a webhook's response has a missing or wrong apiVersion or kind, and otherwise "".

    Use this only for v1 AdmissionReviews and ConversionReviews, since v1beta1 responses may omit both fields.
    """
    if (document.api_version, document.kind) == (api_version, kind):
        return ""
    group, _, version = document.api_version.rpartition("/")
    return f"expected webhook response of {api_version}, Kind={kind}, got {group}/{version}, Kind={document.kind}"
