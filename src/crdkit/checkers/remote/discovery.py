"""Asks a cluster which Kubernetes release it runs, and which kinds it serves."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from http import HTTPStatus
from typing import TYPE_CHECKING, Final, NamedTuple
from urllib.parse import quote

from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.values import items_at, string_at, value_at
from crdkit.checkers.remote.client import ApiError

if TYPE_CHECKING:
    from crdkit.checkers.remote.client import Client

_AGGREGATED: Final = "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList,application/json"


class ServedKind(NamedTuple):
    """The resource that serves a kind in one API version."""

    plural: str
    is_namespaced: bool
    verbs: Sequence[Json]
    subresource_kinds: frozenset[str] = frozenset()

    @property
    def is_readable(self) -> bool:
        """Whether a client can get an object."""
        return "get" in self.verbs

    @property
    def is_collectable(self) -> bool:
        """Whether the garbage collector handles the objects."""
        return all(verb in self.verbs for verb in ("list", "watch", "delete"))


@record
class Discovery:
    """What a cluster serves. Every authenticated user may ask that."""

    git_version: str
    """The version as the cluster reports it, such as ``v1.34.3-eks-abc``."""
    version: str
    """The version whose behaviour it has. That is older if the server has ``--emulated-version``."""
    kinds: Mapping[tuple[str, str], ServedKind]
    """The kinds by apiVersion and name."""
    unavailable: frozenset[str]
    """The API versions whose kinds are unknown, because their extension API server does not respond."""

    def names(self) -> Iterator[str]:
        """Yield each API as Helm shows it to a chart: ``apps/v1``, ``apps/v1/Deployment`` and ``apps/v1/Scale``."""
        for (api_version, kind), served in self.kinds.items():
            yield api_version
            yield from (f"{api_version}/{name}" for name in (kind, *served.subresource_kinds))


def discover(client: Client) -> Discovery:
    """Return what a cluster serves. Raises the errors of `Client.call`."""
    info = client.call("GET", "/version")
    git_version = string_at(info, "gitVersion")
    emulated = f"{string_at(info, 'emulationMajor')}.{string_at(info, 'emulationMinor')}"
    is_emulating = emulated.replace(".", "", 1).isdecimal() and not git_version.startswith(f"v{emulated}.")
    kinds: dict[tuple[str, str], ServedKind] = {}
    unavailable = set()
    for root in ("/api", "/apis"):
        for api_version, resources in _api_versions(client, root):
            if resources is None:
                unavailable.add(api_version)
            kinds |= {(api_version, kind): served for kind, served in resources or () if kind and served.plural}
    if not git_version or ("v1", "Namespace") not in kinds:
        raise ApiError(HTTPStatus.OK, "the server does not respond as a Kubernetes API server does", {})
    return Discovery(git_version, emulated if is_emulating else git_version, kinds, frozenset(unavailable))


def _api_versions(client: Client, root: str) -> Iterator[tuple[str, list[tuple[str, ServedKind]] | None]]:
    """Yield each API version below a path with its kinds, or with None if they are unknown."""
    document = client.call("GET", root, accept=_AGGREGATED)
    if document.get("kind") != "APIGroupDiscoveryList":  # before Kubernetes 1.30, or through some proxies
        names = [string_at(version) for version in items_at(document, "versions")]
        for group in items_at(document, "groups"):
            names += [string_at(version, "groupVersion") for version in items_at(group, "versions")]
        yield from ((name, _listed_kinds(client, f"{root}/{quote(name)}")) for name in names)
        return
    for group in items_at(document, "items"):
        for version in items_at(group, "versions"):
            name = f"{string_at(group, 'metadata', 'name')}/{string_at(version, 'version')}".removeprefix("/")
            is_stale = string_at(version, "freshness") == "Stale"
            yield name, None if is_stale else [_aggregated_kind(entry) for entry in items_at(version, "resources")]


def _aggregated_kind(entry: Json) -> tuple[str, ServedKind]:
    is_namespaced = string_at(entry, "scope") == "Namespaced"
    verbs = items_at(entry, "verbs")
    subresource_kinds = set()
    for subresource in items_at(entry, "subresources"):
        if kind := string_at(subresource, "responseKind", "kind"):
            subresource_kinds.add(kind)
    served = ServedKind(string_at(entry, "resource"), is_namespaced, verbs, frozenset(subresource_kinds))
    return string_at(entry, "responseKind", "kind"), served


def _listed_kinds(client: Client, path: str) -> list[tuple[str, ServedKind]] | None:
    try:
        document: JsonObject = client.call("GET", path)
    except ApiError:  # kubectl goes on without this API version too.
        return None
    entries = {string_at(entry, "name"): entry for entry in items_at(document, "resources")}
    kinds = []
    for plural, entry in entries.items():
        if "/" not in plural:
            others = frozenset(
                string_at(each, "kind") for name, each in entries.items() if name.startswith(f"{plural}/")
            )
            is_namespaced = value_at(entry, "namespaced") is True
            served = ServedKind(plural, is_namespaced, items_at(entry, "verbs"), others)
            kinds.append((string_at(entry, "kind"), served))
    return kinds
