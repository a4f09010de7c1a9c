"""Helpers that run a sequence of writes on one custom resource and inspect its managedFields."""

import asyncio
from collections.abc import Callable, Collection, Coroutine, Sequence
from typing import Any, NamedTuple

import pytest

from crdkit.apiextensions.crd.model import CRD, CRDVersion
from crdkit.apimachinery.meta.status import StatusError
from crdkit.apimachinery.meta.version import DEFAULT, KubeVersion
from crdkit.apiserver.managedfields import entries, kinds
from crdkit.apiserver.managedfields.fieldpath import sets
from crdkit.apiserver.managedfields.manager import FieldManager, ignore_timestamp_changes

Json = Any


class Conflict(NamedTuple):
    """An expected conflict: the other manager and the path below ``.spec``."""

    manager: str
    path: str


def make_crd(
    schemas: dict[str, Json],
    kube: KubeVersion = DEFAULT,
    *,
    status: bool = False,
    scale: str = "",
    unserved: Collection[str] = (),
) -> CRD:
    """Return a CRD for the kind Thing, given the ``spec`` schema of each version."""
    subresources: Json = {"status": {}} if status else {}
    if scale:
        subresources["scale"] = {"specReplicasPath": scale, "statusReplicasPath": ".status.replicas"}
    names = {"kind": "Thing", "plural": "things"}
    versions = [
        {
            "name": name,
            "served": name not in unserved,
            "schema": {"openAPIV3Schema": {"type": "object", "properties": {"spec": spec, "status": STATUS}}},
            "subresources": subresources,
        }
        for name, spec in schemas.items()
    ]
    raw = {
        "metadata": {"name": "things.g"},
        "spec": {"group": "g", "scope": "Namespaced", "versions": versions},
        "status": {"acceptedNames": names},
    }
    return CRD(raw, 1, kube)


STATUS = {"type": "object", "properties": {"phase": {"type": "string"}, "replicas": {"type": "integer"}}}


def run(work: Coroutine[Any, Any, Json]) -> Json:
    return asyncio.run(work)


class Scenario:
    """One object, created by the first write. Each write advances the clock by a second."""

    def __init__(
        self,
        schema: Json = None,
        *,
        versions: dict[str, Json] | None = None,
        kube: KubeVersion = DEFAULT,
        status: bool = False,
        unserved: Collection[str] = (),
    ) -> None:
        self.kube = kube
        self.convert: kinds.Convert = kinds.set_api_version
        self.object: Json = None
        self._status = status
        self._unserved = unserved
        self._second = 0
        self.change_schema(schema, versions=versions)

    def change_schema(self, schema: Json = None, *, versions: dict[str, Json] | None = None) -> None:
        """Replace the CRD's schema or versions."""
        self.crd = make_crd(versions or {"v1": schema}, self.kube, status=self._status, unserved=self._unserved)

    def version(self, name: str) -> CRDVersion:
        result = self.crd.version(name)
        assert result is not None
        return result

    def manager(self, version: str, subresource: str = "") -> FieldManager:
        hub = self.version(version)
        return kinds.custom(hub, kinds.CRDVersions(hub, self.convert), subresource=subresource)

    @property
    def now(self) -> str:
        return f"2026-01-01T00:00:{self._second:02}Z"

    def _body(self, spec: Json, version: str, more: Json) -> Json:
        body = {"apiVersion": f"g/{version}", "kind": "Thing", "metadata": {"name": "a"}, **(more or {})}
        if spec is not None:
            body["spec"] = spec
        return body

    def apply(
        self,
        field_manager: str,
        spec: Json = None,
        *,
        force: bool = False,
        version: str = "v1",
        subresource: str = "",
        conflicts: Sequence[Conflict] = (),
        more: Json = None,
    ) -> None:
        """Apply a configuration with this spec and the top-level fields in ``more``."""
        self._second += 1
        live = self._live(version)
        manager, config = self.manager(version, subresource), self._body(spec, version, more)

        applying = manager.apply(live, config, field_manager, force=force, now=self.now)
        if not conflicts:
            self._store(run(applying), live)
            return
        with pytest.raises(StatusError) as raised:
            run(applying)
        assert [(cause["message"], cause["field"]) for cause in raised.value.status["details"]["causes"]] == [
            (f"conflict with {conflict.manager}", f".spec{conflict.path}") for conflict in conflicts
        ]

    def update(
        self, field_manager: str, spec: Json = None, *, version: str = "v1", subresource: str = "", more: Json = None
    ) -> None:
        """Replace or create the object."""
        self._second += 1
        live = self._live(version)
        body = self._body(spec, version, more)
        if live is None:
            self.manager(version, subresource).create(body, field_manager, self.now)
        else:
            body["metadata"] = {**live["metadata"], "managedFields": None, **body["metadata"]}
            run(self.manager(version, subresource).update(live, body, field_manager, self.now))
        self._store(body, live)

    def edit(self, managed_fields: Json, *, field_manager: str = "editor", subresource: str = "") -> None:
        """Update only the object's managedFields."""
        self._second += 1
        live = self._live("v1")
        new = {**live, "metadata": {**live["metadata"], "managedFields": managed_fields}}
        run(self.manager("v1", subresource).update(live, new, field_manager, self.now))
        self._store(new, live)

    def _live(self, version: str) -> Json:
        return None if self.object is None else {**self.object, "apiVersion": f"g/{version}"}

    def _store(self, new: Json, live: Json) -> None:
        new["metadata"]["uid"] = "u"
        if live is not None:
            ignore_timestamp_changes(new, live)
        self.object = new

    @property
    def spec(self) -> Json:
        return self.object.get("spec")

    @property
    def entries(self) -> list[Json]:
        result: list[Json] = self.object["metadata"].get("managedFields") or []
        return result

    @property
    def ownership(self) -> dict[str, set[str]]:
        """The paths below ``.spec`` (itself ``.``) that each manager name owns."""
        result: dict[str, set[str]] = {}
        for entry in self.entries:
            paths = [sets.format_path(path) for path in sets.paths(entry["fieldsV1"])]
            result.setdefault(entry["manager"], set()).update(path.removeprefix(".spec") or "." for path in paths)
        return result

    @property
    def times(self) -> dict[str, str | None]:
        """The seconds of each manager's timestamp."""
        return {entry["manager"]: entry["time"][17:19] if "time" in entry else None for entry in self.entries}


def rejection(work: Callable[[], None]) -> tuple[int, str]:
    """Return the status code and message with which a write is rejected."""
    with pytest.raises(StatusError) as error:
        work()
    return error.value.code, str(error.value)


def managers_of(*entries_: Json) -> list[Json]:
    """Return entries in their stored form."""
    return entries.encode(entries.decode(entries_), DEFAULT)


def entry(
    manager: str, fields: Json, *, operation: str = "Apply", version: str = "v1", time: str = "", **more: Json
) -> Json:
    """Return a managedFields entry as a client sends it."""
    written = {
        "manager": manager,
        "operation": operation,
        "apiVersion": f"g/{version}",
        "fieldsType": "FieldsV1",
        "fieldsV1": fields,
        **more,
    }
    return {**written, "time": time} if time else written


def obj(**properties: Json) -> Json:
    return {"type": "object", "properties": properties}


INTEGER = {"type": "integer"}
STRING = {"type": "string"}
SIZES = obj(size=INTEGER, color=STRING, nested=obj(a=STRING, b=STRING))
BAG = obj(bag={"type": "object", "additionalProperties": STRING}, size=INTEGER)
TAGS = obj(tags={"type": "array", "x-kubernetes-list-type": "set", "items": STRING})
PORTS = obj(
    ports={
        "type": "array",
        "x-kubernetes-list-type": "map",
        "x-kubernetes-list-map-keys": ["name"],
        "items": obj(name=STRING, port=INTEGER, note=STRING),
    }
)
LISTENERS = obj(
    listeners={
        "type": "array",
        "x-kubernetes-list-type": "map",
        "x-kubernetes-list-map-keys": ["port", "proto"],
        "items": obj(port=INTEGER, proto={"type": "string", "default": "TCP"}, note=STRING),
    }
)
PRESERVE_UNKNOWN = {"type": "object", "x-kubernetes-preserve-unknown-fields": True}
