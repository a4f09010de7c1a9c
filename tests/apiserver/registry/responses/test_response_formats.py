"""Tables and PartialObjectMetadata, for which stored objects are parsed only in part."""

import json

import pytest

from crdkit.apiserver.registry.encoding.serialization import decode_metadata
from tests.support.apiserver.registry import GROUP, kiln, kiln_crd

TABLE = ("Table", "v1")
METADATA = ("PartialObjectMetadata", "v1")
CONFIG_MAPS = {"of": ("", "v1", "configmaps"), "namespace": "default"}
FREE_FORM = {"type": "object", "x-kubernetes-preserve-unknown-fields": True}
KEYS = ["plain", "a]", "]}}", '],"name":"b"},"spec":{"a":"', ',"managedFields":[', "\\]"]


async def create_crd(api, *paths):
    (version,) = kiln_crd(schema=FREE_FORM)["spec"]["versions"]
    columns = [{"name": f"c{index}", "type": "string", "jsonPath": path} for index, path in enumerate(paths)]
    await api.create_crd(versions=[version | {"additionalPrinterColumns": columns}])


@pytest.mark.parametrize("key", KEYS)
async def test_summaries_have_the_metadata_of_the_whole_object(api, key):
    await create_crd(api, ".spec.heat")
    spec = {"heat": "high", key: {"a": 1, "managedFields": [2]}}
    created = (await api.request("create", body=kiln(spec=spec, metadata={"annotations": {"a": key}}))).body

    (row,) = (await api.request("list", form=TABLE)).body["rows"]
    assert row["cells"] == ["a", "high"]
    assert row["object"]["metadata"] == created["metadata"]
    assert (await api.request("get", "a", form=METADATA)).body["metadata"] == created["metadata"]
    (event,) = await api.watch(count=1, form=METADATA)
    assert event["object"]["metadata"] == created["metadata"]
    whole = await api.request("get", "a", form=TABLE, query="includeObject=Object")
    assert whole.body["rows"][0]["object"] == created


async def test_field_named_managed_fields_outside_the_metadata_is_parsed(api):
    await create_crd(api, ".spec.managedFields[0]")
    created = (await api.request("create", body=kiln(spec={"a": 1, "managedFields": ["b"]}))).body
    created["metadata"]["managedFields"] = [{}]
    assert "managedFields" not in (await api.request("update", "a", created)).body["metadata"]

    (row,) = (await api.request("list", form=TABLE)).body["rows"]
    assert row["cells"] == ["a", "b"]
    assert "managedFields" not in row["object"]["metadata"]


@pytest.mark.parametrize(
    "path", [".metadata.managedFields[0].operation", "..operation", ".*.managedFields[*].operation", ".metadata", "."]
)
async def test_printer_column_can_show_managed_fields(api, path):
    await create_crd(api, path)
    await api.request("create", body=kiln(spec={"heat": 1}))
    (row,) = (await api.request("list", form=TABLE)).body["rows"]
    assert "Update" in row["cells"][1]


async def test_stored_metadata_lacks_at_most_managed_fields(api):
    await create_crd(api)
    owner = {"apiVersion": "v1", "kind": "ConfigMap", "name": "b", "uid": "1"}
    metadata = {"name": "a", "ownerReferences": [owner], "finalizers": ["example.com/a"]}
    await api.request("create", body=kiln(metadata=metadata))
    await api.request("create", body={"metadata": metadata}, **CONFIG_MAPS)

    for key in (f"/registry/{GROUP}/kilns/default/a", "/registry/configmaps/default/a"):
        stored = api.registry.cache.get(key).value
        expected = json.loads(stored)["metadata"]
        assert decode_metadata(stored) | {"managedFields": expected["managedFields"]} == expected
