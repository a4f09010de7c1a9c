"""Finds Helm charts and their dependencies, and reads them into memory.

A chart may come from an untrusted pull request, so Helm never runs in the checkout, where a link could lead it to any
file. It gets a copy of the chart's *package*: the files that it would load, with all dependencies unpacked. That copy
is also the key of the cache, and is what `alternatives` edits to try other guesses.
"""

from __future__ import annotations

import io
import os
import posixpath
import re
import tarfile
import zlib
from collections.abc import Iterator
from functools import cached_property
from pathlib import Path
from typing import TYPE_CHECKING, Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import items_at, string_at
from crdkit.checkers.manifests.find import files
from crdkit.checkers.manifests.find.files import CHART
from crdkit.checkers.manifests.parse import documents
from crdkit.checkers.manifests.parse.documents import DocumentError, NoInput
from crdkit.checkers.manifests.render.helm import downloads
from crdkit.checkers.manifests.render.tree import Tree, once_per_tree
from crdkit.checkers.report.unchecked import NotChecked, Reason, Unchecked
from crdkit.system import lookup

if TYPE_CHECKING:
    from pathspec import GitIgnoreSpec

type Package = dict[str, bytes]
"""The files of a chart and its dependencies, by their paths."""
VALUES: Final = "values.yaml"
_API_NAME: Final = re.compile(rb'"([a-z0-9-]++(?>\.[a-z0-9-]++)++/v[0-9][\w/]*+)')
_MAX_CHARTS: Final = 200
_REPOSITORY: Final = re.compile(r"(?:https?|oci)://|(?:@|alias:)\w[\w.-]*+\Z")
"""A URL or the name of a repository. Helm would take anything else for a local path, or pass it to a plugin."""
_ALWAYS_IGNORED: Final = ("/requirements.yaml", "/requirements.lock")
"""The dependency files of a v1 chart. `Chart.own_files` writes their dependencies into Chart.yaml instead."""


class Chart:
    """The chart in a directory. ``files`` are all files and links below it, none of which may leave ``checkout``."""

    def __init__(self, tree: Tree, directory: Path, checkout: files.Checkout) -> None:
        self.directory = directory
        self.file = directory / CHART
        self.checkout = checkout
        self._tree = tree
        self.files = list(files.walk(directory))
        self.metadata = self._read(CHART)
        self.unavailable: dict[str, Unchecked] = {}
        """The reason why each direct dependency could not be loaded, by its name. `dependencies` fills this in."""
        self._substituted: list[Unchecked] = []

    def _read(self, name: str) -> JsonObject:
        file = self.directory / name
        if not lookup.may_be_file(file):
            return {}
        self.checkout.check(file)
        return next((document.value for document in self._tree.objects(file)), {})

    @cached_property
    def parts(self) -> list[tuple[str, Chart]]:
        """The chart and its dependencies, each with its prefix in `package`. Raises `NoInput` or `DocumentError`."""
        parts = [("", self)]
        for prefix, chart in parts:  # The list grows meanwhile.
            for number, dependency in enumerate(chart.dependencies):
                parts.append((f"{prefix}charts/dependency-{number}/", dependency))
            if len(parts) > _MAX_CHARTS:
                raise NoInput(f"the chart's dependencies form a cycle, or are more than {_MAX_CHARTS}")
        return parts

    @property
    def missing(self) -> dict[str, Unchecked]:
        """The reason why each direct or indirect dependency could not be loaded, by its name."""
        return {name: cause for _, chart in self.parts for name, cause in chart.unavailable.items()}

    @property
    def substituted(self) -> list[Unchecked]:
        """A note for each unavailable dependency that a library chart in a sibling directory has replaced."""
        return [cause for _, chart in self.parts for cause in chart._substituted]  # noqa: SLF001 (the same class)

    @property
    def declared(self) -> list[JsonObject]:
        """The entries of ``dependencies``. Raises `NoInput` if one is malformed."""
        entries = items_at(self._read("requirements.yaml") or self.metadata, "dependencies")
        if not all(isinstance(entry, dict) for entry in entries):
            raise NoInput("each of the chart's dependencies must be a mapping")
        return entries

    @cached_property
    def dependencies(self) -> list[Chart]:
        """The declared dependencies that are not in the ``charts`` directory, from a local path or a download.

        This does the work of ``helm dependency build``. A dependency that cannot be loaded is replaced with a sibling
        library chart, or else recorded in `unavailable`. Raises `NoInput` or `DocumentError`.
        """
        self._check_links()
        locked = items_at(self._read("Chart.lock") or self._read("requirements.lock"), "dependencies")
        locked_versions = {string_at(entry, "name"): string_at(entry, "version") for entry in locked}
        present = [entry.name for entry in self.directory.glob("charts/*")]
        present += [string_at(self._read(f"charts/{name}/{CHART}"), "name") for name in present]
        found = []
        for entry in self.declared:
            name = string_at(entry, "name")
            if any(_is_chart_named(name, other) for other in present):
                continue
            try:
                found.append(self._dependency(entry, locked_versions))
            except NotChecked as error:
                cause = error.record._replace(detail=f"the dependency {error.record.detail}")
                if library := self._library_beside(name):
                    found.append(library)
                    self._substituted.append(cause._replace(message=f"rendered with ../{name} in its place"))
                else:
                    self.unavailable[name] = cause._replace(message=cause.message or "rendered without it")
        return list(dict.fromkeys(found))

    def _library_beside(self, name: str) -> Chart | None:
        """Return the library chart at ``../NAME``, where a repository of several charts has it, or None."""
        directory = self.directory.parent / name
        if directory / CHART not in self._tree.listing.found or directory == self.directory:
            return None
        chart = local(self._tree, directory, self.checkout)
        is_library = chart.metadata.get("type") == "library" and chart.metadata.get("name") == name
        return chart if is_library else None

    def _dependency(self, entry: JsonObject, locked_versions: dict[str, str]) -> Chart:
        """Return the local or downloaded chart for an entry of ``dependencies``. Raises `NotChecked` if unavailable."""
        name = string_at(entry, "name")
        repository = string_at(entry, "repository")
        version = string_at(entry, "version")
        if repository.startswith("file://"):
            return self._local_dependency(repository.removeprefix("file://"), version)
        if not downloads.is_exact(version):
            version = locked_versions.get(name, version)
        return remote(self._tree, repository, name, version)

    def _local_dependency(self, path: str, version: str) -> Chart:
        """Return the chart at a relative path. Raises `NoInput` if ``helm dependency build`` would fail."""
        directory = self.directory / path
        is_missing = self.checkout.contains(directory) and not os.path.lexists(directory)
        # The path may lead into a submodule that is not checked out, and a packaged chart has no use for it.
        if is_missing and self.file in self._tree.listing.found and not (self.checkout.root / ".gitmodules").exists():
            raise NoInput(f"the dependency file://{path} does not exist")
        chart = local(self._tree, directory, self.checkout)
        actual = string_at(chart.metadata, "version")
        if downloads.is_exact(version) and _without_metadata(actual) != _without_metadata(version):
            raise NoInput(f"the dependency file://{path} has the version {actual}, and not {version}")
        return chart

    def _check_links(self) -> None:
        """Raise `NoInput` if a link would let the templates read a file outside the checkout, or may be a cycle."""
        pending = [file for file in self.files if file.is_symlink()]
        own_links = len(pending)
        seen = set()
        for index, link in enumerate(pending):  # The list grows meanwhile.
            self.checkout.check(link)
            target = files.real(link)
            if target in seen and index >= own_links:
                raise NoInput(f"the link {link.name} leads to a directory that the chart has already")
            if target.is_dir() and target not in seen:
                seen.add(target)
                pending += [entry for entry in target.rglob("*") if entry.is_symlink()]

    @cached_property
    def package(self) -> Package:
        """The files that Helm would load, with ``.tgz`` dependencies unpacked. Raises `NoInput` or `DocumentError`."""
        package = {}
        size = 0
        pending = [chart.own_files(prefix) for prefix, chart in self.parts]
        for contents in pending:  # The list grows meanwhile.
            for name, content in contents:
                size += len(content)
                if size > documents.MAX_BYTES or len(pending) > _MAX_CHARTS:
                    raise NoInput(f"the chart is larger than {documents.MAX_BYTES} bytes, or has too many dependencies")
                if _is_packaged_dependency(name):
                    pending.append(_unpack(name, content))
                else:
                    package[name] = content
        return package

    def is_ignored(self, path: str) -> bool:
        """Return whether a path of the chart is in ``.helmignore``, or in ``.git``, which may have credentials."""
        name = path.encode(errors="replace").decode()
        return self._helmignore.match_file(name) or files.is_in_git_directory(Path(path))

    @cached_property
    def _helmignore(self) -> GitIgnoreSpec:
        import re2  # noqa: PLC0415 (most runs have no charts)
        from pathspec import GitIgnoreSpec  # noqa: PLC0415

        ignore_file = self.directory / ".helmignore"
        is_readable = self.checkout.contains(ignore_file) and lookup.may_be_file(ignore_file)
        text = self._tree.content(ignore_file).decode(errors="replace") if is_readable else ""
        # Helm gets the file too, and applies the patterns whose meaning differs from git's.
        patterns = [line.strip() for line in text.splitlines() if set(line).isdisjoint("!\\[")]
        try:
            return GitIgnoreSpec.from_lines([*patterns, *_ALWAYS_IGNORED])
        except (ValueError, re2.error) as error:
            raise NoInput(f"cannot use .helmignore: {error}") from error

    def own_files(self, prefix: str) -> Iterator[tuple[str, bytes]]:
        """Yield the path after ``prefix`` and the content of each file that ``helm package`` would take.

        If needed, Chart.yaml is yielded again at the end, declaring exactly the dependencies that are available.
        """
        for parent, directories, names in os.walk(self.directory, onerror=files.reject_unreadable, followlinks=True):
            place = Path(parent).relative_to(self.directory)
            directories[:] = [name for name in directories if not self.is_ignored(f"{(place / name).as_posix()}/")]
            for name in (*directories, *names):
                if Path(parent, name).is_symlink():  # `_check_links` can miss a link that is nested too deeply.
                    self.checkout.check(Path(parent, name))
            for name in names:
                path = (place / name).as_posix()
                if not self.is_ignored(path) and lookup.may_be_file(Path(parent, name)):
                    yield prefix + path, self._tree.raw_content(Path(parent, name))
        available = [entry for entry in self.declared if string_at(entry, "name") not in self.unavailable]
        if available != items_at(self.metadata, "dependencies"):
            yield prefix + CHART, json.encode(self.metadata | {"dependencies": available})

    def source(self, template: str) -> Path:
        """Return the local file for a template path in Helm's output, such as ``charts/ALIAS/templates/a.yaml``.

        Return this chart's Chart.yaml if the subchart is a ``.tgz`` file or cannot be identified.
        """
        chart = self
        while template.startswith("charts/") and template.count("/") > 1:
            _, alias, template = template.split("/", 2)
            name = next((entry.get("name") for entry in chart.declared if entry.get("alias") == alias), alias)
            directories = [path for path in chart.directory.glob("charts/[!._]*") if lookup.may_be_file(path / CHART)]
            subcharts = [local(self._tree, directory, chart.checkout) for directory in directories]
            if any(part is chart for _, part in self.parts):
                subcharts += chart.dependencies
            matching = [subchart for subchart in subcharts if subchart.metadata.get("name") == name]
            is_packaged = any(_is_chart_named(str(name), path.name) for path in chart.directory.glob("charts/*.tgz"))
            if is_packaged or len(matching) != 1:
                return self.file
            chart = matching[0]
        return files.locate(chart.directory / template)

    @cached_property
    def templates(self) -> bytes:
        """The text of all templates in `package`."""
        return b"\n".join(content for name, content in self.package.items() if is_template(name))

    @cached_property
    def quoted_apis(self) -> set[str]:
        """The strings in the templates that look like ``group/version`` or ``group/version/Kind``."""
        return {name.decode() for name in _API_NAME.findall(self.templates)}

    @cached_property
    def has_crds(self) -> bool:
        """Whether the chart may install CRDs."""
        has_directory = any("/crds/" in f"/{name}" for name in self.package)
        return has_directory or b"kind: CustomResourceDefinition" in self.templates


def _without_metadata(version: str) -> str:
    return version.removeprefix("v").partition("+")[0]


def is_template(name: str) -> bool:
    """Return whether a path in a package is that of a template, which includes ``files/templates`` for ``tpl``."""
    return "/templates/" in f"/{name}"


def _is_packaged_dependency(name: str) -> bool:
    """Return whether a path is a ``.tgz`` file directly in the ``charts`` directory of a chart or a subchart."""
    directories = name.split("/")[:-1]
    return name.endswith(".tgz") and len(directories) % 2 == 1 and set(directories[::2]) == {"charts"}


def _unpack(name: str, data: bytes) -> Iterator[tuple[str, bytes]]:
    """Yield the files of a packaged chart, in a directory that takes its place. Raises `NoInput`."""
    try:
        with tarfile.open(fileobj=io.BytesIO(data), mode="r:gz") as archive:
            for member in archive:
                path = posixpath.normpath(member.name.replace("\\", "/").partition("/")[2] or ".")
                if member.offset_data + member.size > documents.MAX_BYTES or path.startswith(("/", "..")):
                    raise NoInput(f"{name} is too large, or has a path that leads out of it")
                if member.isfile() and (file := archive.extractfile(member)):
                    yield f"{name}.unpacked/{path}", file.read()
    except (OSError, EOFError, tarfile.TarError, zlib.error) as error:
        raise NoInput(f"cannot unpack {name}: {error}") from error


def local(tree: Tree, directory: Path, checkout: files.Checkout) -> Chart:
    """Return the chart in a directory of a checkout. Raises `NotChecked` if there is none, or `NoInput`."""
    if not (checkout.contains(directory) and lookup.may_be_file(directory / CHART)):
        raise NotChecked(Reason.NOT_IN_INPUT, f"{directory.name}/{CHART}")
    directory = files.real(directory)
    known: dict[Path, Chart] = tree.memo.setdefault(Chart, {})
    if directory not in known:
        known[directory] = Chart(tree, directory, checkout)
    return known[directory]


def remote(tree: Tree, repository: str, name: str, version: str) -> Chart:
    """Return a chart from a Helm or OCI repository. ``version`` may be a range.

    Raises `DocumentError` if the repository lacks it, and `NotChecked` if it cannot be fetched for another reason.
    """
    reference = downloads.ChartReference(repository, name, version)
    if "${" in reference.place + version:
        raise NotChecked(Reason.NEEDS_VARIABLE, f"{reference.place} {version}")
    if not _REPOSITORY.match(repository):
        raise NotChecked(Reason.UNSUPPORTED, f"{reference.place.lstrip('/')} is not in a Helm or OCI repository")
    if not tree.options.allow_remote:
        raise NotChecked(Reason.NEEDS_REMOTE, reference.place)
    result = _fetch(tree, reference)
    if isinstance(result, Exception):
        raise result
    return local(tree, result, files.Checkout(result, is_repository=True))


@once_per_tree
def _fetch(tree: Tree, reference: downloads.ChartReference) -> Path | Exception:
    """Return the directory of a downloaded chart, or the exception, so that a failed download is not repeated."""
    try:
        return downloads.fetch(tree, reference)
    except (DocumentError, NotChecked) as error:
        return error


def _is_chart_named(name: str, entry: str) -> bool:
    """Return whether an entry of a ``charts`` directory, such as ``redis`` or ``redis-1.2.3.tgz``, is this chart."""
    if entry.startswith(f"{name}-") and entry.endswith(".tgz"):
        return entry.removeprefix(f"{name}-").removeprefix("v")[:1].isdecimal()
    return entry == name
