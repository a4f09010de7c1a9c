"""The interface through which `crdkit.testing` uses the checkers. That package imports nothing else from them.

Every test server imports this module, so it has to stay cheap. Each function imports what only it needs.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from contextlib import closing, contextmanager
from pathlib import Path
from typing import TYPE_CHECKING

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.resources.registry import Registry
from crdkit.checkers.dry_run import kubectl_apply
from crdkit.checkers.manifests import options
from crdkit.checkers.manifests.parse import documents, hooks, identity
from crdkit.checkers.manifests.parse.documents import Document, Input, NoInput
from crdkit.checkers.manifests.parse.origin import Origin, Tool
from crdkit.checkers.report import escaping
from crdkit.checkers.report.findings import Subject

if TYPE_CHECKING:
    from crdkit.checkers.remote.client import Client as Client  # noqa: PLC0414 (for annotations)
    from crdkit.checkers.validate.plan import Plan

# ruff: noqa: PLC0415 (start-up time)

__all__ = ["Document", "NoInput", "Origin", "Subject", "escaping", "hooks", "identity", "kubectl_apply", "options"]


def parse(data: bytes, file: str) -> Iterator[Document]:
    """Yield the objects in YAML or JSON text. Raises `NoInput` on reaching a malformed one."""
    return documents.parsed(documents.parse(data, file))


def load(path: str, reading: options.ReadOptions) -> list[Document]:
    """Read and render a path as the commands do. Raises `NoInput` if any part of it is malformed or not rendered."""
    from crdkit.checkers.manifests import loading, path_order

    manifests = loading.load([path], reading)
    for warning in manifests.warnings:
        raise NoInput(f"{warning.file}: {warning.message}")
    return list(documents.parsed(path_order.in_path_order(manifests.inputs, [path])))


def hook_events(document: Document) -> set[str]:
    """Return the events for which Helm runs an object as a hook. Outside a chart, it is an ordinary object."""
    return hooks.events(document) if document.origin.tool is Tool.CHART else set()


def hook_errors(
    objects: Sequence[Document], kube: KubeVersion, exists: Callable[[Document], bool]
) -> Iterator[tuple[Document, str]]:
    """Yield each object that needs another one which its chart creates too late or deletes too early, and why.

    ``exists`` returns whether the server already has the object of a manifest.
    """
    from crdkit.checkers.validate.relations import hook_order

    for finding in hook_order.findings(_plan(objects, kube).steps, exists):
        yield objects[finding.subject.number], finding.text


def policy_indexes(objects: Sequence[Document], kube: KubeVersion) -> list[int]:
    """Return the indexes of the admission policies, their bindings and their parameters, in the order to apply them."""
    from crdkit.checkers.validate.plan import Stage

    return [step.subject.number for step in _plan(objects, kube).steps if step.stage <= Stage.BINDING]


def _plan(objects: Sequence[Document], kube: KubeVersion) -> Plan:
    from crdkit.checkers.validate.crd_sources.library import CRDLibrary
    from crdkit.checkers.validate.plan import Plan

    return Plan([Input(document.file, document) for document in objects], (), CRDLibrary(), kube)


def is_stored(registry: Registry, document: Document) -> bool:
    """Return whether a server has the object of a manifest."""
    from crdkit.checkers.dry_run.cluster import TargetCluster

    cluster = TargetCluster(registry)
    resource = cluster.find(document.value)
    return resource is not None and cluster.contains(resource, document.value)


async def delete(registry: Registry, manifest: JsonObject) -> None:
    """Delete the object of a manifest if it exists, and wait until it is gone. Raises `StatusError`."""
    from crdkit.checkers.dry_run.cluster import TargetCluster

    cluster = TargetCluster(registry)
    resource = cluster.find(manifest)
    if resource and cluster.contains(resource, manifest):
        await cluster.delete(resource, manifest)


@contextmanager
def connect(kubeconfig: Path) -> Iterator[Client]:
    """Provide a client for the current context of a kubeconfig. A failed request raises `OSError` out of the block."""
    from crdkit.checkers.remote.client import ApiError, Client, Unreachable
    from crdkit.checkers.remote.kubeconfig import load_context

    try:
        with closing(Client(load_context([kubeconfig]))) as client:
            yield client
    except (ApiError, Unreachable) as error:
        raise OSError(str(error)) from error
