"""`Setup`, which has everything that a worker process needs to make runs."""

import glob
from collections.abc import Iterator, Sequence
from dataclasses import replace
from fnmatch import fnmatchcase
from pathlib import Path
from typing import NamedTuple

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import deep_copy
from crdkit.apimachinery.meta.version import DEFAULT, KubeVersion
from crdkit.checkers.manifests.parse.documents import Document
from crdkit.explore.scenario import ExploreError, Release, Scenario


class Timing(NamedTuple):
    """The periods of an exploration, in seconds."""

    recovery: float = 75
    """How long the operator may take to recover."""
    quiet: float = 0.5
    """How long the operator must be idle to count as at rest."""
    edit_quiet: float = 1
    """The quiet period after an edit, whose effects are not known in advance."""
    reference_quiet: float = 2
    """The quiet period of a reference, on which all comparisons depend."""
    busy: float = 6
    """How long the objects must stay the same if the operator is never idle."""
    stagger: float = 0.6
    """The delay of each reference run after the previous one, so that they do not agree on a time by chance."""
    lag: float = 1
    """By how long the fault ``lag`` delays the events of a watch."""


class Setup(NamedTuple):
    """The scenario and the options of the runs. ``programs``, ``routes`` and ``rules`` are as for ``crdkit run``."""

    scenario: Scenario
    release: Release
    timing: Timing = Timing()
    previous: Release | None = None
    """The release to upgrade from."""
    ignore: Sequence[str] = ()
    kube: KubeVersion = DEFAULT
    programs: Sequence[str] = ()
    routes: Sequence[str] = ()
    rules: Path | None = None
    is_isolated: bool = False
    """Whether each operator gets a network of its own."""
    is_exclusive: bool = False
    """Whether only one copy of the operator may run at a time, since two might need the same ports."""


def previous_pods(
    documents: Sequence[Document], current: Release, programs: Sequence[str]
) -> tuple[Release, list[str]]:
    """Return the previous release, and ``--exec`` values that run its ``programs`` in its own images only.

    The image decides which program a pod runs. So an image that both releases name, as with the tag ``latest``, is
    renamed in the previous release. Raises `ExploreError`.
    """
    previous = Release([replace(document, value=deep_copy(document.value)) for document in documents])
    current_images = {container.get("image") for container in _containers(current.manifests)}
    rules = []
    for program in programs:
        pattern, _, command = program.partition("=")
        matching = [
            container
            for container in _containers(previous.manifests)
            if fnmatchcase(container.get("image", ""), pattern)
        ]
        if not matching:
            raise ExploreError(f"no container of the previous release has an image that matches {pattern}")
        for container in matching:
            if container["image"] in current_images:
                container["image"] += "-previous"
            rules.append(f"{glob.escape(container['image'])}={command}")
    return previous, rules


def _containers(manifests: Sequence[JsonObject]) -> Iterator[JsonObject]:
    for obj in manifests:
        if obj["apiVersion"] in ("apps/v1", "batch/v1"):
            spec = obj.get("spec", {}).get("template", {}).get("spec", {})
            yield from spec.get("initContainers", ())
            yield from spec.get("containers", ())
