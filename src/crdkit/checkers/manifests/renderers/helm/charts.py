"""Finds Helm charts and their dependencies in the checkout, or has Helm fetch them into the user's cache."""

from __future__ import annotations

import hashlib
import os
import re
import shutil
import tempfile
import time
from collections.abc import Callable
from functools import cached_property
from pathlib import Path
from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import items_at, string_at
from crdkit.checkers.manifests import files
from crdkit.checkers.manifests.documents import DocumentError, NoInput
from crdkit.checkers.manifests.renderers import programs
from crdkit.checkers.manifests.renderers.base import Incomplete
from crdkit.checkers.manifests.tree import Tree

CHART: Final = "Chart.yaml"
_MAX_CHARTS: Final = 200
_RANGE_SECONDS: Final = 3600
"""How long the chart that a version range selects is cached."""
_EXACT: Final = re.compile(r"v?\d++\.\d++\.\d++(?:[-+][\w.+-]++)?|sha256:\w++")
_LOOPBACK: Final = re.compile(r"oci://(?:localhost|127\.0\.0\.1|\[::1\])[:/]")
_NOT_FOUND: Final = re.compile(r"not found in |: not found|(?i:could not locate a version)")


class Chart:
    """The chart in a directory. ``files`` are all files and links below it, none of which may leave ``checkout``."""

    def __init__(self, tree: Tree, directory: Path, checkout: files.Checkout) -> None:
        self.file, self.directory, self.checkout, self._tree = directory / CHART, directory, checkout, tree
        self.files = [
            Path(parent, name)
            for parent, directories, names in os.walk(directory, followlinks=False)
            for name in (*names, *(name for name in directories if Path(parent, name).is_symlink()))
        ]
        self.metadata = self._read(CHART)
        self.missing: dict[str, str] = {}
        """Why each dependency that `parts` lacks is not available."""

    def _read(self, name: str) -> JsonObject:
        if not (file := self.directory / name).is_file():
            return {}
        self.checkout.check(file)
        return next((document.value for document in self._tree.objects(file)), {})

    @cached_property
    def parts(self) -> list[tuple[Path, Chart]]:
        """The chart and the dependencies to add, each with its place in a copy. Raises `NoInput` or `DocumentError`."""
        parts = [(Path(), self)]
        for place, chart in parts:  # The list grows meanwhile.
            parts += [(place / "charts" / f"dependency-{n}", it) for n, it in enumerate(chart.dependencies)]
            self.missing |= chart.missing
            if len(parts) > _MAX_CHARTS:
                raise NoInput(f"the chart's dependencies form a cycle, or are more than {_MAX_CHARTS}")
        return parts

    @cached_property
    def templates(self) -> bytes:
        """The text of the templates of all `parts`."""
        found = (file for _, chart in self.parts for file in chart.files if "templates" in file.parts)
        return b"".join(self._tree.content(file) for file in found if file.is_file())

    @property
    def has_crds(self) -> bool:
        """Whether the chart may install CRDs."""
        has_directory = any((chart.directory / "crds").is_dir() for _, chart in self.parts)
        return has_directory or b"kind: CustomResourceDefinition" in self.templates

    @cached_property
    def dependencies(self) -> list[Chart]:
        """The dependencies that ``charts`` lacks, in their locked versions. Raises `NoInput` or `DocumentError`."""
        self._check_links()
        locked = items_at(self._read("Chart.lock") or self._read("requirements.lock"), "dependencies")
        versions = {string_at(entry, "name"): string_at(entry, "version") for entry in locked}
        present = [entry.name for entry in self.directory.glob("charts/*")]
        present += [string_at(self._read(f"charts/{name}/{CHART}"), "name") for name in present]
        found = []
        for entry in self._declared():
            name, repository, version = (string_at(entry, key) for key in ("name", "repository", "version"))
            if any(_is_chart_named(name, each) for each in present):
                continue
            try:
                if repository.startswith("file://"):
                    found.append(local(self._tree, self.directory / repository.removeprefix("file://"), self.checkout))
                else:
                    version = version if _EXACT.fullmatch(version) else versions.get(name, version)
                    found.append(remote(self._tree, repository, name, version))
            except Incomplete as error:
                self.missing[name] = error.reason
        return list(dict.fromkeys(found))

    def _declared(self) -> list[JsonObject]:
        return items_at(self._read("requirements.yaml") or self.metadata, "dependencies")

    def _check_links(self) -> None:
        """Raise `NoInput` if a link would let the templates read a file outside the checkout, or may be a cycle."""
        pending, seen = [file for file in self.files if file.is_symlink()], set[Path]()
        own = len(pending)
        for index, link in enumerate(pending):  # The list grows meanwhile.
            self.checkout.check(link)
            if (target := files.real(link)) in seen and index >= own:
                raise NoInput(f"the link {link.name} leads to a directory that the chart has already")
            if target.is_dir() and target not in seen:
                seen.add(target)
                pending += [entry for entry in target.rglob("*") if entry.is_symlink()]

    @cached_property
    def needs_copy(self) -> bool:
        """Whether Helm must get a `copy`, for its dependencies or because the templates could read ``.git``."""
        has_links = any(file.is_symlink() or ".git" in file.parts for file in self.files)
        return bool(self.parts[1:] or self.missing or has_links)

    def copy(self, target: Path, rewrite: Callable[[bytes], bytes] = bytes) -> Path:
        """Copy the chart with the available dependencies, and ``rewrite`` its templates. Raises `OSError`."""
        for place, chart in self.parts:
            chart.copy_files(target / place)
        for file in filter(Path.is_file, target.glob("**/templates/**/*")) if rewrite is not bytes else ():
            file.write_bytes(rewrite(file.read_bytes()))
        return target

    def copy_files(self, target: Path) -> None:
        """Copy the files that ``helm package`` would, and declare only the available dependencies."""
        from pathspec import GitIgnoreSpec  # noqa: PLC0415 (most charts need no copy)

        text = self._tree.content(file) if (file := self.directory / ".helmignore").is_file() else b""
        patterns = [line for line in text.decode(errors="replace").splitlines() if not set(line) & set("!\\[")]
        ignored = GitIgnoreSpec.from_lines([*patterns, ".git", "/requirements.yaml", "/requirements.lock"])

        def ignore(parent: str, names: list[str]) -> list[str]:
            place = Path(parent).relative_to(self.directory)
            paths = {name: (place / name).as_posix() + "/" * Path(parent, name).is_dir() for name in names}
            return [name for name, path in paths.items() if ignored.match_file(path)]

        shutil.copytree(self.directory, target, ignore=ignore)
        kept = [entry for entry in self._declared() if string_at(entry, "name") not in self.missing]
        is_changed = kept != items_at(self.metadata, "dependencies")
        text = json.encode(self.metadata | {"dependencies": kept}) if is_changed else self._tree.content(self.file)
        (target / CHART).write_bytes(text)


def local(tree: Tree, directory: Path, checkout: files.Checkout) -> Chart:
    """Return the chart in a directory of a checkout. Raises `Incomplete` if there is none, or `NoInput`."""
    if not (checkout.contains(directory) and files.is_file(directory / CHART)):
        raise Incomplete(f"chart not in the checkout: {directory.name}")
    if (directory := files.real(directory)) not in tree.charts:
        tree.charts[directory] = Chart(tree, directory, checkout)
    return tree.charts[directory]  # type: ignore[no-any-return]


def remote(tree: Tree, repository: str, name: str, version: str, *, is_insecure: bool = False) -> Chart:
    """Return a chart from a Helm or OCI repository. ``version`` may be a range, or in OCI a digest.

    Raises `DocumentError` if the repository lacks it, and `Incomplete` if it cannot be fetched for another reason.
    """
    place = f"{repository.rstrip('/')}/{name}"
    if not repository.startswith(("https://", "http://", "oci://", "@", "alias:")):  # Others would need a plugin.
        raise Incomplete(f"chart not in a Helm or OCI repository: {place}")
    if "${" in place + version:
        raise Incomplete(f"variable without a value: {place} {version}")
    if not tree.options.allow_remote:
        raise Incomplete(f"chart needs --allow-remote: {place}")
    if (key := (place, version)) not in tree.charts:
        arguments = [f"--version={version}", "--", re.sub("^(@|alias:)", "", place)]
        if repository.startswith("http"):
            arguments = [f"--repo={repository}", *arguments[:2], name]
        elif version.startswith("sha256:"):
            arguments = ["--", f"{place}@{version}"]
        arguments = ["--plain-http", *arguments] if is_insecure or _LOOPBACK.match(place) else arguments
        try:
            tree.charts[key] = _cached(key, arguments)
        except (DocumentError, OSError) as error:
            tree.charts[key] = str(error)
    if isinstance(result := tree.charts[key], Path):
        return local(tree, result, files.Checkout(result, is_repository=True))
    if _NOT_FOUND.search(result):
        raise DocumentError(result, 1)
    raise Incomplete(f"chart not fetched: {result}", is_suspicious=True)


def _cached(key: tuple[str, str], arguments: list[str]) -> Path:
    """Return the directory of a chart in the cache, after running ``helm pull`` if it is not there."""
    import platformdirs  # noqa: PLC0415 (start-up time)

    period = 0 if _EXACT.fullmatch(key[1]) else int(time.time() // _RANGE_SECONDS)
    cache = platformdirs.user_cache_path("crdkit", appauthor=False, ensure_exists=True) / "charts"
    target = cache / f"{hashlib.sha256(json.encode(key)).hexdigest()[:32]}-{period}"
    if not target.exists():
        cache.mkdir(exist_ok=True)
        with tempfile.TemporaryDirectory(dir=cache) as temporary:
            command = ["helm", "pull", "--untar", f"--untardir={temporary}/chart", f"--destination={temporary}"]
            try:
                # A URL in the repository's index could otherwise make Helm run a plugin.
                programs.run([*command, *arguments], allow_remote=True, HELM_PLUGINS=f"{temporary}/none")
            except DocumentError as error:
                raise DocumentError(str(error).replace(f"{temporary}{os.sep}", ""), 1) from error
            for chart in Path(temporary).glob(f"chart/*/{CHART}") if not target.exists() else ():
                chart.parent.rename(target)
        for stale in cache.glob(f"{target.name.partition('-')[0]}-*"):
            if stale != target:
                shutil.rmtree(stale, ignore_errors=True)
    return target


def _is_chart_named(name: str, entry: str) -> bool:
    """Return whether an entry of a ``charts`` directory, such as ``redis`` or ``redis-1.2.3.tgz``, is this chart."""
    version = entry.removeprefix(f"{name}-") if entry.startswith(f"{name}-") and entry.endswith(".tgz") else ""
    return entry == name or version.removeprefix("v")[:1].isdecimal()
