"""Serves the documents outside any API group: ``/``, ``/version`` and OpenID discovery."""

import platform
import sys
from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.auth.service_accounts.tokens import ServiceAccountTokens
from crdkit.apiserver.endpoints import negotiation
from crdkit.apiserver.endpoints.messages import JSON, HttpRequest, HttpResponse
from crdkit.apiserver.endpoints.routing import method_not_allowed
from crdkit.apiserver.observability import health
from crdkit.apiserver.resources.bootstrap.address import external_address
from crdkit.apiserver.resources.registry import Registry
from crdkit.options.declarations import Options

_OPENID_PATH: Final = "/.well-known/openid-configuration"
_JWKS_PATH: Final = "/openid/v1/jwks"
_API_PATHS: Final = ("/api", "/api/v1", "/apis", "/apis/", "/openapi/v2", "/openapi/v3", "/openapi/v3/")
_GO_ARCHITECTURES: Final = {"x86_64": "amd64", "aarch64": "arm64"}


class RootHandler:
    """Serves ``/version``, the index of paths at ``/``, and OpenID discovery for ServiceAccount tokens."""

    def __init__(self, registry: Registry) -> None:
        self._registry = registry

    async def handle(self, request: HttpRequest) -> HttpResponse | None:
        """Serve ``/``, ``/version`` or OpenID discovery, or return None for any other path.

        ``/version`` raises `StatusError` for an unsupported method (405) or Accept header (406).
        """
        if request.path in ("/version", "/version/"):
            if request.method != "GET":
                raise method_not_allowed()
            negotiation.check_route_produces(request.headers.get(b"accept"), (JSON,))
            return HttpResponse(json.encode(_version_info(self._registry.kube)))
        if request.path in ("/", "/index.html"):
            return HttpResponse(json.encode({"paths": self._paths()}))
        tokens = self._registry.access_control.authenticator.service_accounts
        if request.path in (_OPENID_PATH, _JWKS_PATH) and tokens is not None:
            return await _openid_document(request, tokens, self._registry.options)
        return None

    def _paths(self) -> list[str]:
        paths = {*_API_PATHS, *health.PATHS, _OPENID_PATH, _JWKS_PATH, "/metrics", "/version"}
        for kind in self._registry.kinds():
            if kind.group:
                paths |= {f"/apis/{kind.group}", f"/apis/{kind.api_version}"}
        for crd in self._registry.crds.served():
            paths |= {f"/apis/{crd.group}", *(f"/apis/{version.api_version}" for version in crd.served_versions)}
        return sorted(paths)


async def _openid_document(request: HttpRequest, tokens: ServiceAccountTokens, options: Options) -> HttpResponse:
    """Return the OpenID configuration or key set, with which other services verify ServiceAccount tokens."""
    keys = (await tokens.keys.with_signing_key()).jwks()
    if request.path == _JWKS_PATH:
        return HttpResponse(json.encode({"keys": keys}), content_type="application/jwk-set+json")
    address = external_address(request.headers.get(b"host"), options)
    configuration = {
        "issuer": tokens.issuers[0],
        "jwks_uri": options["service_account_jwks_uri"] or f"https://{address}{_JWKS_PATH}",
        "response_types_supported": ["id_token"],
        "subject_types_supported": ["public"],
        "id_token_signing_alg_values_supported": sorted({key["alg"] for key in keys}),
    }
    return HttpResponse(json.encode(configuration))


def _version_info(kube: KubeVersion) -> JsonObject:
    major, minor, machine = str(kube.major), str(kube.minor), platform.machine().lower()
    return {
        "major": major,
        "minor": minor,
        "emulationMajor": major,
        "emulationMinor": minor,
        "minCompatibilityMajor": major,
        "minCompatibilityMinor": str(kube.minor - 1),
        "gitVersion": kube.git_version,
        "gitCommit": "",
        "gitTreeState": "clean",
        "buildDate": "1970-01-01T00:00:00Z",
        "goVersion": "none",
        "compiler": "gc",
        "platform": f"{sys.platform}/{_GO_ARCHITECTURES.get(machine, machine)}",
    }
