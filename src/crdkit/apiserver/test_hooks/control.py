"""The base class of the HTTP APIs under ``/crdkit/``, through which tests in any language control the server."""

from abc import ABC, abstractmethod
from collections.abc import Mapping
from typing import ClassVar, Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.status import StatusError, bad_request, failure
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.auth.user import KUBEADM_ADMINS, MASTERS
from crdkit.apiserver.endpoints.messages import HttpRequest, HttpResponse

PREFIX: Final = "/crdkit/"


class ControlHandler(ABC):
    """Serves some paths under ``/crdkit/``, only to members of ``system:masters`` and to kind's administrator."""

    max_body_bytes: ClassVar[int] = 4096

    @abstractmethod
    async def route(self, method: str, path: str, parameters: JsonObject) -> HttpResponse | None:
        """Serve a path below the prefix, or return None. Raises `ValueError` for invalid ``parameters``.

        The parameters are those of the query together with the fields of the JSON body.
        """

    async def handle(self, request: HttpRequest) -> HttpResponse | None:
        """Serve a request under ``/crdkit/``, or return None for other paths. Raises `StatusError`."""
        if not request.path.startswith(PREFIX):
            return None
        # RBAC is not enough: it may be off, or grant all non-resource URLs.
        if MASTERS not in request.user.groups and KUBEADM_ADMINS not in request.user.groups:
            message = f"only members of {MASTERS} or {KUBEADM_ADMINS} may use {PREFIX}"
            raise StatusError(failure(403, "Forbidden", message))
        body = await request.read_body()
        try:
            if len(body) > self.max_body_bytes or type(values := json.decode(body or b"{}")) is not dict:
                raise bad_request(f"the body must be a JSON object of at most {self.max_body_bytes} bytes")
            query = {name: request.query.first(name) for name in request.query if name not in ("timeout", "pretty")}
            return await self.route(request.method, request.path.removeprefix(PREFIX), query | values)
        except (ValueError, json.JsonError) as error:
            raise bad_request(str(error)) from error


def check_types(parameters: JsonObject, types: Mapping[str, tuple[type, ...]]) -> None:
    """Raise `ValueError` unless every parameter is named in ``types`` and has one of the types listed there."""
    for name, value in parameters.items():
        if name not in types:
            raise ValueError(f"unknown field {name!r}")
        if type(value) not in types[name]:
            raise ValueError(f"{name} must be of type {types[name][0].__name__}")
