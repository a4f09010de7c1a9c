"""A rewritten file has the new values, all of its comments, and the old text wherever nothing has changed."""

import json
import re
from typing import Any

import pytest
import yaml
from hypothesis import given, settings
from hypothesis import strategies as st

from crdkit.checkers.manifests.parse import documents
from crdkit.checkers.manifests.parse.documents import DocumentError
from crdkit.checkers.versions.rewriting.files import rewrite


def values_of(text: str) -> list[Any]:
    return [document.value for document in documents.parsed(documents.parse(text.encode(), ""))]


EDITS = {
    "a scalar keeps its quotes and its comment": (
        '# top\na:   "x"   # é 😀\nb: { c:  yes,  d: 010 }\ny: 1\n',
        '# top\na:   "z"   # é 😀\nb: { c:  yes,  d: 010 }\ny: 1\n',
    ),
    "a renamed field keeps its place": (
        "spec:\n    # why\n    seats: 0x10 # many\n\n    kept: 1\n",
        "spec:\n    # why\n    capacity: 0x10 # many\n\n    kept: 1\n",
    ),
    "a renamed mapping is edited": ("old: # a\n  b: 1 # b\n  c: 2\n", "new: # a\n  b: 1 # b\n  d: 2\n"),
    "fields move down with their comments": (
        "spec:\n    # low\n    min: 1\n    max: 5 # high\n    # other\n    kept: |\n        # text\n",
        "spec:\n    size:\n        # low\n        min: 1\n        max: 5 # high\n    # other\n    kept: |\n        # text\n",
    ),
    "fields move up": (
        "spec:\n  size:\n    # low\n    min: |\n      a\n\n      b\n  kept: 1\n",
        "spec:\n  # low\n  min: |\n    a\n\n    b\n  kept: 1\n",
    ),
    "the comments of a removed field stay": (
        "spec:\n  old:\n    a: '#1' # inside\n  # about kept\n  kept: 1\n",
        "spec:\n  # old.a: inside\n  # about kept\n  kept: 1\n",
    ),
    "a field is split": ("a: h:1 # where\nz: 1\n", '# a: where\nhost: h\nport: "1"\nz: 1\n'),
    "the first field of an item is removed": ("l:\n- a: 1\n  # b\n  b: 2\n", "l:\n- # b\n  b: 2\n"),
    "items are added and removed": (
        "l:\n  - a # 1\n  - b\n  # 3\n  - c\n",
        "l:\n  - new\n  - a # 1\n  # 3\n  - c\n",
    ),
    "a new list is indented like the others": ("l:\n  - a\nm: x\n", "l:\n  - a\nm:\n  - name: x\n    b: []\n"),
    "a flow mapping stays one": ("spec: {min: 1, max: 5} # c\n", "spec: {size: {min: 1, max: 5}} # c\n"),
    "a flow mapping of several lines": (
        "spec: {\n  a: 1, # one, or two\n  b: 2,\n  c: 3, # three\n}\n",
        'spec: {\n  a: 1, # one, or two\n  b: "x, y",\n  c: 3, # three\n}\n',
    ),
    "comments get names if the fields of a flow mapping change": (
        "spec: {\n  a: 1, # one, or two\n  # before\n  b: 2,\n  c: 3, # three\n}\n",
        "spec: {\n  # a: one, or two\n  # b: before\n  b: 2,\n  c: 3,\n  # c: three\n}\n",
    ),
    "a shared boolean does not show a new name": (
        "durable: false  # replayed\npaused: false\n",
        "# durable: replayed\nbackend:\n  persistent: false\nsuspended: false\n",
    ),
    "comments in another column": (
        "s:\n  k: 1\n# above\n  a:\n    b: 2\n    # below\n  z: 3\n",
        "s:\n  k: 1\n  # a: above\n  # a: below\n  z: 3\n",
    ),
    "a single boolean may be inverted": ("shown: true # s\n", "# shown: s\nhidden: false\nfresh: true\n"),
    "a shared number does not show a new name": ("a: 5 # x\nb: 5 # y\n", "# a: x\nd: 5\nc: 5\n# b: y\n"),
    "a number that arrives in two places": ("a: 5 # x\n", "# a: x\nb: 5\nc:\n  d: 5\n"),
    "a shared key does not show a new name": ("a: # x\n  name: p\n", "# a: x\nb:\n  name: q\n"),
    "equal fields move from two places": (
        "a:\n  k: 1 # x\nb:\n  k: 1 # y\n",
        "# a.k: x\nc:\n  d:\n    k: 1\n  e:\n    k: 1\n# b.k: y\n",
    ),
    "the items of a renamed list keep their comments": (
        "old:\n  # main\n  - name: p\n    prefetch: 0 # unlimited\n  - name: q # second\n",
        "new:\n  # main\n  - name: p\n    # prefetch: unlimited\n    limit: 0\n  - name: q # second\n",
    ),
    "changed items in another order": (
        "l:\n- {name: p, a: 1} # x\n- {name: q, a: 1} # y\n",
        "l:\n# [0]: x\n- name: q\n  b: 1\n# [1]: y\n- name: p\n  b: 1\n",
    ),
    "a string that needs quotes": ("a: x\nb: [x]\n", 'a: "no"\nb: ["1"]\n'),
    "a string of several lines": ("a: x # c\n", "# a: c\na: |\n  1\n  2\n"),
    "an empty value": ("a:\nb: 1", "a: 2\nb: 1"),
    "an alias follows its anchor": ("a: &x {b: 1}\nc: *x\n", "a: &x {f: 1}\nc: *x\n"),
    "a merge stays": ("a: &x {b: 1}\nd:\n  <<: *x\n  e: 1\n", "a: &x {b: 1}\nd:\n  <<: *x\n  e: 2\n"),
    "an alias that must not follow its anchor": ("a: &x\n  b: 1\nc: *x\n", "a: &x\n  b: 2\nc:\n  b: 1\n"),
    "a merged field is removed": ("a: &x {b: 1, c: 2}\nd:\n  <<: *x\n", "a: &x {b: 1, c: 2}\nd:\n  b: 1\n"),
    "other documents": (
        "# licence\n--- # first\na:    1\n---\n\n---\nb: 1\n...\n",
        "# licence\n--- # first\na:    1\n---\n\n---\nb: 2\n...\n",
    ),
    "CRLF": ("---\r\na: 1 # c\r\n", "---\r\nb:\r\n  a: 1 # c\r\n"),
    "a List": ("kind: List\nitems:\n# c\n- a: 1\n- b: 1\n", "kind: List\nitems:\n# c\n- a: 1\n- b: 2\n"),
    "a typed List": (
        "apiVersion: g/v1\nkind: AList\nitems:\n- a: 1\n",
        "apiVersion: g/v2\nkind: AList\nitems:\n- a: 1\n  apiVersion: g/v2\n  kind: A\n",
    ),
    "JSON": ('{\n\t"a": 1,\n\t"b": "x"\n}\n{"c": 1}', '{\n\t"z": 1,\n\t"b": "y",\n\t"n": {"m": "k"}\n}\n{"c": true}'),
    "JSON that is no YAML": ('{"a": "\\ud83d\\ude00", "b": 1}', '{\n  "a": "😀",\n  "b": 2\n}'),
}


@pytest.mark.parametrize(("before", "after"), EDITS.values(), ids=EDITS)
def test_edit(before: str, after: str) -> None:
    assert rewrite(before.encode(), values_of(after)).decode() == after


def test_objects_are_left_out() -> None:
    text = b"a: 1\n---\nb: 1\n---\nkind: List\nitems: [{c: 1}, {d: 1}]\n---\ne: 1\n"
    assert rewrite(text, [None, {"b": 1}, None, {"d": 1}, None]) == b"b: 1\n---\nkind: List\nitems: [{d: 1}]\n"


def test_a_document_that_only_kubectl_can_parse_is_rejected() -> None:
    with pytest.raises(DocumentError, match="cannot be edited safely") as raised:
        rewrite(b"a: 1\n---\nb: [c:]\n", [{"a": 1}, {"b": 2}])
    assert raised.value.line == 3


_KEYS = st.sampled_from(["a", "b", "c", "d e"])
_VALUES = st.recursive(
    st.sampled_from([0, 1, True, None, "", "x", "no", "a: b", "1\n2", "long " * 30]),
    lambda inner: st.lists(inner, max_size=3) | st.dictionaries(_KEYS, inner, max_size=3),
    max_leaves=12,
)
_OBJECTS = st.dictionaries(_KEYS, _VALUES, min_size=1)


@pytest.mark.slow
@settings(max_examples=200, deadline=None)
@given(_OBJECTS, _OBJECTS, st.sampled_from([False, None, True, "json"]), st.sampled_from([2, 4]))
def test_any_value_becomes_any_other_and_keeps_each_comment(old: Any, new: Any, flow: Any, indent: int) -> None:
    if flow == "json":
        text = json.dumps(old, indent=indent)
    else:
        lines = yaml.safe_dump(old, default_flow_style=flow, indent=indent, default_style='"', width=9999).splitlines()
        text = "# YAML\n" + "".join(f"{line} #c{number}\n" for number, line in enumerate(lines))
    result = rewrite(text.encode(), [new]).decode()
    assert values_of(result) == [new]
    assert set(re.findall(r"c\d+", result)) == set(re.findall(r"c\d+", text))
