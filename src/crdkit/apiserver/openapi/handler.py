"""The ``/openapi`` endpoints. A document is built in a worker thread on first use and cached until its CRDs change."""

import asyncio
from collections.abc import Iterable, Sequence
from email.utils import formatdate
from hashlib import sha256, sha512
from importlib.metadata import version as package_version
from time import time
from typing import Final, NamedTuple
from urllib.parse import quote
from weakref import WeakKeyDictionary

from crdkit.apiextensions.crd.model import CRD, CRDVersion
from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.grouping import grouped
from crdkit.apimachinery.meta.offload import run_in_thread
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.kinds import BuiltinKind
from crdkit.apiserver.aggregation.remote_apis import RemoteAPIs
from crdkit.apiserver.discovery.catalog import CRDLister
from crdkit.apiserver.endpoints.messages import JSON, TEXT, HttpRequest, HttpResponse
from crdkit.apiserver.endpoints.negotiation import parse_accept, wants_gzip
from crdkit.apiserver.endpoints.rendering import compress
from crdkit.apiserver.openapi import gnostic, v2, v3

_V3_ROOT: Final = "/openapi/v3"
_MAX_UNCOMPRESSED_BYTES: Final = 1400  # about one packet, as in kube-apiserver
_YEAR_SECONDS: Final = 365 * 24 * 3600
_VARY_ACCEPT: Final = ("Vary", "Accept")


@record(frozen=False)
class EncodedDocument:
    """A cached OpenAPI document as JSON or protobuf. ``compressed`` is filled in when it is first sent with gzip."""

    body: bytes
    compressed: bytes | None = None


class _SpecSummary(NamedTuple):
    """The hash of a CRD's spec, and whether the spec is free of numbers that Go writes in its own way."""

    digest: str
    is_plain: bool


class DocumentSource:
    """The built-in kinds and CRD versions that one OpenAPI document describes, and its cached JSON and protobuf.

    The ETag is a hash of those kinds and CRDs, so it is known without building the document.
    """

    def __init__(self, etag: str, kinds: Sequence[BuiltinKind] = (), versions: Sequence[CRDVersion] = ()) -> None:
        self.etag, self.kinds, self.versions = etag, kinds, versions
        self.encodings: dict[str, EncodedDocument] = {}
        self.lock = asyncio.Lock()


class OpenAPIHandler:
    """Serves ``/openapi/v2``, the index at ``/openapi/v3`` and the documents that it lists.

    The index also lists the documents of the ``remote`` APIs, which their own servers return.
    """

    def __init__(
        self, crds: CRDLister, kinds: Sequence[BuiltinKind], kube: KubeVersion, remote: RemoteAPIs | None = None
    ) -> None:
        self._crds = crds
        self._remote = remote or RemoteAPIs()
        self._kinds = tuple(kinds)
        self._kube = kube
        self._etag_salt = f"{package_version('crdkit')} {kube.release} {sorted(kube.flipped_gates)} {sorted(kube.apis)}"
        self._summaries: WeakKeyDictionary[CRD, _SpecSummary] = WeakKeyDictionary()
        self._generation = -1
        self._refresh_lock = asyncio.Lock()
        self._v2_source = DocumentSource("")
        self._v3_sources: dict[str, DocumentSource] = {}
        self._v3_index = EncodedDocument(b"")
        self._v3_index_etag = ""

    async def handle(self, request: HttpRequest) -> HttpResponse | None:
        """Return the response for an OpenAPI path, or None for any other path."""
        path = request.path
        if not path.startswith("/openapi/"):
            return None
        async with self._refresh_lock:
            await self._refresh()
        if path.rstrip("/") == "/openapi/v2":
            return await self._serve_v2(request)
        if path == _V3_ROOT:
            return await _respond(request, self._v3_index, self._v3_index_etag, TEXT)
        if path.startswith(f"{_V3_ROOT}/"):
            return await self._serve_v3(request, path.removeprefix(f"{_V3_ROOT}/"))
        return None

    async def _serve_v2(self, request: HttpRequest) -> HttpResponse:
        media_type, source = _negotiate(request, "v2"), self._v2_source
        if media_type is None:
            return _empty_response(406)
        response = await _respond(request, await self._encode(source, "v2", media_type), source.etag, media_type)
        response.headers = (("Vary", "Accept-Encoding"), *response.headers)
        return response

    async def _serve_v3(self, request: HttpRequest, key: str) -> HttpResponse:
        media_type, source = _negotiate(request, "v3"), self._v3_sources.get(key)
        if media_type is None:
            return _empty_response(406)
        if source is None:
            return _empty_response(404)
        requested_hash = request.query.first("hash")
        if requested_hash and requested_hash != source.etag:
            return HttpResponse(b"", 301, media_type, headers=(_VARY_ACCEPT, ("Location", _v3_url(key, source))))
        response = await _respond(request, await self._encode(source, "v3", media_type), source.etag, media_type)
        if requested_hash:
            response.cache_control = "public, immutable"
            response.headers = (*response.headers, ("Expires", formatdate(time() + _YEAR_SECONDS, usegmt=True)))
        return response

    async def _encode(self, source: DocumentSource, openapi_version: str, media_type: str) -> EncodedDocument:
        """Return the OpenAPI document for the kinds in ``source`` as JSON or protobuf, building it on first use.

        ``openapi_version`` is ``v2`` or ``v3``. Concurrent requests wait for the same build.
        """
        build = v2.build_document if openapi_version == "v2" else v3.build_document

        def serialize() -> bytes:
            document = build(source.kinds, source.versions, self._kube)
            if media_type != JSON:
                return gnostic.encode(document)
            is_plain = all(self._summary(version.crd).is_plain for version in source.versions)
            return json.compact(json.encode_without_floats(document) if is_plain else json.encode(document))

        async with source.lock:
            if media_type not in source.encodings:
                source.encodings[media_type] = EncodedDocument(await run_in_thread(serialize))
        return source.encodings[media_type]

    async def _refresh(self) -> None:
        """Recompute which kinds each OpenAPI document covers, if a CRD or an APIService has changed.

        Documents that the change does not affect stay cached.
        """
        generation = self._crds.generation + self._remote.generation
        if generation == self._generation:
            return
        v3_sources = await run_in_thread(self._group_by_version, self._crds.all())
        versions = [version for source in v3_sources.values() for version in source.versions]
        v2_source = DocumentSource(self._etag(source.etag for source in v3_sources.values()), self._kinds, versions)
        cached = {source.etag: source.encodings for source in (self._v2_source, *self._v3_sources.values())}
        for source in (v2_source, *v3_sources.values()):
            source.encodings = cached.get(source.etag, {})
        self._generation, self._v2_source, self._v3_sources = generation, v2_source, v3_sources
        urls = {key: _v3_url(key, source) for key, source in v3_sources.items()}
        for api in self._remote.listed():
            if api.discovered:
                urls |= api.discovered.openapi_urls
        paths = {key: {"serverRelativeURL": url} for key, url in sorted(urls.items())}
        self._v3_index = EncodedDocument(json.encode({"paths": paths}))
        self._v3_index_etag = self._etag(urls.values())

    def _group_by_version(self, crds: Sequence[CRD]) -> dict[str, DocumentSource]:
        """Group the served kinds into OpenAPI v3 documents, keyed by paths such as ``apis/apps/v1``.

        A CRD version is left out if built-in kinds have the same group and version.
        """
        versions: dict[str, list[CRDVersion]] = {}
        for crd in sorted(crds, key=lambda crd: crd.name):
            for version in crd.served_versions if crd.established else ():
                versions.setdefault(f"apis/{version.api_version}", []).append(version)
        kinds = grouped(self._kinds, lambda kind: f"apis/{kind.api_version}" if kind.group else f"api/{kind.version}")
        sources = {
            key: DocumentSource(self._etag(map(self._digest, members)), versions=members)
            for key, members in versions.items()
        }
        sources |= {key: DocumentSource(self._etag(map(repr, members)), members) for key, members in kinds.items()}
        return dict(sorted(sources.items()))

    def _digest(self, version: CRDVersion) -> str:
        return version.name + self._summary(version.crd).digest

    def _summary(self, crd: CRD) -> _SpecSummary:
        if (summary := self._summaries.get(crd)) is None:
            encoded, is_plain = json.encode_checked(crd.spec)
            summary = self._summaries[crd] = _SpecSummary(sha256(encoded).hexdigest(), is_plain)
        return summary

    def _etag(self, inputs: Iterable[str]) -> str:
        return sha512("\n".join((self._etag_salt, *inputs)).encode()).hexdigest().upper()


async def _respond(request: HttpRequest, document: EncodedDocument, etag: str, content_type: str) -> HttpResponse:
    """Return the HTTP response for an OpenAPI document, or 304 if the client's If-None-Match header has ``etag``.

    A large document is compressed if the client accepts gzip.
    """
    headers = (_VARY_ACCEPT, ("ETag", f'"{etag}"'))
    if request.headers.get(b"if-none-match") == f'"{etag}"':
        return HttpResponse(b"", 304, content_type, headers=headers, encoded=True)
    if len(document.body) <= _MAX_UNCOMPRESSED_BYTES or not wants_gzip(request.headers.get(b"accept-encoding")):
        return HttpResponse(document.body, 200, content_type, headers=headers, encoded=True)
    if document.compressed is None:
        document.compressed = await compress(document.body)
    gzip_headers = (*headers, ("Content-Encoding", "gzip"))
    return HttpResponse(document.compressed, 200, content_type, headers=gzip_headers, encoded=True)


def _empty_response(code: int) -> HttpResponse:
    return HttpResponse(b"", code, "", headers=(_VARY_ACCEPT,))


def _v3_url(key: str, source: DocumentSource) -> str:
    return f"{_V3_ROOT}/{quote(key)}?hash={source.etag}"


def _negotiate(request: HttpRequest, openapi_version: str) -> str | None:
    """Choose JSON or protobuf from the Accept header, or return None if it allows neither."""
    protobuf = f"application/com.github.proto-openapi.spec.{openapi_version}.v1.0+protobuf"
    legacy_protobuf = protobuf.replace(".v1.0", "@v1.0")
    for clause in parse_accept(request.headers.get(b"accept") or "*/*"):
        if clause.matches(JSON):
            return JSON
        if clause.matches(protobuf) or clause.matches(legacy_protobuf):
            return protobuf
    return None
