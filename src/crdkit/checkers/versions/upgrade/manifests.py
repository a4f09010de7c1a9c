"""Upgrades the v1beta1 CRDs in a file, leaving the text of every other document unchanged. The result is UTF-8."""

import io
import json as standard_json
from typing import Any, Final

from ruamel.yaml import YAML
from ruamel.yaml.error import YAMLError
from ruamel.yaml.representer import RoundTripRepresenter

from crdkit.apimachinery.gocompat import yaml
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.version import DEFAULT, KubeVersion
from crdkit.checkers.dry_run.crd import validate_crd
from crdkit.checkers.manifests.parse import documents
from crdkit.checkers.manifests.parse.documents import DocumentSyntaxError
from crdkit.checkers.versions.rewriting.files import map_documents, with_line_ends
from crdkit.checkers.versions.rewriting.style import list_offset
from crdkit.checkers.versions.upgrade import v1beta1
from crdkit.checkers.versions.upgrade.schemas import Note
from crdkit.checkers.versions.upgrade.trees import fields

_FOLD_COLUMN: Final = 80
"""Generators fold long strings at the first space after this column."""
_NO_FOLDING: Final = 1 << 20
"""A line width that no real line reaches, so that ruamel.yaml folds nothing."""


class NotUpgradable(ValueError):
    """Raised when a manifest that may be a v1beta1 CRD cannot be upgraded, because its YAML cannot be parsed."""


@record
class Rewritten:
    """A CRD that was converted from v1beta1 to v1: its name, its line in the file, and messages for the user."""

    name: str
    line: int
    notes: list[Note]


@record
class Upgraded:
    """The result of converting the v1beta1 CRDs in a file to v1.

    ``data`` is the file's new content, and ``rewritten`` lists the converted CRDs. YAML documents that could not be
    parsed are copied unchanged, and their errors are in ``malformed``.
    """

    data: bytes
    rewritten: list[Rewritten]
    malformed: list[DocumentSyntaxError]


def upgrade(data: bytes, *, kube: KubeVersion = DEFAULT, prune: bool = False) -> Upgraded:
    """Convert the v1beta1 CRDs in a YAML or JSON file's content to v1. Raises `NotUpgradable` if one is unreadable.

    With ``prune``, the new CRDs drop unknown fields even if the old ones preserved them.
    """
    rewritten: list[Rewritten] = []
    malformed: list[DocumentSyntaxError] = []

    def change(document: bytes, line: int) -> bytes:
        errors = [error for error in documents.scan_text(document, "") if isinstance(error, DocumentSyntaxError)]
        malformed.extend(DocumentSyntaxError(str(error), line + error.line - 1) for error in errors)
        return document if errors else _upgrade_document(document, line, rewritten, kube=kube, prune=prune)

    upgraded = map_documents(yaml.to_utf8(data), change)  # The file may be written back, so no byte is replaced.
    return Upgraded(upgraded, rewritten, malformed)


def _upgrade_document(data: bytes, line: int, rewritten: list[Rewritten], *, kube: KubeVersion, prune: bool) -> bytes:
    """Return one YAML or JSON document with its v1beta1 CRDs upgraded, and add those CRDs to ``rewritten``.

    ``line`` is where the document starts in its file. A document without such a CRD is returned as it is.
    """
    if v1beta1.V1BETA1.encode() not in data:
        return data
    text = data.decode("utf-8", "replace").replace("\r\n", "\n")
    writer = _writer(text)
    try:
        document = writer.load(text)
    except YAMLError as error:
        msg = f"the document at line {line} cannot be read: {str(error).splitlines()[-1].strip()}"
        raise NotUpgradable(msg) from error
    crds = [crd for crd in _objects(document) if v1beta1.is_v1beta1(crd)]
    if not crds:
        return data
    for crd in crds:
        notes: list[Note] = []
        v1beta1.rewrite(crd, notes, prune=prune, indent=writer.sequence_indent)
        _validate(crd, notes, kube)
        name = str(fields(crd.get("metadata")).get("name"))
        rewritten.append(Rewritten(name, line + crd.lc.line, notes))
    if text.lstrip().startswith("{"):
        return with_line_ends(standard_json.dumps(document, indent=2, ensure_ascii=False) + "\n", data)
    return with_line_ends(_dump(writer, document).decode(), data)


def _objects(document: Any) -> list[Any]:
    """Return the items of a document such as a ``List``, or else the document itself."""
    items = document.get("items") if isinstance(document, dict) else None
    return list(items) if isinstance(items, list) else [document]


def _validate(crd: Any, notes: list[Note], kube: KubeVersion) -> None:
    """Validate the upgraded CRD, and add a note for each error and unknown field."""
    value = yaml.decode(_dump(YAML(), crd))[0]
    result = validate_crd(value, kube)
    notes.extend(Note(str(error), needs_action=True) for error in result.errors)
    notes.extend(Note(f"the server will drop the unknown field {path}") for path in result.unknown_fields)


def _dump(writer: Any, document: Any) -> bytes:
    out = io.BytesIO()
    writer.dump(document, out)
    return out.getvalue()


class _Representer(RoundTripRepresenter):
    """Writes None as ``null``, as most manifests do."""

    def represent_null(self, _: None) -> Any:
        return self.represent_scalar("tag:yaml.org,2002:null", "null")


_Representer.add_representer(type(None), _Representer.represent_null)


def _writer(text: str) -> Any:
    """Return a ruamel.yaml instance that writes YAML with the same quoting, list style and wrapping as ``text``.

    Mappings are always indented by two spaces.
    """
    writer = YAML()
    writer.Representer = _Representer
    writer.preserve_quotes = True
    offset = list_offset(text)
    writer.width = _FOLD_COLUMN if _is_folded(text) else _NO_FOLDING
    writer.indent(mapping=2, sequence=2 + offset, offset=offset)
    return writer


def _is_folded(text: str) -> bool:
    """Return whether a YAML document wraps its long strings at about 80 columns, as generated files do.

    That is assumed if it has longer lines, and none of them has a later space at which it could have been wrapped.
    """
    lines = [line for line in text.splitlines() if len(line) > _FOLD_COLUMN and not line.lstrip().startswith("#")]
    return bool(lines) and not any(" " in line[_FOLD_COLUMN + 2 :] for line in lines)
