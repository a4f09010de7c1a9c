"""Reads a stream: the manifests that a renderer, such as ``flux build``, writes to standard input or another pipe.

A stream differs from a file in two ways. The shell ignores the failure of a program at the start of a pipe, so a stream
that is empty or incomplete must not pass. And nobody can open a stream at the line of a finding, so each object is
named together with the source that its renderer has marked on it.
"""

import re
from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Final

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import string_at
from crdkit.checkers.manifests.parse import documents, gitops
from crdkit.checkers.manifests.parse.documents import Document, Input, NoInput
from crdkit.checkers.manifests.parse.identity import display_name, group_kind
from crdkit.checkers.manifests.parse.origin import Origin

_ADVICE: Final = "the program that wrote it may have failed"
_HELM_SOURCE: Final = re.compile(rb"^# Source: (\S.*+)", re.MULTILINE)
_KUSTOMIZE_SOURCE: Final = re.compile(r"^(?:path|configuredIn): (.++)", re.MULTILINE)
"""The file in the annotation that kustomize adds with ``buildMetadata: [originAnnotations]``."""


def read(name: str, content: bytes, parsed: Sequence[Input]) -> list[Input]:
    """Return the ``parsed`` documents of a stream with their sources.

    Raises `NoInput` if the stream has no document, or is cut off. A cut between two lines cannot be recognized here.
    """
    if not parsed:
        raise NoInput(f"{name} is empty; {_ADVICE}")
    # Renderers end their YAML with a newline. JSON need not, nor a single document that somebody has typed.
    if not content.endswith(b"\n") and documents.SEPARATOR.search(content.lstrip().removeprefix(b"---")):
        raise NoInput(f"{name} does not end with a newline; {_ADVICE}")
    return documents.changed(parsed, _with_marks)


def _with_marks(document: Document) -> Document:
    """Return an object with its source, and with the namespace that ``argocd app manifests`` has only in its mark."""
    manifest = document.value
    namespace = _tracking_id(manifest).split(":", 2)[-1].rpartition("/")[0]
    if namespace and not string_at(manifest, "metadata", "namespace"):
        manifest = manifest | {"metadata": manifest["metadata"] | {"namespace": namespace}}
    return replace(document, value=manifest, origin=Origin(_source(document), is_stream=True))


def _source(document: Document) -> str:
    """Return the object, template or file that an object was rendered from, or "" if its renderer has marked none."""
    if deployer := next(_deployers(document.value), ""):
        return deployer
    if template := _HELM_SOURCE.search(document.source.data):
        return template[1].decode(errors="replace").rstrip()
    origin = string_at(document.value, "metadata", "annotations", "config.kubernetes.io/origin")
    file = _KUSTOMIZE_SOURCE.search(origin)
    return file[1] if file else ""


def _deployers(manifest: JsonObject) -> Iterator[str]:
    """Yield the names, such as ``HelmRelease shop/web``, that Flux's labels or Argo CD's annotation give."""
    for group, kind in (gitops.HELM_RELEASE, gitops.KUSTOMIZATION):
        if name := string_at(manifest, "metadata", "labels", f"{group}/name"):
            namespace = string_at(manifest, "metadata", "labels", f"{group}/namespace")
            yield display_name({"kind": kind, "metadata": {"name": name, "namespace": namespace}})
    if tracking_id := _tracking_id(manifest):
        # Outside Argo CD's own namespace, the name of an Application begins with "NAMESPACE_".
        yield f"Application {tracking_id.partition(':')[0].rpartition('_')[2]}"


def _tracking_id(manifest: JsonObject) -> str:
    """Return Argo CD's annotation, which has the form ``APPLICATION:GROUP/KIND:NAMESPACE/NAME``, or else ""."""
    return string_at(manifest, "metadata", "annotations", "argocd.argoproj.io/tracking-id")


def without_output(objects: Sequence[Document]) -> list[Document]:
    """Return the Kustomizations, HelmReleases and Applications of some streams of which no object there is marked.

    ``flux build`` renders no HelmRelease, and flate leaves out a release whose chart it cannot download. If nothing is
    marked at all, that cannot be determined, and none is returned.
    """
    marked = {name for document in objects for name in _deployers(document.value)}
    if not marked:
        return []
    missing = []
    for document in objects:
        kind = group_kind(document.value)
        name = display_name(document.value)
        if kind == gitops.APPLICATION:
            name = f"Application {string_at(document.value, 'metadata', 'name')}"
        if kind in (gitops.KUSTOMIZATION, gitops.HELM_RELEASE, gitops.APPLICATION) and name not in marked:
            missing.append(document)
    return missing
