"""Defines where an object comes from: its overlay, the tool that deploys it, and what was assumed to render it."""

from __future__ import annotations

import enum
from pathlib import Path
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.checkers.report.unchecked import Unchecked


class Overlay(NamedTuple):
    """A kustomization, a chart or a tree of Flux Kustomizations, whose objects are checked as their own cluster."""

    path: str = ""
    """The directory, relative to the working directory. Plain manifests have none."""
    variant: str = ""
    """The name that distinguishes several builds of one directory, such as the value files of a chart."""
    is_left_out: bool = False
    """Whether the objects lie below a kustomization but are not part of it, and so must not affect its objects."""

    @property
    def is_plain(self) -> bool:
        """Whether the objects belong to no kustomization or chart, and so could be meant for any cluster."""
        return not self.path or self.is_left_out


NO_OVERLAY: Final = Overlay()


class Substitution(enum.Enum):
    """Whether variables such as ``${NAME}`` are replaced before an object is deployed."""

    POSSIBLE = enum.auto()
    NEVER = enum.auto()
    POST_BUILD = enum.auto()
    """A Flux Kustomization deploys the object, and replaces variables if it has ``postBuild``."""


class Tool(enum.Enum):
    """The tool that deploys an object. ``CHART`` stands for a chart that Helm or another tool may install."""

    UNKNOWN = enum.auto()
    CHART = enum.auto()
    HELM = enum.auto()
    KUSTOMIZE_CONTROLLER = enum.auto()
    HELM_CONTROLLER = enum.auto()
    ARGO_CD = enum.auto()


class Origin(NamedTuple):
    """How an object was produced. The default is that of a plain manifest."""

    label: str = ""
    """The name in reports of the source that the object was rendered from, such as ``chart with ci/a.yaml``."""
    overlay: Overlay = NO_OVERLAY
    substitution: Substitution = Substitution.POSSIBLE
    ancestors: tuple[Path, ...] = ()
    """A path for each Flux or Argo CD object in the chain that deploys this one, outermost first, to detect cycles.

    The path is the directory that a Flux Kustomization builds, or the file of an object of another kind.
    """
    tool: Tool = Tool.UNKNOWN
    sync_options: tuple[str, ...] = ()
    """The options with which the tool applies objects, written as in Argo CD, such as ``ServerSideApply=true``."""


PLAIN: Final = Origin()


class Assumption(NamedTuple):
    """A guess on which an error in an object may depend, such as a made-up Helm value. ``cause`` is the reason for it.

    ``alternative`` is the same object under a different guess. An error that both have does not depend on the guess.
    With ``uses_placeholders``, placeholders stood in for a missing chart dependency, and the errors that they may cause
    are not reported.
    """

    cause: Unchecked
    alternative: JsonObject | None = None
    uses_placeholders: bool = False
