"""Content negotiation as kube-apiserver does it: Accept, Content-Type, Accept-Encoding and pretty printing."""

import enum
import re
from collections.abc import Mapping, Sequence
from functools import lru_cache
from typing import Final, NamedTuple

from crdkit.apimachinery.gocompat.lru import cache_short_strings
from crdkit.apimachinery.meta.status import StatusError, failure, unsupported_media_type
from crdkit.apiserver.endpoints.messages import JSON, PROTOBUF, YAML
from crdkit.apiserver.registry.request import OBJECT_FORMAT, Query, ResponseFormat

OBJECT_TYPES: Final = (JSON, YAML, PROTOBUF)
STREAM_TYPES: Final = (f"{JSON};stream=watch", f"{PROTOBUF};stream=watch")
BUILTIN_LIST_TYPES: Final = OBJECT_TYPES + STREAM_TYPES

MAX_CLAUSES: Final = 100
MAX_HEADER_LENGTH: Final = 8192
"""The number of characters of an Accept or Content-Type header that are parsed."""

_TRANSFORMS: Final = frozenset({"Table", "PartialObjectMetadata", "PartialObjectMetadataList"})
_TRUE: Final = frozenset({"1", "t", "T", "true", "TRUE", "True"})
_INTERACTIVE_AGENTS: Final = ("curl", "Wget", "Mozilla/5.0")
_TOKEN: Final = r"[!#$%&'*+.^_`|~0-9A-Za-z-]++"  # noqa: S105 (the grammar of RFC 9110)
_MEDIA_TYPE: Final = re.compile(rf"\A\s*+({_TOKEN}(?:/{_TOKEN})?)\s*+")
_PARAMETER: Final = re.compile(rf';\s*+({_TOKEN})\s*+=\s*+(?:{_TOKEN}|"(?>[^"\\]|\\.)*+")\s*+')


class Clause(NamedTuple):
    """One comma-separated entry of an Accept header, such as ``application/json;as=Table;q=0.9``."""

    type: str
    subtype: str
    quality: float
    parameters: Mapping[str, str]

    def matches(self, media_type: str) -> bool:
        """Return whether this Accept entry, which may have wildcards such as ``*/*``, covers a media type."""
        main_type, _, subtype = media_type.partition("/")
        if self.type == "*":
            return self.subtype == "*"
        return self.type == main_type and self.subtype in (subtype, "*")


class Media(NamedTuple):
    """How to encode a response, as chosen from the Accept header.

    It holds the media type, the representation (the object itself, a Table or metadata only) and whether to indent.
    """

    type: str = JSON
    response_format: ResponseFormat = OBJECT_FORMAT
    pretty: bool = False


class Payload(enum.IntEnum):
    """Says whether a response holds custom resources, built-in objects or a Status.

    This decides which formats a client may ask for. For example, a Status cannot be sent as a Table.
    """

    CUSTOM = enum.auto()
    """The response formats of custom resources. Protobuf is available only for their metadata."""
    BUILTIN = enum.auto()
    BUILTIN_WITHOUT_TABLE = enum.auto()
    STATUS = enum.auto()


def for_objects(accept: str, payload: Payload = Payload.CUSTOM) -> Media:
    """Choose how to encode an object or list, given the Accept header. Raises `StatusError` (406) if nothing fits.

    ``payload`` says whether the objects are built in or custom, since custom resources have no protobuf encoding.
    """
    if media := _negotiate(accept[:MAX_HEADER_LENGTH], payload):
        return media
    raise not_acceptable(OBJECT_TYPES)


def for_error(accept: str) -> Media:
    """Choose how to encode an error response, given the Accept header. If nothing fits, use indented JSON."""
    return _negotiate(accept[:MAX_HEADER_LENGTH], Payload.STATUS) or Media(pretty=True)


def stream_type(media: Media) -> str:
    """Return the Content-Type of a watch. Raises `StatusError` (406) for YAML, which cannot be streamed."""
    if media.type == YAML:
        raise not_acceptable(STREAM_TYPES)
    return f"{PROTOBUF};stream=watch" if media.type == PROTOBUF else JSON


def not_acceptable(types: Sequence[str]) -> StatusError:
    """Return the 406 error that lists the available media types."""
    return StatusError(
        failure(406, "NotAcceptable", f"only the following media types are accepted: {', '.join(types)}")
    )


@lru_cache(64)  # keys are at most MAX_HEADER_LENGTH long
def _negotiate(accept: str, payload: Payload) -> Media | None:
    for clause in parse_accept(accept or JSON):
        for media_type in OBJECT_TYPES:
            if clause.matches(media_type) and (media := _apply_parameters(clause.parameters, media_type, payload)):
                return media
    return None


def _apply_parameters(parameters: Mapping[str, str], media_type: str, payload: Payload) -> Media | None:
    """Return the response encoding that one entry of an Accept header asks for, or None if it is not supported.

    ``parameters`` are the entry's, such as ``as=Table;g=meta.k8s.io;v=v1``. What is supported depends on
    ``payload``: for example, a Status cannot be a Table.
    """
    stream, server_version = parameters.get("stream"), parameters.get("sv")
    if stream and (media_type == YAML or stream != "watch"):
        return None
    if server_version and (payload is Payload.STATUS or server_version != "v1"):
        return None
    pretty = parameters.get("pretty") == "1"
    if not parameters.keys() & {"as", "g", "v"}:
        return None if media_type == PROTOBUF and payload is Payload.CUSTOM else Media(media_type, pretty=pretty)
    kind, version = parameters.get("as", ""), parameters.get("v", "")
    if kind not in _TRANSFORMS or version not in ("v1", "v1beta1") or parameters.get("g") != "meta.k8s.io":
        return None
    if payload is Payload.STATUS or (kind == "Table" and media_type == PROTOBUF):
        return None
    if kind == "Table" and payload is Payload.BUILTIN_WITHOUT_TABLE:
        return None
    return Media(media_type, ResponseFormat(kind, version), pretty)


def parse_accept(header: str) -> list[Clause]:
    """Return the well-formed clauses of an Accept header, most preferred first."""
    clauses = [clause for item in _split(header) if (clause := _parse_clause(item))]
    # `_precedes` is not a total order, so only an insertion sort gives the same result as kube-apiserver.
    for start in range(1, len(clauses)):
        index = start
        while index and _precedes(clauses[index], clauses[index - 1]):
            clauses[index - 1], clauses[index] = clauses[index], clauses[index - 1]
            index -= 1
    return clauses


def _split(header: str) -> list[str]:
    return [item.strip(" \t") for item in header[:MAX_HEADER_LENGTH].split(",")[:MAX_CLAUSES]]


def _precedes(clause: Clause, other: Clause) -> bool:
    if clause.quality > other.quality or (clause.type != "*" and other.type == "*"):
        return True
    return clause.subtype != "*" and other.subtype == "*"


def _parse_clause(clause: str) -> Clause | None:
    media_range, *pairs = clause.split(";")
    main_type, _, subtype = media_range.partition("/")
    main_type = main_type.strip(" \t")
    if "/" in subtype or (not subtype and main_type != "*"):
        return None
    parameters = {}
    for pair in pairs:
        name, _, value = pair.partition("=")
        if value and "=" not in value:
            parameters[name.strip(" \t")] = value.strip(" \t")
    try:
        quality = float(parameters.pop("q", "1"))
    except ValueError:
        quality = 0.0
    return Clause(main_type, (subtype or "*").strip(" \t"), quality, parameters)


def check_route_produces(accept: str, types: Sequence[str]) -> None:
    """Raise `StatusError` (406) if an Accept header lists neither one of ``types`` nor ``*/*``.

    This reproduces the error that kube-apiserver's router gives for built-in APIs, before content negotiation.
    """
    if accept and _without_parameters(accept).isdisjoint((*types, "*/*")):
        message = f"406: Not Acceptable\n\nAvailable representations: {', '.join(types)}"
        raise StatusError(failure(406, "NotAcceptable", message, {}))


def check_route_consumes(content_type: str, types: Sequence[str]) -> None:
    """Raise `StatusError` (415) unless a request's Content-Type is one of ``types``.

    This reproduces the error that kube-apiserver's router gives for built-in APIs, before the body is decoded.
    """
    if _without_parameters(content_type).isdisjoint(types):
        raise StatusError(failure(415, "UnsupportedMediaType", "415: Unsupported Media Type", {}))


@cache_short_strings
def _without_parameters(header: str) -> frozenset[str]:
    return frozenset(item.partition(";")[0].rstrip(" \t") for item in _split(header))


def check_body_type(content_type: str) -> str:
    """Return the media type in a request's Content-Type header, or the JSON media type if the header is empty.

    Raises `StatusError` (415) if the server cannot decode objects from that media type.
    """
    media_type = _parse_media_type(content_type[:MAX_HEADER_LENGTH] or JSON)
    if media_type not in OBJECT_TYPES:
        raise unsupported_media_type(OBJECT_TYPES)
    return media_type


@cache_short_strings
def _parse_media_type(header: str) -> str | None:
    """Return the media type in a Content-Type header, or None if the header is malformed.

    For example, ``Application/JSON; charset=utf-8`` gives ``application/json``.
    """
    media_type = _MEDIA_TYPE.match(header)
    if not media_type:
        return None
    position, names = media_type.end(), set[str]()
    while (parameter := _PARAMETER.match(header, position)) and parameter[1].lower() not in names:
        names.add(parameter[1].lower())
        position = parameter.end()
    return media_type[1].lower() if header[position:].strip(" \t") in ("", ";") else None


def wants_indentation(query: Query, media: Media, user_agent: str) -> bool:
    """Return whether to indent a JSON response.

    A client can choose with the ``pretty`` parameter. Otherwise, only curl, wget and browsers get indented JSON.
    """
    if media.pretty:
        return True
    if pretty := query.first("pretty"):
        return pretty in _TRUE
    return user_agent.startswith(_INTERACTIVE_AGENTS)


def wants_gzip(accept_encoding: str) -> bool:
    """Return whether Accept-Encoding lists exactly ``gzip``; kube-apiserver ignores ``gzip;q=1`` and ``*``."""
    return "gzip" in _split(accept_encoding)
