"""The texts of field paths, and access to values by path."""

import pickle

import pytest
from hypothesis import given
from hypothesis import strategies as st

from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.paths import ANY_ITEM, ANY_KEY, ROOT, SPEC, FieldPath, Key, format_path, parse
from crdkit.apimachinery.meta.types import ABSENT

NAMES = st.text(alphabet="ab01.[]'\"\\/*- é\n") | st.text()
STEPS = NAMES | NAMES.map(Key) | st.integers(0, 10**6) | st.sampled_from([ANY_ITEM, ANY_KEY])
OBJECT = {
    "data": {"tls": "a", "tls.crt": "b"},
    "ports": [{"name": "http", "port": 80}, {"name": "dns", "port": 53}],
    "conditions": [{"type": "Ready", "status": "True"}],
    "empty": None,
}


@given(st.lists(STEPS, max_size=5).map(FieldPath))
def test_formatted_path_parses_back_to_itself(path):
    parsed = parse(format_path(path))
    assert parsed == path
    assert format_path(parsed) == format_path(path)


@given(NAMES)
def test_any_text_is_parsed_or_rejected(text):
    try:
        path = parse(text)
    except paths.MalformedPath:
        return
    assert parse(format_path(path)) == path


@pytest.mark.parametrize(
    ("path", "text", "in_messages"),
    [
        (ROOT, ".", ""),
        ((SPEC / "ports").index(0) / "name", "spec.ports[0].name", "spec.ports[0].name"),
        (SPEC / "ports" / ANY_ITEM / ANY_KEY, "spec.ports[*].*", "spec.ports[*].*"),
        ((ROOT / "labels").key("app"), "labels[app]", "labels[app]"),
        (ROOT / "labels" / "example.com/tier", "labels[example.com/tier]", "labels.example.com/tier"),
        ((ROOT / "data").key("0"), 'data["0"]', "data[0]"),
        (ROOT / "data" / "*", 'data["*"]', "data.*"),
        (ROOT / 'a]"', '["a]\\""]', 'a]"'),
    ],
)
def test_texts(path, text, in_messages):
    assert (format_path(path), str(path)) == (text, in_messages)


@pytest.mark.parametrize("text", ["a[b.c/d]", ".a['b.c/d']", 'a["b.c/d"]', "[a][b.c/d]"])
def test_spellings_of_a_key(text):
    assert parse(text) == ("a", "b.c/d")


@pytest.mark.parametrize(
    "text",
    ["", "a.", "a..b", "a[", "a[]", "a[0", "a]", "a[0]b", "a[-1]", "a['b]", 'a["\\x"]', "a b", "a.0.b", "labels.example.com/tier",
     "/spec/size", "$.spec", "{.spec}", "a[?(@.type=='Ready')]"],
)  # fmt: skip
def test_malformed_path_is_rejected(text):
    with pytest.raises(paths.MalformedPath, match=r"invalid field path .* expected a path such as"):
        parse(text)


def test_path_survives_pickling_and_slicing():
    path = (SPEC / "labels").key("a") / ANY_KEY
    assert str(pickle.loads(pickle.dumps(path))[1:]) == "labels[a].*"
    assert path.is_within(path.parent)
    assert not path.parent.is_within(path)


@pytest.mark.parametrize(
    ("text", "value"),
    [
        ("data[tls.crt]", "b"),
        ("data.*", "a"),
        ("ports[1].port", 53),
        ("ports[*].port", 80),
        ("ports[dns].port", 53),
        ("conditions[Ready].status", "True"),
        ("empty", None),
        ("empty.a", ABSENT),
        ("ports[2]", ABSENT),
        ("ports.dns", ABSENT),
        ("data[0]", ABSENT),
    ],
)
def test_get(text, value):
    assert paths.get(OBJECT, parse(text)) == value


@pytest.mark.parametrize(
    ("text", "new", "expected"),
    [
        ("a[0]", 9, {"a": [9, 2]}),
        ("a[0]", ABSENT, {"a": [2]}),
        ("a[2]", 3, {"a": [1, 2, 3]}),
        ("a", ABSENT, {}),
        ("b.c", ABSENT, {"a": [1, 2]}),
        ("b[c.d][*]", 1, {"a": [1, 2], "b": {"c.d": [1]}}),
        ("a.b", 1, {"a": {"b": 1}}),
        (".", 1, 1),
    ],
)
def test_replace_leaves_the_original_alone(text, new, expected):
    original = {"a": [1, 2]}
    assert paths.replace(original, parse(text), new) == expected
    assert original == {"a": [1, 2]}


def test_replace_adds_plain_strings_as_keys():
    (key,) = paths.replace({}, ROOT.key("a"), 1)
    assert type(key) is str


def test_walk_and_scalars():
    value = {"a": [False, None], "b": {}}
    assert [format_path(path) for path, _ in paths.walk(value)] == [".", "a", "a[0]", "a[1]", "b"]
    assert list(paths.scalars(value)) == [(("a", 0), False)]


@pytest.mark.parametrize(
    ("pattern", "path", "expected"),
    [
        ("spec", "spec.ports[*].name", True),
        ("spec.port", "spec.ports", False),
        ("spec.port*", "spec.ports[0]", True),
        ("spec.ports[*].name", "spec.ports[*].name", True),
        ("spec.ports[*].name", "spec.ports[http].name", True),
        ("spec.ports[*].name", "spec.ports[0].tls.name", False),
        ("spec.ports[0]", "spec.ports[1]", False),
        ("*.tls.name", "spec.ports[0].tls.name", True),
        ("*.tls", "tls", False),
        ("labels[example.com/*]", "labels[example.com/tier]", True),
        ("data['a[?]']", "data['a[?]']", True),
        ("data['a?']", "data.ab", False),
        ("spec.size", "spec", False),
    ],
)
def test_matches(pattern, path, expected):
    assert paths.matches(parse(pattern), parse(path)) is expected


def test_json_pointer_escapes_keys():
    assert paths.json_pointer(parse("a['b/~'][0]")) == "/a/b~1~0/0"
