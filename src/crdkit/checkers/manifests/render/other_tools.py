"""Recognizes the files and objects of tools that crdkit does not run, so that they are reported as not checked.

The input files of test and template tools look like manifests, but are often incomplete or invalid on purpose. Objects
such as a Fleet Bundle deploy further objects, which crdkit cannot render.
"""

import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from fnmatch import fnmatchcase
from pathlib import Path
from typing import Final, NamedTuple

from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import value_at
from crdkit.checkers.manifests.find import files
from crdkit.checkers.manifests.parse import documents, gitops, streams
from crdkit.checkers.manifests.parse.documents import Input
from crdkit.checkers.manifests.parse.identity import group_kind
from crdkit.checkers.manifests.render import plain
from crdkit.checkers.manifests.render.build import Build
from crdkit.checkers.manifests.render.tree import Tree, Unrendered
from crdkit.checkers.report.unchecked import Reason, Unchecked

_NOT_RENDERED: Final[dict[str, tuple[str, ...]]] = {
    "addons.cluster.x-k8s.io": ("ClusterResourceSet", "HelmChartProxy"),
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
"""The kinds that deploy further objects, by API group. Those of Flux and Argo CD are in `gitops.KINDS`."""


class _TestTool(NamedTuple):
    """A test tool, and the ``fields`` that name input files in its test definitions, such as a Chainsaw Test.

    If a definition has one of the ``step_kinds``, the files beside it that match the glob ``steps`` are input too.
    """

    name: str
    fields: tuple[str, ...]
    step_kinds: tuple[str, ...] = ()
    steps: str = ""


class _Inputs(NamedTuple):
    tool: str
    paths: list[Path]


_TEST_TOOLS: Final = {
    "chainsaw.kyverno.io": _TestTool("Chainsaw", ("file",), ("Test", "StepTemplate"), "*assert*"),
    "cli.kyverno.io": _TestTool("Kyverno", ("resources", "patchedResource", "patchedResources", "generatedResource")),
    "kuttl.dev": _TestTool("KUTTL", ("testDirs", "apply", "assert", "error"), ("TestStep", "TestAssert"), "[0-9]*-*"),
}
"""The test tools, by the API group of their definitions."""
_TEST_DATA: Final = ("/testdata", "/fixtures", "/test/data", "/tests/data")
_TEST_DATA_CAUSE: Final = Unchecked(Reason.NOT_DEPLOYED, "it is test data")
_HELMFILE_CAUSE: Final = Unchecked(Reason.UNSUPPORTED, "helmfile")
_TEMPLATE: Final = re.compile(rb"\{\{|\{%")
_HELMFILE: Final = re.compile(rb"^(?:releases|helmfiles): *+$", re.MULTILINE)


def skip_inputs(tree: Tree, paths: Sequence[Path]) -> set[Path]:
    """Record the input files of other tools as skipped, and return them. A file that the user named is not skipped.

    Also record helmfiles as unrendered.
    """
    contents = {path: tree.content(path) for path in paths if str(path) != documents.STDIN}
    skipped: set[Path] = set()
    for path, content in contents.items():
        for tool, inputs in (*_template_inputs(tree, path, content), *_test_inputs(tree, path, paths)):
            unnamed = set(inputs) - tree.named
            tree.coverage.skip(unnamed, Unchecked(Reason.NOT_DEPLOYED, f"input of {tool}"))
            skipped |= unnamed
    for name in tree.listing.skipped:
        if "helmfile" in name and name.endswith(".gotmpl") and "values" not in Path(name).name:
            tree.coverage.unrendered.append(Unrendered(name, "helmfile", _HELMFILE_CAUSE))
    return skipped


def with_test_data_assumption(tree: Tree, build: Build) -> Build:
    """Return a build with the assumption that it is not deployed, if it is in a directory such as ``testdata``.

    Test data is still checked, but its errors are warnings. Only the directories below the named path count.
    """
    if build.assumption:
        return build
    is_test_data = False
    for place in (build.file, *build.file.parents):
        if place in tree.named:
            return replace(build, assumption=_TEST_DATA_CAUSE) if is_test_data else build
        is_test_data = is_test_data or place.as_posix().endswith(_TEST_DATA)
    return build


def _template_inputs(tree: Tree, path: Path, content: bytes) -> Iterator[_Inputs]:
    """Yield a file with the name of its tool, if it is a helmfile or a template of an Ansible role."""
    # The pattern alone would be tried at every byte.
    has_list = (b"releases:" in content or b"helmfiles:" in content) and _HELMFILE.search(content)
    if has_list and (b"chart:" in content or b"helmfile" in content or "helmfile" in str(path)):
        tree.coverage.unrendered.append(Unrendered(tree.name(path), "helmfile", _HELMFILE_CAUSE))
        yield _Inputs("helmfile", _unless_mixed(tree, path))
    elif any(map(_is_ansible_templates, path.parents)) and _TEMPLATE.search(content):
        yield _Inputs("Ansible", [path])


def _test_inputs(tree: Tree, path: Path, paths: Sequence[Path]) -> Iterator[_Inputs]:
    """Yield the tool and the input files of each test definition in a file."""
    for document in tree.objects(path):
        group, kind = group_kind(document.value)
        if tool := _TEST_TOOLS.get(group):
            inputs = _matching(path, _declared_names(document.value, tool), paths)
            if kind in tool.step_kinds:
                inputs += [other for other in paths if other.parent == path.parent and other.match(tool.steps)]
            yield _Inputs(tool.name, [*_unless_mixed(tree, path), *inputs])


def _unless_mixed(tree: Tree, definition: Path) -> list[Path]:
    """Return a list with a helmfile or a test definition, or an empty list if the file also has a manifest."""
    for document in tree.objects(definition):
        if plain.is_manifest(document.value) and group_kind(document.value).group not in _TEST_TOOLS:
            return []
    return [definition]


def _is_ansible_templates(directory: Path) -> bool:
    return directory.name == "templates" and (directory.parent / "tasks").is_dir()


def _declared_names(test: JsonObject, tool: _TestTool) -> Iterator[str]:
    """Yield the patterns of the files that a test definition names as its own."""
    for path, value in paths.scalars(test):
        if set(path).isdisjoint(tool.fields):
            continue
        name = str(value)
        is_assertion = not set(path).isdisjoint(("assert", "error"))
        # A test may also apply a manifest from elsewhere, which is then not its own.
        if is_assertion or not name.startswith(".."):
            yield name
        if is_assertion and test.get("kind") == "StepTemplate":  # Its paths are relative to the tests that use it.
            yield "/*/" + name.rpartition("../")[2].removeprefix("./")


def _matching(file: Path, patterns: Iterable[str], paths: Sequence[Path]) -> list[Path]:
    """Return the paths that match a pattern, or lie in a directory that it names. Patterns are relative to ``file``.

    A pattern that names an ancestor of the file's directory is ignored.
    """
    found = []
    for pattern in patterns:
        if "\0" in pattern:
            continue
        target = files.absolute(file.parent / pattern)
        if target not in file.parents[1:]:
            found += [path for path in paths if fnmatchcase(str(path), str(target)) or path.is_relative_to(target)]
    return found


def is_base_of_bundle(manifest: JsonObject) -> bool:
    """Return whether an object is the ClusterServiceVersion that the Operator SDK has yet to fill in for a bundle."""
    is_csv = group_kind(manifest) == ("operators.coreos.com", "ClusterServiceVersion")
    return is_csv and value_at(manifest, "spec", "install", "strategy") == ""


def unrendered(inputs: Iterable[Input]) -> list[Unrendered]:
    """Return an entry for each object that deploys others, which crdkit does not render."""
    objects = list(documents.objects(inputs))
    found = []
    for document in objects:
        group, kind = group_kind(document.value)
        if gitops.deploys_others(document.value) and not document.origin.is_stream:
            found.append(Unrendered.of(document, Unchecked(Reason.NEEDS_RENDERER, "what it deploys")))
        elif kind in _NOT_RENDERED.get(group, ()) and not is_base_of_bundle(document.value):
            found.append(Unrendered.of(document, Unchecked(Reason.UNSUPPORTED, kind)))
    streamed = [document for document in objects if document.origin.is_stream]
    return found + [Unrendered.of(item, Unchecked(Reason.NOT_IN_STREAM)) for item in streams.without_output(streamed)]
