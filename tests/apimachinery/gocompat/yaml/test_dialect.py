"""YAML on which libyaml and Go differ. Each expected value and message is that of sigs.k8s.io/yaml 1.6.0."""

from typing import Any

import pytest

from crdkit.apimachinery.gocompat import yaml


@pytest.mark.parametrize(
    ("text", "value"),
    [
        ("a: b?c", "b?c"),
        ("a: ['b?c', \"d?\"]", ["b?c", "d?"]),
        ("a:\n- [b]\n- c?", [["b"], "c?"]),
        ("a: [host:, b:]", ["host:", "b:"]),
        ("a: {b:, c :}", {"b:": None, "c :": None}),
        ('a: [b:, {"c":[1]}, "d:]"]', ["b:", {"c": [1]}, "d:]"]),
        ('a: "it\\\'s"', "it's"),
        ("a: [\"it\\'s\", 'b\\', c\\'d]", ["it's", "b\\", "c\\'d"]),
        ("a: ['b\\/', c\\/, \"d\\\\/\"] # \\/", ["b\\/", "c\\/", "d\\/"]),
        ('a: |\n  "\\/" [b:] x: !c,d\n', '"\\/" [b:] x: !c,d\n'),
        ('# 日本語 😀\na: [b\\/, "cdefghijkl", m\\/]', ["b\\/", "cdefghijkl", "m\\/"]),
        ("a: [!prod, dev]", ["dev"]),
        ("a: !b[0] c", "c"),
        ("a: {'b':![c] d}", {"b": "d"}),
        ("a: [x':!b, c]", ["x':!b", "c"]),
        ("a: [!!int 9223372036854775808, !!int 0xFFFFFFFFFFFFFFFF]", [2.0**63, 2.0**64]),
        ('a: [![b],! "c"]', ["c"]),
        ("a: [b !c, 'd: !e', f]", ["b !c", "d: !e", "f"]),
        ("a: [\n\ufeffb]", ["\ufeffb"]),
        ("%YAML 1.1\n---\na: 1", 1),
        ("a: [._5, .5_0]", ["._5", 0.5]),
        ("a: {3.14159265: b, 1e6: c, 1e39: d}", {"3.1415927": "b", "1e+06": "c", ".inf": "d"}),
        ('a: {!!merge "<<": {b: 1}, !!str <<: 2}', {"b": 1, "<<": 2}),
    ],
)
def test_accepts(text: str, value: Any) -> None:
    assert yaml.decode(text.encode())[0] == {"a": value}


@pytest.mark.parametrize(
    ("data", "message", "line"),
    [
        (b"a: 1\nb: [--url=http://db/x?ssl=true]", "yaml: line 1: did not find expected ',' or ']'", 2),
        (b"a: [{b: why?}]", "yaml: did not find expected ',' or '}'", 1),
        (b"a: [[b], &x c?]", "yaml: did not find expected ',' or ']'", 1),
        (b"a: {b:{c: d}}", "yaml: did not find expected ',' or '}'", 1),
        (b'a: 1\nb: "c\\/d"', "yaml: line 2: found unknown escape character", 2),
        ('日本語日本語: [b:, "😀", &x "c\n  \\/"]'.encode(), "yaml: line 2: found unknown escape character", 2),
        (b'{"a":"b\\/c"}', "yaml: found unknown escape character", 1),
        (b'a: "b\\:]"', "yaml: found unknown escape character", 1),
        (b"%YAML 1.2\n---\na: 1", "yaml: found incompatible YAML document", 1),
        (b"a: 1\n\xef\xbb\xbf# b\nc: 1\n", "yaml: line 3: could not find expected ':'", 2),
        (b"a: &x [{b: 1}]\nc: {<<: *x}", "yaml: map merge requires map or sequence of maps as the value", 2),
        (b"9223372036854775808: a", 'unsupported map key of type: uint64, key: 0x8000000000000000, value: "a"', 1),
        (b"a:\n  k: [a,\n\n\n   'b' c]", "yaml: line 4: did not find expected ',' or ']'", 5),
        (b"a: 1\nb\n\n\nc: d\n", "yaml: line 5: could not find expected ':'", 2),
        (b"a: 1\nb: *x", "yaml: unknown anchor 'x' referenced", 2),
        (b"a: 1\nb: !!int c", "yaml: cannot decode !!str `c` as a !!int", 2),
        (b"a: 1\nb: \x1b", "yaml: control characters are not allowed", 2),
        (b"a: 1\nb: \xff", "yaml: invalid leading UTF-8 octet", 2),
        (b"a: \xe9 bc", "yaml: invalid trailing UTF-8 octet", 1),
        (b"a: \xe9\n", "yaml: incomplete UTF-8 octet sequence", 1),
        (b"a: \xc0\x80", "yaml: invalid length of a UTF-8 sequence", 1),
        (b"a: \xed\xa0\x80", "yaml: invalid Unicode character", 1),
    ],
)
def test_rejects(data: bytes, message: str, line: int) -> None:
    with pytest.raises(yaml.YamlError) as raised:
        yaml.decode(data)
    assert (str(raised.value), raised.value.line) == (message, line)


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16-le", "utf-16-be"])
def test_a_byte_order_mark_selects_the_encoding(encoding: str) -> None:
    text = "a: é" if encoding == "utf-8-sig" else "\ufeffa: é"
    assert yaml.decode(text.encode(encoding))[0] == {"a": "é"}


def test_the_last_line_is_left_as_it_is() -> None:
    assert yaml.decode(b"a: |\n  abc")[0] == {"a": "abc"}


def test_lines_are_known_in_a_document_that_libyaml_rejects() -> None:
    node = yaml.read(b"a: [b:]\n\nc: 1\n").node
    assert [key.start_mark.line for key, _ in node.value] == [0, 2]
