"""Defines where an object comes from: its overlay, the tool that deploys it, and what was assumed to render it."""

import enum
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.checkers.report.unchecked import Unchecked


class Overlay(NamedTuple):
    """A kustomization or a chart, whose objects are checked as their own cluster."""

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


class Tool(enum.Enum):
    """The tool that deploys an object."""

    UNKNOWN = enum.auto()
    CHART = enum.auto()
    """The object is from a chart, which Helm or another tool such as Argo CD may install."""
    HELM = enum.auto()


class Origin(NamedTuple):
    """How an object was produced. The default is that of a plain manifest."""

    label: str = ""
    """The name in reports of the source that the object was rendered from, such as ``chart with ci/a.yaml``."""
    overlay: Overlay = NO_OVERLAY
    tool: Tool = Tool.UNKNOWN
    is_server_side: bool = False
    """Whether the tool uses server-side apply, as Helm 4 does by default."""
    is_stream: bool = False
    """Whether the object comes from a pipe, and so has been rendered already."""
    chart: str = ""
    """The name in Chart.yaml, if the object comes from a chart."""
    release: str = ""
    """The name of the release that a chart upgrades, if that was found in a live cluster."""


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
