"""The renderers, which turn the files of a repository into objects. To add one, see `base.Renderer`."""

from __future__ import annotations

from typing import Final

from crdkit.manifests.renderers.base import Renderer
from crdkit.manifests.renderers.flux import Flux
from crdkit.manifests.renderers.helm import Helm
from crdkit.manifests.renderers.kustomize import Kustomize
from crdkit.manifests.renderers.plain import Plain

RENDERERS: Final[tuple[type[Renderer], ...]] = (Helm, Flux, Kustomize, Plain)
"""In the order in which they may claim files."""
MARKER_FILES: Final = frozenset(name for renderer in RENDERERS for name in renderer.marker_files)
