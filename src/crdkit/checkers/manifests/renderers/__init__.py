"""The renderers, which turn the files of a repository into objects. To add one, see `base.Renderer`."""

from __future__ import annotations

from typing import Final

from crdkit.checkers.manifests.renderers.argo.applications import Applications
from crdkit.checkers.manifests.renderers.base import Renderer
from crdkit.checkers.manifests.renderers.flux.helm_releases import HelmReleases
from crdkit.checkers.manifests.renderers.flux.kustomizations import Flux
from crdkit.checkers.manifests.renderers.helm.standalone import Helm
from crdkit.checkers.manifests.renderers.kustomize.builds import Kustomize
from crdkit.checkers.manifests.renderers.other_tools import OtherTools
from crdkit.checkers.manifests.renderers.plain import Plain

RENDERERS: Final[tuple[type[Renderer], ...]] = (HelmReleases, Applications, Helm, Flux, OtherTools, Kustomize, Plain)
"""In the order in which they may claim files, and in which their late builds run."""
MARKER_FILES: Final = frozenset(name for renderer in RENDERERS for name in renderer.marker_files)
