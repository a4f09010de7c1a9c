"""Finds the text in which ``crdkit versions convert`` changes the objects of its input."""

from collections.abc import Collection, Iterator, Sequence
from itertools import groupby
from pathlib import Path
from typing import NamedTuple

from crdkit.apimachinery.gocompat import yaml
from crdkit.checkers.manifests.find.files import UNUSED_PATCH
from crdkit.checkers.manifests.parse import documents
from crdkit.checkers.manifests.parse.documents import Document, NoInput
from crdkit.checkers.manifests.render.result import Manifests
from crdkit.checkers.report.unchecked import Reason
from crdkit.checkers.versions.rewriting.files import has_values, is_json


class Source(NamedTuple):
    """The UTF-8 ``data`` that has exactly these ``documents``, which come from a ``file``."""

    file: str
    data: bytes
    documents: list[Document]


def printable(found: Sequence[Document]) -> Iterator[Source]:
    """Yield YAML for some objects: the text that they were read from, unless that is JSON or they were rendered."""
    for file, group in groupby(found, lambda document: document.file):
        objects = list(group)
        data = _read(file)
        if not _is_yaml_of(data, objects):
            data = b"---\n".join(_texts(objects))
        yield Source(file, data, objects)


def _texts(found: list[Document]) -> Iterator[bytes]:
    for source, group in groupby(found, lambda document: document.source):
        objects = list(group)
        if _is_yaml_of(source.data, objects):
            yield documents.with_line_feeds(source.data)
        else:
            yield from (yaml.encode(document.value) for document in objects)


def _is_yaml_of(data: bytes, found: list[Document]) -> bool:
    return not is_json(found[0].source.data) and has_values(data, [document.value for document in found])


def writable(manifests: Manifests, patch_files: Collection[str]) -> Iterator[Source]:
    """Yield the local files of the input as they are written, apart from templates, patches and malformed files."""
    templates = {document.file for document in documents.objects(manifests.inputs) if document.template}
    for file, cause in manifests.files.items():
        is_manifest = cause is None or (cause.reason is Reason.NOT_DEPLOYED and cause != UNUSED_PATCH)
        if is_manifest and file not in templates and file not in patch_files:
            data = _read(file)
            inputs = documents.parse_text(data, file)
            if inputs and len(found := list(documents.objects(inputs))) == len(inputs):
                yield Source(file, data, found)


def _read(file: str) -> bytes:
    """Return the content of a regular file, and nothing for any other input. Raises `NoInput`."""
    if file == documents.STDIN or not Path(file).is_file():
        return b""
    try:
        return yaml.to_utf8(documents.read_bytes(file))  # The file may be written back, so no byte is replaced.
    except OSError as error:
        raise NoInput(f"cannot read {file}: {error.strerror}") from error
