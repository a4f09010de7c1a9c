"""Chooses the value files with which a chart is rendered, and reads them.

``--helm-values`` names the files. Without it, ``crdkit validate`` uses each value file that lies beside the chart, as
well as the defaults, and the other commands use only the defaults.
"""

import errno
import glob
import itertools
import os
from collections.abc import Collection, Sequence
from pathlib import Path
from typing import Final, NamedTuple

from crdkit.apimachinery.gocompat import yaml
from crdkit.checkers.manifests.find import files, sources
from crdkit.checkers.manifests.parse import documents
from crdkit.checkers.manifests.parse.documents import Document, DocumentText, NoInput
from crdkit.checkers.manifests.render.helm.charts import VALUES, Chart
from crdkit.checkers.manifests.render.helm.template import Values
from crdkit.checkers.manifests.render.tree import Tree, once_per_tree
from crdkit.system import lookup

_TEST_VALUES: Final = "ci/*-values.yaml"
"""The value files that chart-testing installs a chart with."""
_OTHER_VALUES: Final = ("values[-._]*.y*ml", "*[-._]values.y*ml", "values/*.y*ml")


class ValueSet(NamedTuple):
    """The value files for one rendering of a chart."""

    paths: Sequence[Path]
    is_guess: bool = False
    """Whether the choice of files is a guess, unlike that of ``--helm-values`` or ``ci``, and so may lack values."""
    others: Sequence[Path] = ()
    """For a guess, the files that may supply the values which ``paths`` lack."""


def choose(tree: Tree, chart: Chart, listed: Collection[Path], *, is_dependency: bool) -> list[ValueSet]:
    """Return the values to render a chart with: those that the user names, or else those that the repository has.

    A dependency of another chart gets its values from that chart. On its own, it is rendered only with its test values.
    ``listed`` has the files of the input that belong to a chart, which leaves out those that are excluded.
    """
    if named := requested(tree, chart, tree.options.helm_values):
        return [ValueSet(paths) for paths in named]
    if not tree.options.is_validation:
        return [ValueSet(())]
    tested = _value_files(chart, listed, [_TEST_VALUES])
    value_sets = [ValueSet([path]) for path in tested]
    if is_dependency and chart.directory not in tree.named:
        return value_sets
    tested_targets = set(map(files.real, tested))
    others = [path for path in _value_files(chart, listed, _OTHER_VALUES) if files.real(path) not in tested_targets]
    others = [path for path in others if _has_values(tree, chart, path)]
    for path in others:
        rest = [other for other in others if other != path]
        value_sets.append(ValueSet([path], is_guess=True, others=rest))
    # People install a chart with its defaults too, so other files may supply only the values that those lack.
    return [*value_sets, ValueSet((), is_guess=True, others=others)]


def _value_files(chart: Chart, listed: Collection[Path], patterns: Sequence[str]) -> list[Path]:
    """Return the files of a chart that match some patterns, apart from its defaults and excluded files."""
    paths = {path for pattern in patterns for path in chart.directory.glob(pattern)}
    return sorted(path for path in paths if path in listed and path != chart.directory / VALUES)


def _has_values(tree: Tree, chart: Chart, path: Path) -> bool:
    """Return whether a file has values, and is not a template for them or encrypted."""
    try:
        values = _read_values(tree, path, chart.checkout)
    except NoInput:
        return b"{{" not in tree.content(path)  # Its build reports the error.
    if values.error_line:
        return b"{{" not in values.content
    return not any("sops" in document.value or "$schema" in document.value for document in values.documents)


def requested(tree: Tree, chart: Chart, patterns: Sequence[str]) -> list[tuple[Path, ...]]:
    """Return the value files for each rendering that ``--helm-values`` asks for.

    A pattern is relative to the chart, or else to the working directory. Commas separate files to combine.
    """

    def matching(pattern: str) -> list[Path]:
        if tree.options.trusts_helm_values and files.is_pipe(Path(pattern)):
            return [Path(pattern)]  # Its resolved name would have the ID of this process.
        for root in (chart.directory, tree.working_directory):
            if closed := next(lookup.closed_directories(pattern, root), None):
                raise NoInput(f"cannot read {tree.name(root / closed)}: {os.strerror(errno.EACCES)}")
            if names := glob.glob(pattern, root_dir=root):  # noqa: PTH207
                for directory in {(root / name).parent for name in names}:  # `locate` follows its links.
                    files.Checkout.around(directory).check(directory)
                return sorted(files.locate(root / name) for name in names)
        return []

    return [paths for pattern in patterns for paths in itertools.product(*map(matching, pattern.split(",")))]


def read(tree: Tree, chart: Chart, paths: Sequence[Path]) -> list[Values]:
    """Return the values in some files. Only the command line may name one outside the checkout."""
    values = []
    for path in paths:
        if tree.options.trusts_helm_values and files.is_pipe(path):
            values.append(parse(named_file(tree, str(path)), str(path)))
            continue
        files.Checkout.around(path).check(path)
        if not (tree.options.trusts_helm_values or chart.checkout.contains(path)):
            raise NoInput(f"the value file {path.name} is outside the checkout; give it on the command line")
        values.append(_read_values(tree, path, files.Checkout(files.real(path).parent, is_repository=True)))
    return values


def _read_values(tree: Tree, path: Path, checkout: files.Checkout) -> Values:
    """Read a value file. Raises `NoInput` if it is missing or outside a checkout."""
    if not checkout.contains(path):
        raise NoInput(f"the value file {path.name} is outside the checkout")
    if not lookup.may_be_file(path):
        raise NoInput(f"the value file {tree.name(path)} does not exist")
    return _parse_value_file(tree, files.locate(path))


@once_per_tree
def _parse_value_file(tree: Tree, file: Path) -> Values:
    return parse(tree.raw_content(file), tree.name(file))


def parse(content: bytes, file: str) -> Values:
    """Return a value file with its documents, so that a finding can point to their lines.

    Helm decides whether the file is valid. Its releases differ, for example in whether they read a second document.
    """
    found = []
    errors = []
    for part, first_line in documents.split(yaml.to_utf8(content)):
        try:
            value = documents.read_yaml(documents.with_line_feeds(part))[0]
        except yaml.YamlError as error:
            errors.append((first_line + max(error.line - 1, 0), error.advice))
            continue
        document = Document(file, value, DocumentText(part, first_line))
        if not isinstance(value, dict | None):
            errors.append((document.line(), ""))
        elif value:
            found.append(document)
    error_line, advice = errors[0] if errors else (0, "")
    return Values(file, content, found, error_line, advice)


@once_per_tree  # Several charts can use the same URL.
def named_file(tree: Tree, name: str) -> bytes:
    """Return a file or URL that the command line names. Raises `NoInput`, also for a link out of a checkout."""
    if name.startswith(("https://", "http://")):
        return sources.download(name)
    files.Checkout.around(name).check(name)
    return tree.raw_content(Path(name))


def defaults(tree: Tree, chart: Chart) -> list[Document]:
    """Return the documents of a chart's values.yaml, if it has one."""
    return tree.objects(chart.directory / VALUES) if lookup.may_be_file(chart.directory / VALUES) else []


def display_name(tree: Tree, chart: Chart, path: Path) -> str:
    """Return the name of a value file in reports, which also pairs a rendering with that of an earlier revision."""
    if files.is_pipe(path):
        return str(path)
    return os.path.relpath(path, chart.directory if chart.directory in path.parents else tree.working_directory)
