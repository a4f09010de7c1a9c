"""Reading the labels of stored objects."""

import pytest

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.registry.encoding.label_cache import LabelCache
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
    assert LabelCache().get(Entry("/a", json.encode(obj), Revision(1))) == obj["metadata"].get("labels", {})
