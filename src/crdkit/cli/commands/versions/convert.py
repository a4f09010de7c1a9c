"""``crdkit versions convert``: convert custom resources to another version."""

import sys
from collections.abc import Callable, Iterator, Sequence
from itertools import chain, islice
from pathlib import Path
from typing import Final

import click

from crdkit.apimachinery.gocompat import yaml
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.conversion.function import ConversionFunction
from crdkit.apiserver.webhooks.services import ServiceResolver
from crdkit.checkers import limits
from crdkit.checkers.manifests.options import ReadOptions
from crdkit.checkers.manifests.parse.documents import Document, DocumentError, parsed
from crdkit.checkers.manifests.parse.identity import group_kind, is_crd
from crdkit.checkers.manifests.render.tree import Tree
from crdkit.checkers.versions import patches, sources
from crdkit.checkers.versions.convert import ConversionResult, TargetVersion, convert_all
from crdkit.checkers.versions.rewriting.files import rewrite
from crdkit.checkers.versions.sources import Source
from crdkit.cli import conversion, inputs, options, reporting, rewritten_files

type _Converted = list[tuple[Source, list[ConversionResult]]]
type _Convert = Callable[[Sequence[Document]], list[ConversionResult]]

_PATCH_ADVICE: Final = (
    "crdkit: no file was changed, since crdkit does not convert patches. Convert the resources by naming their files "
    "instead of their directories, and edit the places above by hand in the same commit."
)


@click.command(
    cls=options.Command,
    common="--to --in-place --using --service-resolver",
    epilog=options.examples(
        "versions convert crd.yaml objects.yaml --to v2",
        "versions convert crd.yaml deploy/ --to v2 --using hooks:convert --in-place",
    ),
)
@options.inputs
@click.option("--to", "version", required=True, metavar="VERSION", help="Target version, such as v1 or example.com/v1.")
@rewritten_files.in_place_option
@conversion.converter_options
@options.kube_version
@inputs.read_options
@reporting.input_errors()
def convert(
    *,
    paths: tuple[str, ...],
    reading: ReadOptions,
    version: str,
    in_place: bool,
    function: ConversionFunction | None,
    services: ServiceResolver,
    kube_version: KubeVersion,
) -> None:
    """Convert custom resources to another version of their CRD, and print them as YAML or rewrite their files.

    Comments and other objects are kept, and no default is added. With --in-place, a file with a problem stays as it is.
    Patches are never converted, and no file is written if the effect of one could change.

    Each PATH is read as by crdkit validate, which renders kustomizations and Helm charts.
    Include the CRDs; they are not printed. A CRD's conversion webhook is called unless --using is given.
    Its Service needs --service-resolver, and its URL needs --allow-remote.

    Exits with 0 on success, 1 if an object could not be converted, loses values or is invalid afterwards, and 2 if
    the input could not be read or a file could not be written.
    """
    with reporting.progress() as progress:
        manifests = inputs.load(paths, reading, progress)
        found = list(parsed(manifests.distinct()))
        settings = patches.Patches(set(), [])
        if in_place:
            local = [path for path in paths if Path(path).exists()]
            settings = patches.find(Tree(local, reading, None, progress, Path()), found)
    reporting.warn_about(manifests)
    target = TargetVersion(version, found, kube_version)
    texts = list(sources.writable(manifests, settings.files) if in_place else sources.printable(found))
    documents = [document for source in texts for document in source.documents]

    def run(objects: Sequence[Document]) -> list[ConversionResult]:
        return limits.run_interruptibly(
            convert_all(objects, target, function=function, services=services, allow_remote=reading.allow_remote)
        )

    _check_patches(settings.selectors, target, [*documents, *found], run)
    results = run(documents)
    remaining = iter(results)
    converted = [(source, list(islice(remaining, len(source.documents)))) for source in texts]
    has_problems = _report(documents, results)
    if not (has_problems or any(group_kind(document.value) in target.kinds for document in (*found, *documents))):
        reporting.warn("crdkit: no objects found to convert")
    if in_place:
        for failure in chain(_unwritable(found, texts, target), _write(converted, target, paths)):
            reporting.warn(failure)
            has_problems = True
    else:
        _print(converted)
    sys.exit(1 if has_problems else 0)


def _check_patches(
    selectors: Sequence[patches.Selector], target: TargetVersion, documents: Sequence[Document], run: _Convert
) -> None:
    """Exit if the effect of a patch may change.

    ``documents`` has the rendered objects besides the written ones, since only those show the fields that patches add.
    """
    if not selectors:
        return
    old = [document for document in documents if target.needs_conversion(document.value)]
    pairs = zip((document.value for document in old), run(old), strict=True)
    reshaped = {group_kind(obj) for obj, result in pairs if not result.changes_only_version(obj)}
    converted = {group_kind(document.value) for document in old}
    if messages := list(patches.conflicts(selectors, target, converted=converted, reshaped=reshaped)):
        for message in (*dict.fromkeys(messages), _PATCH_ADVICE):
            reporting.warn(message)
        sys.exit(1)


def _report(documents: Sequence[Document], results: Sequence[ConversionResult]) -> bool:
    """Print the problems and the notes, and return whether there is a problem."""
    for document, result in zip(documents, results, strict=True):
        for message in (*result.problems, *(f"note: {note}" for note in result.notes)):
            reporting.warn(f"{document.file}:{document.line()}: {message}")
    return any(result.problems for result in results)


def _print(converted: _Converted) -> None:
    is_first = True
    for source, results in converted:
        values = [None if is_crd(result.object) else result.object for result in results]
        if not any(values):
            continue
        try:
            data = rewrite(source.data, values)
        except DocumentError:
            reporting.warn(f"{source.file}: note: its YAML cannot be edited safely, so it is printed without comments")
            data = b"---\n".join(map(yaml.encode, filter(None, values)))
        rewritten_files.print_data(data, is_first=is_first)
        is_first = False


def _unwritable(found: Sequence[Document], texts: Sequence[Source], target: TargetVersion) -> Iterator[str]:
    """Yield a message for each object that needs a conversion, but is in none of the files that can be rewritten."""
    files = {source.file for source in texts if any(target.needs_conversion(item.value) for item in source.documents)}
    for document in found:
        if target.needs_conversion(document.value) and document.file not in files:
            reason = "--in-place needs a plain manifest in UTF-8, in a local file among the PATHs"
            if document.template:
                reason = "this is a Helm template; convert it by hand"
            yield f"{document.file}:{document.line()}: not converted: {reason}"


def _write(converted: _Converted, target: TargetVersion, paths: Sequence[str]) -> Iterator[str]:
    """Rewrite each file that has an object in another version, or yield a message if it has a problem."""
    for source, results in converted:
        if not any(target.needs_conversion(document.value) for document in source.documents):
            continue
        if any(result.problems for result in results):
            yield f"{source.file}: not changed"
            continue
        try:
            rewritten_files.write(Path(source.file), rewrite(source.data, [result.object for result in results]), paths)
        except DocumentError as error:
            yield f"{source.file}:{error.line}: not changed: {error}"
        except OSError as error:
            reporting.fail(f"cannot write {error.filename}: {error.strerror}")
        else:
            reporting.echo(f"{source.file}: converted to {target.version}")
