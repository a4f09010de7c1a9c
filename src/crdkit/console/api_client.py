"""Calls the Kubernetes API on behalf of a web console user, with the usual authentication and authorization."""

from dataclasses import replace

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.status import StatusError, unauthorized
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.auth.user import ANONYMOUS
from crdkit.apiserver.endpoints.messages import JSON, Handler, Headers, HttpRequest, HttpResponse
from crdkit.apiserver.registry.request import NO_QUERY


class ApiClient:
    """An in-process Kubernetes API client that authenticates with one web console user's bearer token."""

    def __init__(self, handler: Handler, token: str) -> None:
        self._handler = handler
        self._headers = [
            (b"authorization", f"Bearer {token}".encode(errors="surrogateescape")),
            (b"content-type", JSON.encode()),
            (b"user-agent", b"crdkit-console"),
        ]

    async def forward(self, request: HttpRequest) -> HttpResponse:
        """Pass on a browser's request. Of its headers, only Accept is kept."""
        accept = request.headers.get(b"accept").encode(errors="surrogateescape")
        return await self._handler(replace(request, headers=Headers([*self._headers, (b"accept", accept)])))

    async def user_name(self) -> str:
        """Return the name of the token's user. Raises `StatusError` (401) if there is none."""
        status = await self._review("authentication.k8s.io/v1", "SelfSubjectReview", {})
        name: str = status["userInfo"].get("username", "")
        return name

    async def is_allowed(self, spec: JsonObject) -> bool:
        """Return the outcome of a SelfSubjectAccessReview. Raises `StatusError` if the token is no longer valid."""
        status = await self._review("authorization.k8s.io/v1", "SelfSubjectAccessReview", {"spec": spec})
        return bool(status["allowed"])

    async def _review(self, api_version: str, kind: str, fields: JsonObject) -> JsonObject:
        """POST an object such as a SelfSubjectAccessReview, and return the response's ``status`` field."""
        body = json.encode({"apiVersion": api_version, "kind": kind, **fields})
        path = f"/apis/{api_version}/{kind.lower()}s"
        request = HttpRequest("POST", path, NO_QUERY, Headers(self._headers), body)
        response = await self._handler(request)
        if request.authenticated_user == ANONYMOUS:
            raise unauthorized()
        if response.status is not None:
            raise StatusError(response.status)
        assert isinstance(response.body, bytes)
        status: JsonObject = json.decode(response.body)["status"]
        return status
