"""The permissions that a write to a ResourceClaim's status needs besides that for ``resourceclaims/status``.

A scheduler needs ``resourceclaims/binding`` to allocate or reserve a claim. A driver needs ``resourceclaims/driver``,
with its own name, to report on its devices.
"""

from typing import Final

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.paths import STATUS
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.auth.attributes import RequestAttributes
from crdkit.apiserver.auth.authorization import Authorizer, forbidden_error
from crdkit.apiserver.auth.user import User, split_service_account
from crdkit.apiserver.registry.permissions import authorize_any
from crdkit.apiserver.registry.request import Request
from crdkit.apiserver.resources.resource.claims import device_id

_NODE_NAME: Final = "authentication.kubernetes.io/node-name"


async def missing_permissions(
    authorizer: Authorizer, request: Request, new: JsonObject, old: JsonObject
) -> list[FieldError]:
    """Return an error for each change from the status ``old`` to ``new`` that the requesting user may not make."""
    found = []
    if any(new.get(name) != old.get(name) for name in ("allocation", "reservedFor")):
        binding = RequestAttributes(request.verb, request.group, request.resource, subresource="binding")
        if denial := await _denial(authorizer, request.user, [binding]):
            needed = f'resource="resourceclaims/binding", verb="{request.verb}" permission'
            detail = f"changing status.allocation or status.reservedFor requires {needed}: {denial}"
            found.append(errors.forbidden(STATUS / "allocation", detail))
    if "allocation" not in new:
        return found
    verbs = [f"arbitrary-node:{request.verb}"]
    if _runs_on_allocated_node(request.user, new["allocation"]):
        verbs.insert(0, f"associated-node:{request.verb}")
    for driver in _drivers_with_changes(new, old):
        choices = [
            RequestAttributes(verb, request.group, request.resource, request.namespace, driver, "driver")
            for verb in verbs
        ]
        if denial := await _denial(authorizer, request.user, choices):
            needed = f'resource="resourceclaims/driver", verb="[{" ".join(verbs)}]" permission'
            found.append(errors.forbidden(STATUS / "devices", f"changing status.devices requires {needed}: {denial}"))
    return found


async def _denial(authorizer: Authorizer, user: User, choices: list[RequestAttributes]) -> str | None:
    """Return why the first of the requests is denied, or None if any of them is allowed."""
    decision = await authorize_any(authorizer, user, choices, "to change that part of the status")
    return None if decision.allowed else str(forbidden_error(user, choices[0], decision))


def _runs_on_allocated_node(user: User, allocation: JsonObject) -> bool:
    nodes = list(user.extra.get(_NODE_NAME, ()))
    if len(nodes) != 1 or split_service_account(user.name) is None:
        return False
    term = {"matchFields": [{"key": "metadata.name", "operator": "In", "values": nodes}]}
    return allocation.get("nodeSelector") == {"nodeSelectorTerms": [term]}


def _drivers_with_changes(new: JsonObject, old: JsonObject) -> list[str]:
    after = {device_id(device): device for device in new.get("devices", ())}
    before = {device_id(device): device for device in old.get("devices", ())}
    return sorted({device["driver"] for key, device in (before | after).items() if before.get(key) != after.get(key)})
