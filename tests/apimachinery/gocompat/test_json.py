"""JSON decoding and encoding."""

import json as stdlib
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from crdkit.apimachinery.gocompat import json, json_scanner
from crdkit.apimachinery.gocompat.nesting import MAX_DEPTH, TooDeep

VALUES = st.recursive(
    st.none()
    | st.booleans()
    | st.integers(-(2**70), 2**70)
    | st.floats(allow_nan=False, allow_infinity=False)
    | st.text(st.characters(exclude_categories=("Cs",))),
    lambda inner: st.lists(inner, max_size=4) | st.dictionaries(st.text(max_size=3), inner, max_size=4),
    max_leaves=20,
)


def same(left: Any, right: Any) -> bool:
    """Compare values, distinguishing 1 from 1.0."""
    return repr(left) == repr(right)


@pytest.mark.slow
@given(VALUES, st.sampled_from([None, 1]), st.booleans())
def test_decoders_agree_with_the_scanner(value: Any, indent: int | None, ascii_only: bool) -> None:
    text = stdlib.dumps(value, indent=indent, ensure_ascii=ascii_only)
    slow, duplicates = json_scanner.scan(text)
    assert duplicates == []
    assert same(json.decode(text.encode()), slow)
    assert same(json.decode_strict(text.encode())[0], slow)


@pytest.mark.slow
@given(
    st.binary(max_size=40)
    | st.text(st.sampled_from('{}[]",:0123456789.eE-+truefalsn\\u \n'), max_size=30).map(str.encode)
)
def test_decoders_agree_on_arbitrary_bytes(data: bytes) -> None:
    def outcome(read: Any) -> str:
        try:
            return repr(read())
        except json.JsonError as error:
            return str(error)

    text = data.decode("utf-8", "crdkit.go")
    assert outcome(lambda: json.decode(data)) == outcome(lambda: json_scanner.scan(text)[0])
    assert outcome(lambda: json.decode_strict(data)) == outcome(lambda: json_scanner.scan(text))


@pytest.mark.slow
@given(VALUES)
def test_numbers_round_trip(value: Any) -> None:
    again = json.decode(json.encode(json.decode(stdlib.dumps(value).encode())))
    assert stdlib.loads(stdlib.dumps(again)) == json.decode(json.encode(again))


@pytest.mark.parametrize(
    ("text", "message"),
    [
        (b"", "unexpected end of JSON input"),
        (b"{", "unexpected end of JSON input"),
        (b"nul", "invalid character ' ' in literal null (expecting 'l')"),
        (b"[-", "invalid character ' ' in numeric literal"),
        (b"1e", "invalid character ' ' in numeric literal"),
        (b'"\\', "invalid character ' ' in string escape code"),
        (b'"\\u12', "invalid character ' ' in \\u hexadecimal character escape"),
        (b'"a', "unexpected end of JSON input"),
        (b"[1", "unexpected end of JSON input"),
        (b"[1,]", "invalid character ']' looking for beginning of value"),
        (b'{"a" 1}', "invalid character '1' after object key"),
        (b'{"a":1 "b"', "invalid character '\"' after object key:value pair"),
        (b"{a:1}", "invalid character 'a' looking for beginning of object key string"),
        (b"[1 2]", "invalid character '2' after array element"),
        (b"1 x", "invalid character 'x' after top-level value"),
        (b"nul!", "invalid character '!' in literal null (expecting 'l')"),
        (b"'a'", "invalid character '\\'' looking for beginning of value"),
        (b"-x", "invalid character 'x' in numeric literal"),
        (b"1.x", "invalid character 'x' in numeric literal"),
        (b"1ex", "invalid character 'x' in numeric literal"),
        (b'"\\x"', "invalid character 'x' in string escape code"),
        (b'"\\u12x"', "invalid character 'x' in \\u hexadecimal character escape"),
        (b'"a\nb"', "invalid character '\\n' in string literal"),
        (b"1e309", "json: cannot unmarshal number 1e309 into Go value of type float64"),
        (b"[" * 1_025, "invalid character '[' exceeded max depth"),
    ],
)
def test_syntax_error_messages(text: bytes, message: str) -> None:
    with pytest.raises(json.JsonError) as raised:
        json.decode(text)
    assert str(raised.value) == message


@pytest.mark.parametrize(
    ("text", "value"),
    [
        (b"9223372036854775807", 9223372036854775807),
        (b"9223372036854775808", 9223372036854775808.0),
        (b"-9223372036854775808", -9223372036854775808),
        (b"1.0", 1.0),
        (b"1e2", 100.0),
        (b"1e-400", 0.0),
        (b'"\xff\xfe"', "\ufffd\ufffd"),
        (b'"\\ud800"', "\ufffd"),
        (b'"\\udc00\\ud83d\\ude00"', "\ufffd\U0001f600"),
    ],
)
def test_decoded_values(text: bytes, value: Any) -> None:
    assert same(json.decode(text), value)


def test_duplicates_are_reported_once_and_the_last_wins() -> None:
    value, duplicates = json.decode_strict(b'{"a":1,"l":[{"x":1,"x":2,"x":3}],"a":{"b":1}}')
    assert value == {"a": {"b": 1}, "l": [{"x": 3}]}
    assert duplicates == ['duplicate field "l[0].x"', 'duplicate field "a"']


@pytest.mark.parametrize(
    ("value", "text"),
    [
        ({"a": 1.0}, b'{"a":1}'),
        ([1e16, 1e21, 1e-7, 1.5], b"[10000000000000000,1e+21,1e-7,1.5]"),
        (-0.0, b"-0"),
        ("1.0, 1e5", b'"1.0, 1e5"'),
    ],
)
def test_number_encoding(value: Any, text: bytes) -> None:
    assert json.encode(value) == text


def test_maximum_depth_round_trips() -> None:
    text = b"[" * MAX_DEPTH + b"]" * MAX_DEPTH
    assert json.encode(json.decode(text)) == text


def test_excessive_depth_is_not_encoded() -> None:
    deepest = json.decode(b"[" * MAX_DEPTH + b"]" * MAX_DEPTH)
    with pytest.raises(TooDeep, match="nests deeper than 1024 levels"):
        json.encode([deepest])


_UNIQUE = st.dictionaries(
    st.sampled_from(["a", "b:", ':"', ":", '"', "\\", "<"]),
    st.sampled_from([1, ":", '":', '\\":', "<:>", 10**18, 2**63, -0.0]),
)
_SEPARATORS = st.sampled_from([(",", ":"), (", ", ": "), (" , ", " : "), (",\n\t", ":\r\n ")])


def _escaped(text: str, escapes: set[str]) -> str:
    """Encode a string, using Unicode escapes for the given characters."""
    return (
        '"'
        + "".join(
            f"\\u{ord(char):04{'x' if char < 'a' else 'X'}}" if char in escapes else stdlib.dumps(char)[1:-1]
            for char in text
        )
        + '"'
    )


@pytest.mark.slow
@given(
    st.lists(_UNIQUE, min_size=1, max_size=3),
    _SEPARATORS,
    st.sets(st.sampled_from([":", '"', "\\", "<", "a"])),
    st.sampled_from(["", "\n", " \n"]),
)
def test_duplicates_are_found_despite_escapes_and_whitespace(
    objects: list[dict[str, Any]], separators: tuple[str, str], escapes: set[str], end: str
) -> None:
    """The fields of all objects are concatenated into one."""
    comma, colon = separators
    fields = [
        _escaped(name, escapes) + colon + (_escaped(value, escapes) if isinstance(value, str) else stdlib.dumps(value))
        for each in objects
        for name, value in each.items()
    ]
    text = '{"l":[{' + comma.join(fields) + "}]}" + end
    value, duplicates = json.decode_strict(text.encode())
    slow, expected = json_scanner.scan(text)
    assert duplicates == expected
    assert same(value, slow)


@pytest.mark.parametrize(
    "digits", ["9223372036854775808", "18446744073709551615", "9" * 19, "1" + "0" * 19, "-" + "9" * 19, "9" * 30]
)
@pytest.mark.parametrize("shift", range(5))
def test_large_integers_are_found_at_any_offset(digits: str, shift: int) -> None:
    text = f'{{"{"x" * shift}":[{digits},"2026-01-31T12:00:00Z"]}}'
    assert same(json.decode(text.encode()), json_scanner.scan(text)[0])
    assert same(json.decode_strict(text.encode()), json_scanner.scan(text))


@pytest.mark.parametrize(
    ("text", "read"),
    [
        (b'{"a":-0,"b":[-0,-0],"c":-0}', b'{"a":0,"b":[0,0],"c":0}'),
        (b"-0", b"0"),
        (b'[-0.5,1e-7,-1,"-0,","\\"-0,",-0]', b'[-0.5,1e-7,-1,"-0,","\\"-0,",0]'),
        (b'{"-0":10}', b'{"-0":10}'),
    ],
)
def test_unsigned_zeros(text: bytes, read: bytes) -> None:
    assert json.unsigned_zeros(text) == read


def test_duplicates_below_a_long_key_are_limited_in_bytes() -> None:
    duplicates = json.decode_strict(b'{"%b":[%b1]}' % (b"k" * 600_000, b'{"a":1,"a":1},' * 200))[1]
    assert len(duplicates) == 2
