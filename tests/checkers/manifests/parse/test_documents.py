"""Reading objects from manifest files."""

from pathlib import Path

import pytest

from crdkit.apimachinery.meta import paths
from crdkit.checkers.manifests.find import files
from crdkit.checkers.manifests.parse import documents
from crdkit.checkers.manifests.parse.documents import Document, DocumentError, NoInput


def scanned(text: str, file: str = "a.yaml") -> list[Document]:
    found = list(documents.scan_bytes(text.encode(), file))
    assert all(isinstance(item, Document) for item in found), found
    return [item for item in found if isinstance(item, Document)]


def errors(text: str, file: str = "a.yaml") -> list[tuple[str, int]]:
    return [
        (str(item), item.line) for item in documents.scan_bytes(text.encode(), file) if isinstance(item, DocumentError)
    ]


def test_yaml_line_numbers() -> None:
    first, second = scanned("# one\nkind: A\nspec:\n  a: 1\n--- # two\n\nkind: B\nspec:\n  - b\n  - c: 1\n")
    assert [first.value["kind"], second.value["kind"]] == ["A", "B"]
    assert [
        first.line(),
        first.line(paths.parse("kind")),
        first.line(paths.parse("spec.a")),
        first.line(paths.parse("spec.gone.deep")),
    ] == [2, 2, 4, 3]
    assert [second.line(), second.line(paths.parse("spec[1].c")), second.line(paths.parse("spec[7]"))] == [7, 10, 8]


def test_skips_empty_documents() -> None:
    assert [item.value for item in scanned("---\n---\n# nothing\n---\na: 1\n---\n")] == [{"a": 1}]


def test_splits_documents_with_crlf() -> None:
    assert [item.value for item in scanned("a: 1\r\n---\r\nb: 2\r\n")] == [{"a": 1}, {"b": 2}]


def test_expands_lists() -> None:
    text = "kind: List\napiVersion: v1\nitems:\n- kind: A\n  spec: {a: 1}\n- kind: B\n  spec:\n    b: 1\n"
    first, second = scanned(text)
    assert [first.value["kind"], second.value["kind"]] == ["A", "B"]
    assert [first.line(), first.line(paths.parse("spec.a")), second.line(), second.line(paths.parse("spec.b"))] == [
        4,
        5,
        6,
        8,
    ]


def test_items_inherit_the_kind_of_a_typed_list() -> None:
    (item,) = scanned('{"kind": "CronTabList", "apiVersion": "example.com/v1", "items": [{"metadata": {"name": "a"}}]}')
    assert item.value == {"kind": "CronTab", "apiVersion": "example.com/v1", "metadata": {"name": "a"}}


def test_json_line_numbers() -> None:
    text = '{\n  "kind": "List",\n  "items": [\n    {"kind": "A"},\n    {\n      "kind": "B",\n      "spec": {"a.b": 1}\n    }\n  ]\n}'
    first, second = scanned(text, "a.json")
    assert [
        first.line(paths.parse("kind")),
        second.line(paths.parse("kind")),
        second.line(paths.parse("spec.a.b")),
    ] == [4, 6, 7]


def test_reads_a_json_stream() -> None:
    first, second = scanned('{"kind": "A"}\n{"kind": "B",\n "spec": {}}\n', "a.json")
    assert [first.value["kind"], second.value["kind"], second.line(paths.parse("spec"))] == ["A", "B", 3]


def test_yaml_that_begins_like_json_is_yaml() -> None:
    assert [item.value for item in scanned("{kind: A, list: [x]}\n---\nkind: B\n")] == [
        {"kind": "A", "list": ["x"]},
        {"kind": "B"},
    ]


@pytest.mark.parametrize("rest", ['{"kind": "B",}', '---\n{"kind": "B"}', "kind: B"])
def test_yaml_can_follow_one_json_value(rest: str) -> None:
    first, second = scanned(f'{{"kind": "A"}}\n{rest}\n')
    assert [first.value, second.value, second.line()] == [{"kind": "A"}, {"kind": "B"}, 2 + rest.count("\n")]


@pytest.mark.parametrize("rest", ['{"kind":', '{}\n{"kind": "C",}', "{}\n---\n{}", "{}\n# comment"])
def test_a_malformed_json_stream_does_not_pass_as_its_first_value(rest: str) -> None:
    ((message, line),) = errors(f'{{"kind": "A"}}\n{rest}\n')
    assert message.startswith("json parse error: ")
    assert line == (3 if rest.startswith("{}") else 2)


def test_continues_after_a_malformed_document() -> None:
    text = "kind: A\n---\nkind: [\n---\nkind: B\n---\n- a\n"
    assert [item.value for item in documents.scan_bytes(text.encode(), "a") if isinstance(item, Document)] == [
        {"kind": "A"},
        {"kind": "B"},
    ]
    first, second = errors(text)
    assert first == ("yaml: did not find expected node content", 3)
    assert second == ("not an object, but a list", 7)


def test_reports_malformed_json() -> None:
    assert errors('{"kind": ]', "a.json") == [
        ("json parse error: invalid character ']' looking for beginning of value", 1)
    ]


@pytest.mark.parametrize("file", ["a.json", "a.yaml"])
@pytest.mark.parametrize(
    ("text", "line"),
    [
        ('{\n"a": "b"\n"c": 1\n}\n', 3),
        ('\n{\r\n"a": [\r\n"\\d"]}\r\n', 4),
        ('{\n"a": {\n"b": 1}\n\n\n', 3),
        ('{}\n{}\n{\n"a": 1,\n}', 5),
        ('{\n"a": 1\n}\n}\n', 4),
    ],
)
def test_a_json_syntax_error_has_its_own_line(text: str, line: int, file: str) -> None:
    ((message, found),) = errors(text, file)
    assert message.startswith("json parse error: ")
    assert found == line


def test_a_json_file_that_is_valid_only_as_yaml_is_read_and_keeps_its_error() -> None:
    (document,) = scanned('{\n"kind": "A",\n}\n', "a.json")
    assert document.value == {"kind": "A"}
    assert document.json_error is not None
    assert document.json_error.line == 3
    assert scanned("{kind: A}")[0].json_error is None


def test_only_json_has_the_escapes_of_json() -> None:
    assert [item.value for item in scanned('{"a": "\\/\\ud83d\\ude00"}\n---\nb: 1')] == [{"a": "/😀"}, {"b": 1}]
    assert errors('---\n{"a": "\\/"}') == [("yaml: found unknown escape character", 2)]


@pytest.mark.parametrize(
    ("data", "value"),
    [
        (b"a: |\n  abc", "abc\n"),
        (b"a: >+\r\n  abc", "abc\n"),
        (b"a: |-\n  abc", "abc"),
        (b"a: |\r\r\n  b\r\r\n  c\r\r\n", "b\nc\n"),
        (b"# caf\xe9\na: caf\xe9\n", "caf\ufffd"),
        (b'{"a": "caf\xe9"}', "caf\ufffd"),
        ("a: é".encode("utf-16"), "é"),
        ("a: é".encode("utf-8-sig"), "é"),
        ("# one\n---\n\ufeffa: b\n---\u00a0\n".encode(), "b"),
        (b"a: b\n---# end\n", "b"),
    ],
)
def test_reads_text_as_kubectl_does(data: bytes, value: str) -> None:
    assert [document.value for document in documents.parsed(documents.parse(data, "a.yaml"))] == [{"a": value}]


@pytest.mark.parametrize(
    ("data", "message", "line"),
    [
        (b"\xef\xbb\xbfa: 1\nb: caf\xe9 au lait\n", "invalid trailing UTF-8 octet", 2),
        (b"a:\n\tb: 1\n", "indent with spaces, not tabs", 2),
        (b"```yaml\na: 1\n```\n", "an unquoted value cannot start with `", 1),
        ("a:\u00a0b\nc: 1\n".encode(), "a colon is followed by a no-break space", 2),
        (b"---# start\na: 1\n", "mapping values are not allowed in this context", 2),
        (b"a: 1\n\xef\xbb\xbf---\nb: 2\n", "a byte order mark inside a file is read as text", 2),
        (b"a: 1\n---\nb: 1\nc: [d?e]\n", "quote a value that has a '?'", 4),
        (b"{a: 1,\n b: [2,\n c: 3}\n", "did not find expected ',' or ']'", 3),
    ],
)
def test_rejects_what_kubectl_rejects_at_the_line_of_the_cause(data: bytes, message: str, line: int) -> None:
    (error,) = [item for item in documents.scan_bytes(data, "a.yaml") if isinstance(item, DocumentError)]
    assert message in str(error)
    assert error.line == line


def test_reports_duplicate_keys_with_their_line() -> None:
    (in_yaml,) = scanned("kind: A\nspec:\n  a: 1\n  a: 2\n")
    assert [(duplicate.message, duplicate.line) for duplicate in in_yaml.duplicates] == [
        ('key "a" already set in map', 4)
    ]
    (in_json,) = scanned('{"spec": {\n"a": 1,\n"a": 2}}', "a.json")
    assert [duplicate.message for duplicate in in_json.duplicates] == ['duplicate field "spec.a"']
    assert [duplicate.key for duplicate in (*in_yaml.duplicates, *in_json.duplicates)] == ["a", "a"]


@pytest.fixture
def directory(tmp_path: Path) -> Path:
    for name in ("b.yaml", "a.yml", "sub/c.json", "notes.txt", ".git/d.yaml"):
        file = tmp_path / name
        file.parent.mkdir(exist_ok=True)
        file.write_text("{}")
    return tmp_path


def test_expands_directories_recursively(directory: Path) -> None:
    assert files.expand_paths([str(directory)]) == [str(directory / name) for name in ("a.yml", "b.yaml", "sub/c.json")]


def test_expands_glob_patterns(directory: Path) -> None:
    assert files.expand_paths([f"{directory}/**/*.json", f"{directory}/*.yaml"]) == [
        str(directory / "sub/c.json"),
        str(directory / "b.yaml"),
    ]


def test_a_file_named_twice_is_read_once(directory: Path) -> None:
    assert files.expand_paths([f"{directory}/b.yaml", f"{directory}/b.yaml"]) == [str(directory / "b.yaml")]


def test_rejects_missing_paths_and_empty_directories(directory: Path) -> None:
    with pytest.raises(NoInput, match=r"the path .*gone.yaml does not exist"):
        files.expand_paths([f"{directory}/gone.yaml"])
    (directory / "empty").mkdir()
    with pytest.raises(NoInput, match=r"no YAML or JSON files in .*empty"):
        files.expand_paths([f"{directory}/empty"])


@pytest.mark.parametrize("encoding", ["utf-8", "utf-16-le", "utf-16-be"])
@pytest.mark.parametrize("text", ["---\r\nkind: é\r\n---\r\nkind: B\r\n", '\n{"kind": "é"}\n\n {"kind": "B"}\n'])
def test_byte_order_mark_selects_the_encoding(text: str, encoding: str) -> None:
    scanned = documents.scan_bytes(f"\ufeff{text}".encode(encoding), "a")
    assert [(document.value["kind"], document.line()) for document in scanned] == [("é", 2), ("B", 4)]


def test_content_after_a_separator_is_not_dropped_silently() -> None:
    (error,) = documents.scan_bytes(b"kind: A\n--- {kind: B}\n", "a")
    assert (str(error), error.line) == ("invalid Yaml document separator: {kind: B}", 2)


@pytest.mark.parametrize(
    ("text", "kinds"),
    [
        ("{kind: List, items: null}", []),
        ("{kind: A, items: null}", ["A"]),
        ("{kind: List, items: [{}]}", [None]),
        ("{kind: AList, items: [{kind: B}, {}]}", ["B", "A"]),
    ],
)
def test_kinds_of_list_items(text: str, kinds: list[str | None]) -> None:
    assert [document.value.get("kind") for document in scanned(text)] == kinds


def test_item_that_is_not_an_object_is_an_error() -> None:
    assert errors("kind: List\nitems:\n- {}\n- 1\n") == [("items[1] is not an object", 4)]


def test_duplicate_key_in_a_list_is_reported_once() -> None:
    assert [len(it.duplicates) for it in scanned("kind: List\nkind: List\nitems: [{}, {}]")] == [1, 0]


def test_json_is_never_cut_into_pieces() -> None:
    assert list(documents.pieces(b"a: 1\n---\nb: 2\n---\nc: 3\n", 1)) == [
        (b"a: 1\n", 1),
        (b"b: 2\n", 3),
        (b"c: 3\n", 5),
    ]
    assert list(documents.pieces(b"{}\n---\n{}", 1)) == [(b"{}\n---\n{}", 1)]


@pytest.mark.parametrize(
    ("path", "expected"),
    [
        ("crds/a.yaml", "crds"),
        ("templates/crds/a.yaml", "templates"),
        ("files/crds/a.yaml", "files"),
        ("charts/crds/templates/a.yaml", "templates"),
        ("charts/a/charts/b/crds/c.yaml", "crds"),
        ("charts/crds/values.yaml", ""),
        ("crds", ""),
    ],
)
def test_chart_subdirectory(path: str, expected: str) -> None:
    assert documents.chart_subdirectory(path) == expected
