"""Reading and caching the values that selectors match."""

import pytest

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.registry.encoding.selectable import ValueCache, decode_labels
from crdkit.apiserver.storage.types import Entry, Revision

METADATA = {"labels": {"a": "b"}, "managedFields": []}
OTHER = {"labels": {"other": "c"}, "managedFields": []}


@pytest.mark.parametrize(
    "obj",
    [
        {"metadata": METADATA, "spec": OTHER},
        {"metadata": {"name": "a", "managedFields": [], "labels": {"a": "b"}}},
        {"metadata": {"annotations": {"a": ',"managedFields":['}, **METADATA}},
        {"data": OTHER, "metadata": METADATA},
        {"metadata": {"labels": {"a": "b"}}, "spec": {"metadata": OTHER}},
        {"metadata": {"name": "a"}, "spec": OTHER},
    ],
)
def test_labels_do_not_depend_on_field_order(obj: JsonObject) -> None:
    assert decode_labels(json.encode(obj)) == obj["metadata"].get("labels", {})


def test_null_label_is_empty() -> None:
    assert decode_labels(b'{"metadata":{"labels":{"a":null}}}') == {"a": ""}


def test_each_revision_has_its_own_values() -> None:
    cache = ValueCache()
    first, second, third = (Entry("/a", b"", Revision(revision)) for revision in (1, 2, 3))
    cache.add(second, {"a": "2"})
    cache.add(first, {"a": "1"})
    assert cache.get_latest([first, second, third]) == [None, {"a": "2"}, None]
    cache.add(third, {"a": "3"})
    assert [cache.get(entry) for entry in (first, second, third)] == [{"a": "1"}, {"a": "2"}, {"a": "3"}]
    cache.forget("/a")
    assert (list(cache), cache.get(third), cache._bytes) == ([], None, 0)
