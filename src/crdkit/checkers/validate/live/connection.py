"""A cluster that ``--against`` names, with the Kubernetes release that crdkit emulates for it."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from http import HTTPStatus
from typing import TYPE_CHECKING

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.feature_gates import is_enabled
from crdkit.apimachinery.scheme.kinds import all_kinds, known_kinds
from crdkit.checkers.manifests.find import sources
from crdkit.checkers.manifests.parse.documents import NoInput
from crdkit.checkers.manifests.parse.identity import DEFAULT_NAMESPACE

if TYPE_CHECKING:
    from crdkit.checkers.remote.client import Client
    from crdkit.checkers.remote.discovery import Discovery


@record
class LiveCluster:
    """An open connection to the cluster of ``source``, which is ``cluster:[CONTEXT]``."""

    source: str
    client: Client
    discovery: Discovery

    @property
    def namespace(self) -> str:
        """The namespace of an object that names none."""
        return self.client.namespace or DEFAULT_NAMESPACE

    def release(self, warn: Callable[[str], object]) -> KubeVersion:
        """Return the cluster's release, or the nearest one that crdkit knows. Raises `NoInput`."""
        try:
            return KubeVersion.parse(self.discovery.version, warn)
        except ValueError as error:
            raise NoInput(f"{self.source} has no usable version, so pass --kube-version: {error}") from error

    def with_optional_apis(self, kube: KubeVersion) -> KubeVersion:
        """Return a release with the optional APIs that the cluster serves, unless the user has set those."""
        optional = [kind for kind in known_kinds(kube) if kind.optional or kind.gate]
        served = [kind for kind in optional if (kind.api_version, kind.kind) in self.discovery.kinds]
        apis = {kind.resource_path: True for kind in served if kind.optional} | dict(kube.apis)
        gates = {kind.gate for kind in served if kind.gate and not is_enabled(kind.gate, kube)}
        return kube._replace(apis=frozenset(apis.items()), flipped_gates=kube.flipped_gates | gates)

    def apis(self, kube: KubeVersion) -> frozenset[str]:
        """Return the names of the APIs that the cluster serves, and of those that the options have turned on."""
        chosen = [kind for kind in all_kinds(kube) if (kind.resource_path, True) in kube.apis]
        names = (name for kind in chosen for name in (kind.api_version, f"{kind.api_version}/{kind.kind}"))
        return frozenset((*self.discovery.names(), *names))

    def crd_files(self) -> list[tuple[str, bytes]]:
        """Return a name and the JSON of each CRD, or none if the user may not list them."""
        from crdkit.checkers.remote.client import ApiError  # noqa: PLC0415 (most runs read only files)

        type_meta = {"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition"}
        try:
            crds = list(self.client.list("/apis/apiextensions.k8s.io/v1/customresourcedefinitions"))
        except ApiError as error:
            if error.code != HTTPStatus.FORBIDDEN:
                raise
            return []  # Each custom resource then counts as unchecked.
        return [(f"{self.source}/{crd['metadata']['name']}", json.encode(type_meta | crd)) for crd in crds]


@contextmanager
def connect(source: str) -> Iterator[LiveCluster]:
    """Provide the cluster of ``cluster:[CONTEXT]``. A request that fails raises `NoInput` out of the block."""
    from crdkit.checkers.remote.discovery import discover  # noqa: PLC0415 (most runs read only files)

    with sources.connect(source, "objects") as client:
        yield LiveCluster(source, client, discover(client))
