"""The renderers, which turn the files of a repository into objects. To add one, see `base.Renderer`."""

from __future__ import annotations

from typing import Final

from crdkit.checkers.manifests.renderers.argo.application_sets import ApplicationSets
from crdkit.checkers.manifests.renderers.argo.applications import Applications
from crdkit.checkers.manifests.renderers.base import Renderer
from crdkit.checkers.manifests.renderers.flux.helm_releases import HelmReleases
from crdkit.checkers.manifests.renderers.flux.kustomizations import Kustomizations
from crdkit.checkers.manifests.renderers.helm.standalone import Helm
from crdkit.checkers.manifests.renderers.kustomize.standalone import Kustomize
from crdkit.checkers.manifests.renderers.other_tools import OtherTools
from crdkit.checkers.manifests.renderers.plain import Plain

RENDERERS: Final[tuple[type[Renderer], ...]] = (
    Helm,
    HelmReleases,
    Applications,
    ApplicationSets,
    Kustomizations,
    OtherTools,
    Kustomize,
    Plain,
)
"""In the order in which they may claim files."""
MARKER_FILES: Final = frozenset(name for renderer in RENDERERS for name in renderer.marker_files)
