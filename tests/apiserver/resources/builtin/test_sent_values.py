"""Values that are stored in another form than they were sent in."""

import pytest

from tests.support.apiserver.objects import pod_spec
from tests.support.apiserver.registry import MERGE


@pytest.mark.parametrize(
    ("fields", "owner"),
    [({}, "first"), ({"volumeMounts": []}, "second"), ({"allocatedResources": {"memory": "1024Mi"}}, "second")],
)
async def test_another_form_of_an_atomic_list_takes_ownership(objects, fields, owner):
    await objects.create("Pod", spec=pod_spec())
    container = {"name": "app", "allocatedResources": {"memory": "1Gi"}}
    for manager, sent in (("first", container), ("second", container | fields)):
        patch = {"status": {"containerStatuses": [sent]}}
        await objects.request(
            "patch", "Pod", "a", patch, type=MERGE, subresource="status", query=f"fieldManager={manager}"
        )
    entries = (await objects.get("Pod"))["metadata"]["managedFields"]
    assert [entry["manager"] for entry in entries if "subresource" in entry] == [owner]


async def test_the_error_for_a_large_spec_names_the_changed_fields(objects):
    await objects.create("Pod", spec=pod_spec({"args": ["a"] * 2000}))
    response = await objects.patch("Pod", spec={"hostname": "b"})
    assert response.message.endswith('\n- hostname: null\n+ hostname: "b"\n')


async def test_an_empty_overhead_needs_a_runtime_class(objects):
    response = await objects.dry_run("Pod", spec=pod_spec(overhead={}))
    assert "Pod Overhead set without corresponding RuntimeClass" in response.message
