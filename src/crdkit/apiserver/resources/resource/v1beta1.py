"""Converts resource.k8s.io/v1beta1 objects to and from the later versions, which all have the same fields."""

from collections.abc import Callable

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import deep_copy


def upgrade(obj: JsonObject) -> JsonObject:
    """Return a copy of a v1beta1 object with the fields of v1. Its apiVersion is not changed."""
    return _convert(obj, _nest_request, lambda device: {"name": device["name"], **device.get("basic", {})})


def downgrade(obj: JsonObject) -> JsonObject:
    """Return a copy of a v1 or v1beta2 object with the fields of v1beta1. Its apiVersion is not changed."""
    obj = _convert(obj, _flatten_request, lambda device: {"name": device.pop("name"), "basic": device})
    if obj["kind"] == "ResourceSlice":  # These fields cannot be set to their zero values in v1beta1.
        obj["spec"] = {
            name: value for name, value in obj["spec"].items() if value or name not in ("nodeName", "allNodes")
        }
    return obj


def _convert(
    obj: JsonObject, request: Callable[[JsonObject], JsonObject], device: Callable[[JsonObject], JsonObject]
) -> JsonObject:
    spec = deep_copy(obj["spec"])
    if obj["kind"] == "ResourceSlice":
        holder, name, convert = spec, "devices", device
    else:
        holder, name, convert = spec.get("spec", spec).get("devices", {}), "requests", request
    if holder.get(name):
        holder[name] = [convert(item) for item in holder[name]]
    return obj | {"spec": spec}


def _nest_request(request: JsonObject) -> JsonObject:
    nested: JsonObject = {name: request.pop(name) for name in ("name", "firstAvailable") if name in request}
    return nested if request == {"deviceClassName": ""} else nested | {"exactly": request}


def _flatten_request(request: JsonObject) -> JsonObject:
    exactly: JsonObject = request.pop("exactly", {})
    return {"name": request["name"], "deviceClassName": ""} | exactly | request
