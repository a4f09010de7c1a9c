"""Response encodings and Warning headers."""

import gzip
import json
import zlib

import pytest
from hypothesis import given
from hypothesis import strategies as st

from crdkit.apimachinery.gocompat import json as go_json
from crdkit.apimachinery.meta.version import DEFAULT
from crdkit.apiserver.endpoints import rendering, warnings

VALUES = st.recursive(
    st.none() | st.booleans() | st.integers() | st.text(),
    lambda inner: st.lists(inner) | st.dictionaries(st.text(), inner),
    max_leaves=20,
)


@pytest.mark.slow
@given(VALUES)
def test_indentation_changes_only_whitespace(value: object) -> None:
    compact = json.dumps(value, separators=(",", ":"), ensure_ascii=False).encode()
    assert rendering.indent(compact).decode() == json.dumps(value, indent=2, ensure_ascii=False)


def test_indentation_preserves_numbers() -> None:
    assert rendering.indent(b'{"a":1e+21,"b":[]}') == b'{\n  "a": 1e+21,\n  "b": []\n}'


async def test_only_compact_json_ends_with_a_newline() -> None:
    assert await rendering.render(b"{}", "application/json", DEFAULT, pretty=False) == b"{}\n"
    assert await rendering.render(b'{"a":1}', "application/json", DEFAULT, pretty=True) == b'{\n  "a": 1\n}'
    assert (
        await rendering.render(b'{"b":"yes","a":1.0}', "application/yaml", DEFAULT, pretty=True) == b'a: 1\nb: "yes"\n'
    )


async def test_gzip_round_trip() -> None:
    body = go_json.encode({"a": "x" * 200_000})
    compressed = await rendering.compress(body)
    assert gzip.decompress(compressed) == body
    assert zlib.decompressobj(31).decompress(compressed) == body


def test_warnings_are_deduplicated_and_quoted() -> None:
    assert warnings.header_values(["a", 'say "b\\"', "a", ""]) == ['299 - "a"', '299 - "say \\"b\\\\\\""']


def test_warning_with_a_control_character_is_dropped() -> None:
    assert warnings.header_values(["a\nb", "c"]) == ['299 - "c"']


def test_excess_warnings_are_truncated() -> None:
    values = warnings.header_values([f"{number}{'x' * 1000}" for number in range(50)])
    assert len(values) == 16
    assert {len(value) for value in values} == {len('299 - ""') + 256}


def test_indentation_cannot_inflate_a_response_without_bound() -> None:
    document = b"[" * 1000 + b"1," * 100_000 + b"1" + b"]" * 1000
    assert rendering.indent(document) == document
