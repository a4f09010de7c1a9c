"""Finds the claims, ConfigMaps and Secrets that a pod needs and does not have."""

from collections.abc import Iterable, Iterator
from functools import lru_cache
from typing import NamedTuple

from crdkit.apimachinery.gocompat import fmt, json
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.scheme.kinds import CONFIG_MAP, SECRET, BuiltinKind
from crdkit.apiserver.storage.cache import Cache
from crdkit.simulation.informers import Informers
from crdkit.simulation.kubelet.containers import containers_of
from crdkit.simulation.objects import CLAIM, claims_of, namespace_of


class Missing(NamedTuple):
    """The kubelet's ``message`` about an object that is missing or unsuitable, and the object's storage ``key``."""

    message: str
    key: str


class _Reference(NamedTuple):
    """A ConfigMap or Secret that a pod requires, with the ``keys`` that it must have."""

    kind: BuiltinKind
    name: str
    keys: list[str]


def missing_for_volumes(pod: JsonObject, cache: Cache, informers: Informers) -> Iterator[Missing]:
    """Yield why the volumes of a pod cannot be mounted. A kubelet ignores a volume that no container uses."""
    specs = [container.spec for container in containers_of(pod)]
    mounted = {mount["name"] for spec in specs for mount in spec.get("volumeMounts", ())}
    devices = {device["name"] for spec in specs for device in spec.get("volumeDevices", ())}
    for name, volume in claims_of(pod).items():
        if volume["name"] in mounted | devices:
            claim = informers[CLAIM].get(namespace_of(pod), name)
            fault = f"PVC {namespace_of(pod)}/{name} is not bound"
            if claim and claim["status"].get("phase") == "Bound":
                fault = _volume_mode_fault(volume["name"], claim["spec"]["volumeMode"], mounted, devices)
            if fault:
                message = f"Unable to attach or mount volumes: {fault}"
                yield Missing(message, informers[CLAIM].key(namespace_of(pod), name))
    for volume in pod["spec"].get("volumes", ()):
        if volume["name"] in mounted:
            yield from _missing_for_files(pod, volume, cache)


def _volume_mode_fault(volume: str, mode: str, mounted: set[str], devices: set[str]) -> str:
    if mode == "Block" and volume in mounted:
        return f"volume {volume} has volumeMode {mode}, but is specified in volumeMounts"
    if mode != "Block" and volume in devices:
        return f"volume {volume} has volumeMode {mode}, but is specified in volumeDevices"
    return ""


def _missing_for_files(pod: JsonObject, volume: JsonObject, cache: Cache) -> Iterator[Missing]:
    for reference in _references([volume, *(volume.get("projected", {}).get("sources") or ())]):
        if reference.name == "kube-root-ca.crt" and reference.keys == ["ca.crt"]:
            continue  # Every pod mounts it, even if it is not published.
        key = _storage_key(pod, reference)
        entry = cache.get(key)
        if entry is None:
            cause = _not_found(reference)
        elif absent := _absent_keys(reference, entry.value, ("data", "binaryData")):
            subject = "references non-existent secret"
            if reference.kind is CONFIG_MAP:
                subject = "configmap references non-existent config"
            cause = f"{subject} key: {absent[0]}"
        else:
            continue
        yield Missing(f"MountVolume.SetUp failed for volume {fmt.quote(volume['name'])} : {cause}", key)


def missing_for_variables(pod: JsonObject, container: JsonObject, cache: Cache) -> Iterator[Missing]:
    """Yield why the environment variables of a container in a pod's spec cannot be set."""
    sources = [variable.get("valueFrom", {}) for variable in container.get("env", ())]
    for reference in _references([*container.get("envFrom", ()), *sources]):
        key = _storage_key(pod, reference)
        entry = cache.get(key)
        if entry is None:
            yield Missing(_not_found(reference), key)
        elif absent := _absent_keys(reference, entry.value, ("data",)):
            source = f"{reference.kind.kind} {namespace_of(pod)}/{reference.name}"
            yield Missing(f"couldn't find key {absent[0]} in {source}", key)


def _references(sources: Iterable[JsonObject]) -> Iterator[_Reference]:
    """Yield the ConfigMaps and Secrets that some volumes or sources of variables name, unless they are optional."""
    for source in sources:
        for field, link in source.items():
            if field.startswith(("configMap", "secret")) and not link.get("optional"):
                keys = [item["key"] for item in (link, *link.get("items", ())) if "key" in item]
                kind = SECRET if field.startswith("secret") else CONFIG_MAP
                yield _Reference(kind, link.get("name") or link.get("secretName", ""), keys)


def _storage_key(pod: JsonObject, reference: _Reference) -> str:
    return f"{reference.kind.prefix}{namespace_of(pod)}/{reference.name}"


def _not_found(reference: _Reference) -> str:
    return f"{reference.kind.kind.lower()} {fmt.quote(reference.name)} not found"


def _absent_keys(reference: _Reference, stored: bytes, fields: tuple[str, ...]) -> list[str]:
    return [key for key in reference.keys if key not in _keys_of(stored, fields)]


@lru_cache(8)  # A pod can refer to one large object many times.
def _keys_of(stored: bytes, fields: tuple[str, ...]) -> frozenset[str]:
    """Return the keys in some ``fields`` of a stored ConfigMap or Secret."""
    source = json.decode(stored)
    return frozenset(key for field in fields for key in source.get(field, ()))
