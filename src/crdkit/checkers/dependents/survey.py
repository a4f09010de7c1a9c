"""Lists the objects of a cluster to find those that depend on old versions of some CRDs."""

from collections.abc import Iterable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import field
from functools import partial
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.shortening import abbreviate
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import string_at
from crdkit.checkers.dependents.places import HELM_RELEASE, PLACES, Place, Scope, Target
from crdkit.checkers.manifests.render.helm import records
from crdkit.checkers.remote.client import ApiError, Client
from crdkit.checkers.remote.discovery import discover

_METADATA_ONLY: Final = "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1,application/json"
_THREADS: Final = 8
_EVENTS: Final = ("events", "events.events.k8s.io")
"""The garbage collector ignores them, and they are often most of a cluster's objects."""


class Resource(NamedTuple):
    """A resource of a cluster in one API version."""

    api_version: str
    plural: str
    kind: str

    @property
    def name(self) -> str:
        """The plural and the group, such as ``deployments.apps``."""
        return f"{self.plural}.{self.api_version.rpartition('/')[0]}".removesuffix(".")

    def path(self, namespace: str = "") -> str:
        """Return the URL path of the objects in one namespace, or by default in all."""
        root = "/apis" if "/" in self.api_version else "/api"
        return f"{root}/{self.api_version}{namespace and f'/namespaces/{namespace}'}/{self.plural}"


class Dependent(NamedTuple):
    """An object of a ``resource`` in which a ``place`` names an old ``version`` of a ``target``."""

    target: Target
    place: Place
    version: str
    resource: Resource
    namespace: str
    name: str

    @property
    def key(self) -> str:
        """The object's name, after its namespace if it has one."""
        return f"{self.namespace}/{self.name}".removeprefix("/")

    @property
    def explanation(self) -> str:
        """The place with the version, the effect and the remedy."""
        place = self.place
        return f"its {place.name} has {self.version}; without that version, {place.effect}; {place.remedy}"

    def __str__(self) -> str:
        return f"{self.resource.kind} {self.key}"


@record(frozen=False)
class Survey:
    """The dependents in a cluster, and the reason for each resource or API version that could not be listed."""

    dependents: list[Dependent] = field(default_factory=list)
    unchecked: dict[str, str] = field(default_factory=dict)

    def describe_unchecked(self) -> str:
        """Return what could not be listed, with the first reason."""
        return f"cannot list {abbreviate(list(self.unchecked))}: {next(iter(self.unchecked.values()))}"


def survey(client: Client, targets: Sequence[Target], places: Sequence[Place] = PLACES) -> Survey:
    """Find the dependents of some CRDs in all namespaces. Raises the errors of `Client.call` if discovery fails."""
    result = Survey()
    if not targets:
        return result
    discovery = discover(client)
    result.unchecked = dict.fromkeys(sorted(discovery.unavailable), "its API server does not respond")
    versions: dict[str, list[Resource]] = {}
    for (api_version, kind), served in discovery.kinds.items():
        resource = Resource(api_version, served.plural, kind)
        if served.is_collectable and resource.name not in _EVENTS:
            versions.setdefault(resource.name, []).append(resource)
    threads = ThreadPoolExecutor(_THREADS)
    try:
        search = partial(_search_any_version, client, targets, places)
        for name, found in zip(versions, threads.map(search, versions.values()), strict=True):
            if isinstance(found, ApiError):
                result.unchecked[name] = str(found)
            else:
                result.dependents += found
    finally:
        threads.shutdown(cancel_futures=True)
    return result


def _search_any_version(
    client: Client, targets: Sequence[Target], places: Sequence[Place], versions: Sequence[Resource]
) -> list[Dependent] | ApiError:
    """Return the dependents among one resource's objects, or the first error if no version of it can be listed."""
    errors = []
    for resource in versions:
        try:
            return list(_search(client, targets, places, resource))
        except ApiError as error:
            errors.append(error)
    return errors[0]


def _search(
    client: Client, targets: Sequence[Target], places: Sequence[Place], resource: Resource
) -> Iterator[Dependent]:
    in_metadata = [
        (place, target)
        for place in places
        for target in targets
        if place.where is Scope.ALL_OBJECTS or (place.where is Scope.CUSTOM_RESOURCES and target.name == resource.name)
    ]
    for obj in client.list(resource.path(), accept=_METADATA_ONLY):
        yield from _dependents(resource, obj, obj["metadata"]["name"], in_metadata)
    for place in places:
        if isinstance(place.where, tuple) and resource.name in place.where:
            searches = [(place, target) for target in targets]
            if place is HELM_RELEASE:
                secrets = client.list(resource.path(), labelSelector="owner=helm,status in (deployed,failed)")
                for (_, release), secret in records.current_records(secrets).items():
                    yield from _dependents(resource._replace(kind="Release"), secret, release, searches)
            else:
                for obj in client.list(resource.path()):
                    yield from _dependents(resource, obj, obj["metadata"]["name"], searches)


def _dependents(
    resource: Resource, obj: JsonObject, name: str, searches: Iterable[tuple[Place, Target]]
) -> Iterator[Dependent]:
    for place, target in searches:
        for version in place.old_versions(obj, target):
            yield Dependent(target, place, version, resource, string_at(obj, "metadata", "namespace"), name)
