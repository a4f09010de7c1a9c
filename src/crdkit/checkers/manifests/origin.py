"""Defines where an object comes from: its overlay, the tool that deploys it, and what was assumed to render it."""

from __future__ import annotations

import enum
from pathlib import Path
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.checkers.report.unchecked import Unchecked


class Overlay(NamedTuple):
    """Identifies the objects that are deployed together: a kustomization, a chart or a tree of Flux Kustomizations."""

    path: str = ""
    """The directory, relative to the working directory. Plain manifests have none."""
    variant: str = ""
    """Distinguishes several builds of one directory, such as those of a chart with different value files."""
    is_left_out: bool = False
    """Whether the objects lie below a kustomization but are not part of it, and so must not affect its objects."""

    @property
    def is_plain(self) -> bool:
        """Whether the objects could be meant for any cluster."""
        return not self.path or self.is_left_out


NO_OVERLAY: Final = Overlay()


class Substitution(enum.Enum):
    """Whether variables such as ``${NAME}`` are replaced before an object is deployed."""

    POSSIBLE = enum.auto()
    NEVER = enum.auto()
    POST_BUILD = enum.auto()
    """Only if the object's Flux Kustomization has ``postBuild``."""


class Tool(enum.Enum):
    """The tool that deploys an object. A ``CHART`` may be installed by Helm or by another tool."""

    UNKNOWN = enum.auto()
    CHART = enum.auto()
    HELM = enum.auto()
    KUSTOMIZE_CONTROLLER = enum.auto()
    HELM_CONTROLLER = enum.auto()
    ARGO_CD = enum.auto()


class Origin(NamedTuple):
    """How an object was produced. The default is that of a plain manifest."""

    label: str = ""
    """Names what the object was rendered from in reports, such as ``chart with ci/a.yaml``."""
    overlay: Overlay = NO_OVERLAY
    substitution: Substitution = Substitution.POSSIBLE
    ancestors: tuple[Path, ...] = ()
    """The directories and the files of releases on the way to this one, for detecting cycles."""
    tool: Tool = Tool.UNKNOWN
    sync_options: tuple[str, ...] = ()
    """How the tool applies all objects, in the terms of Argo CD, such as ``ServerSideApply=true``."""


PLAIN: Final = Origin()


class Assumption(NamedTuple):
    """Something that crdkit has made up or does not know, and on which an error in an object may therefore depend.

    ``alternative`` is the object under another assumption. The errors that it has too are certain. With
    ``uses_placeholders``, parts of the object are empty, so most of its errors are not worth a warning.
    """

    cause: Unchecked
    alternative: JsonObject | None = None
    uses_placeholders: bool = False
