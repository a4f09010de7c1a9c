"""Plans and runs the build of a kustomization, and attributes each rendered object to its source file.

A finding needs a file and a line, but kustomize's output names the sources only if the kustomization asks for that. So
kustomize is run on a *wrapper*, a kustomization that includes the user's and turns on the origin annotations. Each
annotation is removed again, and the object is matched with a manifest in the file that it named.
"""

import posixpath
import re
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from typing import ClassVar, Final, override

from crdkit.apimachinery.gocompat import json, yaml
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import items_at, string_at
from crdkit.checkers.manifests.find import files
from crdkit.checkers.manifests.options import Sandbox
from crdkit.checkers.manifests.parse.documents import Document, DocumentError, Input, NoInput, ProgramError
from crdkit.checkers.manifests.parse.identity import GroupKind, group_kind, object_key
from crdkit.checkers.manifests.parse.origin import Origin
from crdkit.checkers.manifests.render import programs
from crdkit.checkers.manifests.render.build import Build, Output, at_first_line, failed_build
from crdkit.checkers.manifests.render.helm.charts import VALUES
from crdkit.checkers.manifests.render.kustomize import helm_charts, templated
from crdkit.checkers.manifests.render.kustomize.sources import KustomizationInputs
from crdkit.checkers.manifests.render.kustomize.workspace import ENABLE_HELM, ROOT, Layout
from crdkit.checkers.manifests.render.programs import Workspace, WorkspacePath
from crdkit.checkers.manifests.render.tree import Tree, once_per_tree
from crdkit.checkers.report.unchecked import NotChecked, Reason, Unchecked
from crdkit.checkers.sandbox import executables, processes
from crdkit.checkers.sandbox.executables import Executable

_WRAPPER: Final = "wrapper"
"""The directory of the kustomization that includes the user's one, to have the origin of each object recorded."""
_HELM: Final = "helm"
_LOAD_RESTRICTIONS_NONE: Final = "LoadRestrictionsNone"
_OPTIONS_ADVICE: Final = " (if it needs options, use --kustomize-option)"
_ANNOTATIONS_PATH: Final = re.compile(rb"metadata[./]annotations")
"""A path to the annotations in a patch or a replacement, whose result the origin annotation could change."""
_ORIGIN: Final = "config.kubernetes.io/origin"


@record(kw_only=True)
class KustomizeBuild(Build):
    """A build that runs kustomize with some ``flags`` on the files of a ``layout``."""

    runs_program: ClassVar[bool] = True

    layout: Layout
    flags: Sequence[str]

    @override
    def run(self, tree: Tree, /) -> Output:
        return KustomizeRun(tree, self).output()

    @override
    def locate_objects(self, tree: Tree, rendered: Sequence[Document], /) -> Iterator[Input]:
        """Attribute each rendered object to its place in a source file, or else to the start of the kustomization."""
        sources = self.layout.sources
        known = {str(path): path for path in sources.files}
        for document in rendered:
            paths = [] if document.file else sources.resources  # Without an origin annotation, it may be in any file.
            if document.file in known:
                paths = [known[document.file]]
            kind = group_kind(document.value)
            written = [candidate for path in paths for candidate in _objects_of_kind(tree, path, kind)]
            if original := _original(document, written):
                yield Input(original.file, replace(original, value=document.value))
            else:
                file = tree.name(known.get(document.file, self.file))
                yield Input(file, at_first_line(file, document))


def plan(tree: Tree, sources: KustomizationInputs, origin: Origin, flags: Sequence[str] = ()) -> Build:
    """Return the build of a kustomization. ``flags`` are for kustomize.

    Without ``--allow-remote``, the local parts of a kustomization are built, unless a remote part could change them.
    If neither kustomize nor kubectl is installed, a kustomization that only lists resources is read without them, and
    building any other is an error.
    """
    file = sources.file
    if sources.problems:
        return failed_build(file, sources.files, sources.problems[0])
    if sources.remote_changes and not tree.options.allow_remote:
        cause = Unchecked(Reason.NEEDS_REMOTE, sources.remote_changes[0], "nothing was built")
        return Build(file=file, sources=sources.files, origin=origin, failure=cause)
    try:
        layout = Layout(tree, sources)
    except (NoInput, DocumentError) as error:
        return failed_build(file, sources.files, str(error))
    used = [*sources.files, *(chart.directory / name for chart in layout.charts for name in (files.CHART, VALUES))]
    unchecked = [*layout.omitted, *layout.unchecked]
    program = programs.kustomize_command()[0]
    if sources.is_plain and not processes.which(program) and not (sources.remote and tree.options.allow_remote):
        inputs = [item for path in sources.resources for item in tree.read(path)]
        return Build(file=file, sources=used, origin=origin, unchecked=unchecked, inputs=inputs)
    for name in ("kustomize", program):  # A forked process would lose the notices about a program.
        programs.find(tree, name)
    if layout.uses_helm:
        programs.find(tree, _HELM)
    chart_files = [path for chart in layout.charts for path in chart.files]
    return KustomizeBuild(
        file=file, sources=used, chart_files=chart_files, origin=origin, unchecked=unchecked, layout=layout, flags=flags
    )


class KustomizeRun:
    """The run of kustomize for one kustomization."""

    def __init__(self, tree: Tree, build: KustomizeBuild) -> None:
        self._tree = tree
        self._sources = build.layout.sources
        self._layout = build.layout
        self._flags = [*tree.options.kustomize_option, *build.flags]

    def output(self) -> Output:
        """Return the objects, each with the file that it was taken from. Raises `DocumentError` or `NotChecked`."""
        if self._sources.outside and not any(flag.endswith(_LOAD_RESTRICTIONS_NONE) for flag in self._flags):
            raise DocumentError(f"{self._sources.outside[0]}{_OPTIONS_ADVICE}", 1)
        output = self._output()
        if self._tree.options.is_validation:
            templated.check(self._tree, self._sources, output.objects)
        return output

    def _output(self) -> Output:
        known_apis, possible_apis = self._layout.apis()
        try:
            return Output(self._objects(known_apis))
        except ProgramError as error:
            if not error.stderr:  # kustomize has not rejected its input, so no other input or option would help.
                raise
            if possible_apis:
                with suppress(ProgramError):  # The first failure is reported.
                    objects = self._objects([*known_apis, *possible_apis])
                    return Output(objects, [Unchecked(Reason.NEEDS_CLUSTER, "its APIs", str(error))])
            if self._has_faulty_files():
                raise DocumentError(str(error), 1) from error
            if self._layout.omitted:
                raise NotChecked(*self._layout.omitted[0]._replace(message=str(error))) from error
            raise DocumentError(f"{error}{_OPTIONS_ADVICE}", 1) from error

    def _has_faulty_files(self) -> bool:
        """Return whether a local file is missing or malformed, which no omitted object or option can explain."""
        inputs = (item for path in self._sources.resources for item in self._tree.read(path))
        return bool(self._sources.missing) or any(isinstance(item.document, DocumentError) for item in inputs)

    def _workspace(self, apis: Sequence[str]) -> Workspace:
        """Return the files for kustomize. With charts, add the script that runs Helm with ``apis`` as API versions."""
        workspace = self._layout.workspace()
        if not self._layout.uses_helm:
            return workspace
        options = self._tree.options
        if self._layout.charts:
            programs.require(self._tree, _HELM)
        helm = programs.find(self._tree, _HELM) or Executable(Path(_HELM))
        may_download = options.allow_remote and options.sandbox is Sandbox.OFF
        script = helm_charts.script(helm, options.kube, apis, may_download=may_download)
        return replace(workspace, scripts={_HELM: script}, needs=[executables.SHELL, helm.path, *helm.needs])

    def _objects(self, apis: Sequence[str]) -> list[Document]:
        """Run kustomize through a wrapper that makes it annotate each object with its source file.

        If a patch could see that annotation, the objects come from a second run without the wrapper.
        """
        sources = self._sources
        workspace = self._workspace(apis)
        directory = self._layout.place(sources.file.parent)
        wrapper = json.encode(_wrapper(sources.kustomizations[sources.file], f"../{directory}"))
        wrapped = replace(workspace, files={**workspace.files, f"{_WRAPPER}/{files.KUSTOMIZATION_NAMES[0]}": wrapper})
        try:
            traced = [_with_origin(document, self._layout.root) for document in self._render(wrapped, _WRAPPER)]
        except DocumentError:
            return self._render(workspace, directory)  # This gives the message that the user would see.
        texts = [*map(json.encode, sources.kustomizations.values()), *map(self._tree.content, sources.settings)]
        if not any(map(_ANNOTATIONS_PATH.search, texts)):
            return traced
        origins = {object_key(document.value): document.file for document in traced}
        exact = self._render(workspace, directory)
        return [replace(document, file=origins.get(object_key(document.value), "")) for document in exact]

    def _render(self, workspace: Workspace, directory: str) -> list[Document]:
        program = programs.kustomize_command()
        command: list[programs.Argument] = [*program, WorkspacePath(directory)]
        if self._layout.uses_helm:
            command += [ENABLE_HELM, WorkspacePath(_HELM, prefix="--helm-command=")]
        output = programs.render(self._tree, [*command, *self._flags], workspace)
        return [replace(document, file="") for document in programs.parse(self._tree, " ".join(program), output)]


def _wrapper(content: JsonObject, directory: str) -> JsonObject:
    """Return a kustomization that includes ``directory`` and turns on ``originAnnotations``.

    It repeats the ``sortOptions`` and ``buildMetadata`` of ``content``, the kustomization in that directory.
    """
    result = {name: value for name, value in content.items() if name.casefold() == "sortoptions"}
    metadata = [option for name in content if name.casefold() == "buildmetadata" for option in items_at(content, name)]
    return result | {"resources": [directory], "buildMetadata": [*metadata, "originAnnotations"]}


def _with_origin(document: Document, root: Path) -> Document:
    """Move the path in an object's origin annotation to its ``file``. ``root`` is the directory that was copied."""
    try:
        origin = yaml.read(string_at(document.value, "metadata", "annotations", _ORIGIN).encode()).value
    except yaml.YamlError:
        origin = None
    if isinstance(origin, dict):
        metadata = document.value["metadata"]
        del metadata["annotations"][_ORIGIN]
        if not metadata["annotations"]:
            del metadata["annotations"]
    path = string_at(origin, "path") or string_at(origin, "configuredIn")
    if not path or "\0" in path or string_at(origin, "configuredBy", "kind").endswith("Transformer"):
        return document  # A patch has replaced all annotations.
    local = files.locate(root / posixpath.normpath(path).removeprefix(f"../{ROOT}/"))
    return replace(document, file=string_at(origin, "repo") or str(local))


@once_per_tree
def _objects_of_kind(tree: Tree, path: Path, kind: GroupKind) -> list[Document]:
    return [document for document in tree.objects(path) if group_kind(document.value) == kind]


def _original(document: Document, written: Sequence[Document]) -> Document | None:
    """Return the manifest that a rendered object was made from, or None if that is ambiguous.

    kustomize may add a prefix and a suffix, so the longest name that is part of the rendered name wins.
    """
    if len(written) == 1:
        return written[0]
    key = object_key(document.value)
    ranked: dict[tuple[int, bool], list[Document]] = {}
    for original in written:
        own = object_key(original.value)
        if own.name and own.name in key.name:
            ranked.setdefault((len(own.name), own.namespace == key.namespace), []).append(original)
    best = ranked[max(ranked)] if ranked else []
    return best[0] if len(best) == 1 else None
