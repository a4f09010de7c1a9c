"""Recognizes what belongs to tools that are not run here: their input files, and their objects that deploy others."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Iterator, Sequence
from fnmatch import fnmatchcase
from pathlib import Path
from typing import Final

from typing_extensions import override

from crdkit.checkers.manifests import causes, documents, files
from crdkit.checkers.manifests.documents import Input
from crdkit.checkers.manifests.identity import display_name, group_kind
from crdkit.checkers.manifests.renderers.base import Renderer

_RENDERED: Final[dict[str, tuple[str, ...]]] = {
    "argoproj.io": ("Application",),
    "helm.toolkit.fluxcd.io": ("HelmRelease",),
    "kustomize.toolkit.fluxcd.io": ("Kustomization",),
}
_NOT_RENDERED: Final[dict[str, tuple[str, ...]]] = {
    "addons.cluster.x-k8s.io": ("ClusterResourceSet", "HelmChartProxy"),
    "argoproj.io": ("ApplicationSet",),
    "config.projectsveltos.io": ("ClusterProfile", "Profile"),
    "configsync.gke.io": ("RepoSync", "RootSync"),
    "fleet.cattle.io": ("Bundle", "GitRepo", "HelmOp"),
    "fluxcd.controlplane.io": ("FluxInstance", "ResourceSet"),
    "helm.cattle.io": ("HelmChart", "HelmChartConfig"),
    "helm.crossplane.io": ("Release",),
    "helm.fluxcd.io": ("HelmRelease",),
    "helm.m.crossplane.io": ("Release",),
    "kappctrl.k14s.io": ("App",),
    "kro.run": ("ResourceGraphDefinition",),
    "kubernetes.crossplane.io": ("Object",),
    "kubernetes.m.crossplane.io": ("Object",),
    "olm.operatorframework.io": ("ClusterExtension",),
    "operators.coreos.com": ("ClusterServiceVersion", "Subscription"),
    "packaging.carvel.dev": ("PackageInstall",),
    "template.openshift.io": ("Template",),
    "work.open-cluster-management.io": ("ManifestWork",),
}
"""The kinds that deploy further objects, by API group."""
_TEST_INPUTS: Final = {
    "chainsaw.kyverno.io": ("Chainsaw", ("file",), ("*assert*",)),
    "cli.kyverno.io": ("Kyverno", ("resources", "patchedResource", "patchedResources", "generatedResource"), ()),
    "kuttl.dev": ("KUTTL", ("testDirs", "apply", "assert", "error"), ("[0-9]*-*",)),
}
"""The API group of each test tool's files, with its name, the fields that name its input, and its usual neighbors."""
_TEMPLATE: Final = re.compile(rb"\{\{|\{%")
_HELMFILE: Final = re.compile(rb"^(?:releases|helmfiles): *+$", re.MULTILINE)
_YTT: Final = re.compile(rb"^#@(?: load\(|data/values|overlay/)", re.MULTILINE)
_FILE_NAME: Final = re.compile(r"(?<![\w./*-])[\w./*-]++(?<=ml)")
_EXPRESSION: Final = re.compile(rb"\{\{[^{}\n]*+\}\}")


class OtherTools(Renderer):
    """Claims the files that another tool's own files declare as its input, and skips them."""

    @override
    def claim(self, paths: Sequence[Path]) -> Collection[Path]:
        tree, claimed = self.tree, set[Path]()
        tree.read_all(paths)
        contents = {path: tree.content(path) for path in paths if str(path) != documents.STDIN}
        templates = [path for path, content in contents.items() if _TEMPLATE.search(content)]
        for path, content in contents.items():
            for tool, inputs in self._inputs(path, content, paths, templates):
                claimed.update(inputs := [each for each in inputs if each not in tree.named])
                tree.skip(inputs, f"input of {tool}")
        for name in tree.listing.skipped:
            if "helmfile" in name and name.endswith(".gotmpl") and "values" not in Path(name).name:
                tree.partial[name, "helmfile"] = "helmfile is not rendered"
        return claimed

    def _inputs(
        self, path: Path, content: bytes, paths: Sequence[Path], templates: Sequence[Path]
    ) -> Iterator[tuple[str, list[Path]]]:
        """Yield each tool that a file belongs to, with the files that it declares."""
        if _HELMFILE.search(content) and (b"chart:" in content or "helmfile" in str(path) + content.decode("latin-1")):
            self.tree.partial[self.tree.name(path), "helmfile"] = "helmfile is not rendered"
            names = _FILE_NAME.findall(_EXPRESSION.sub(b"*", content).decode(errors="replace"))
            yield "helmfile", [path, *_matching(path, names, templates)]
        elif _YTT.search(content):
            yield "ytt", [path]
        elif _TEMPLATE.search(content) and any(
            it.name == "templates" and (it.parent / "tasks").is_dir() for it in path.parents
        ):
            yield "Ansible", [path]
        for document in self.tree.objects(path):
            if test := _TEST_INPUTS.get(group_kind(document.value).group):
                named = [(at, str(it)) for at, it in causes.scalars(document.value) if not {*at}.isdisjoint(test[1])]
                # A test may also apply a manifest from elsewhere, which is then not its own.
                names = [name for at, name in named if not name.startswith("..") or {*at} & {"assert", "error"}]
                yield test[0], [path, *_matching(path, [*names, *test[2]], paths)]


def _matching(file: Path, patterns: Iterable[str], paths: Sequence[Path]) -> list[Path]:
    """Return the paths that are, or are below, those that some patterns relative to a file match."""
    absolute = {str(files.absolute(file.parent / pattern)) for pattern in patterns if "\0" not in pattern}
    absolute = {pattern for pattern in absolute if Path(pattern) not in file.parents[1:]}
    return [path for it in absolute for path in paths if fnmatchcase(str(path), it) or str(path).startswith(f"{it}/")]


def unrendered(inputs: Iterable[Input], *, were_followed: bool = False) -> dict[tuple[str, str], str]:
    """Return the reason for each object that deploys others which are not rendered, by its file and name."""
    tables = [_NOT_RENDERED] if were_followed else [_NOT_RENDERED, _RENDERED]
    return {
        (document.file, display_name(document.value)): f"{kind.kind} is not rendered"
        for document in documents.objects(inputs)
        if any((kind := group_kind(document.value)).kind in table.get(kind.group, ()) for table in tables)
    }
