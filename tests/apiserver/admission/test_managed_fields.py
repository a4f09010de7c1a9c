"""How mutating admission interacts with managedFields."""

from typing import Any

import pytest

from tests.support.apiserver.admission import AdmissionApi
from tests.support.apiserver.admission_doubles import add, patch
from tests.support.apiserver.registry import MERGE, ApiResponse, kiln

Json = Any
APPLY = "application/apply-patch+yaml"
SETS_GLAZE = patch(add("/spec/glaze", "blue"))


def owned(response: ApiResponse) -> dict[str, Json]:
    """Return the spec fields that each field manager owns."""
    entries = response.body["metadata"].get("managedFields", [])
    return {entry["manager"]: sorted(entry["fieldsV1"].get("f:spec", {})) for entry in entries}


async def test_fields_set_on_create_have_no_manager(api: AdmissionApi) -> None:
    await api.install_webhook(SETS_GLAZE, kind="Mutating")
    response = await api.create(spec={"heat": 1}, query="fieldManager=me")
    assert response.body["spec"] == {"heat": 1, "glaze": "blue", "lid": "on"}
    assert owned(response) == {"me": [".", "f:heat", "f:lid"]}


@pytest.mark.parametrize("type_", [MERGE, APPLY])
async def test_fields_set_on_patch_have_no_manager(api: AdmissionApi, type_: str) -> None:
    await api.create(spec={"heat": 1}, query="fieldManager=first")
    await api.install_webhook(SETS_GLAZE, kind="Mutating")
    body = kiln("a", spec={"heat": 2})
    response = await api.request(
        "patch", "a", body, type=type_, query="fieldManager=me&force=true" if type_ == APPLY else "fieldManager=me"
    )
    assert response.body["spec"] == {"heat": 2, "glaze": "blue", "lid": "on"}
    assert owned(response)["me"] == ["f:heat"]


async def test_a_field_that_a_webhook_set_may_be_applied_without_a_conflict(api: AdmissionApi) -> None:
    await api.install_webhook(SETS_GLAZE, kind="Mutating")
    await api.create(spec={"heat": 1}, query="fieldManager=first")
    response = await api.request("patch", "a", kiln("a", spec={"glaze": "red"}), type=APPLY, query="fieldManager=me")
    assert (response.code, response.body["spec"]["glaze"]) == (200, "blue")
    assert owned(response)["me"] == ["f:glaze"]


async def test_webhook_may_remove_managed_fields(api: AdmissionApi) -> None:
    await api.install_webhook(patch({"op": "remove", "path": "/metadata/managedFields"}), kind="Mutating")
    response = await api.create(spec={"heat": 1})
    assert (response.code, response.warnings, owned(response)) == (201, [], {})


async def test_valid_managed_fields_changes_are_kept(api: AdmissionApi) -> None:
    await api.install_webhook(
        patch({"op": "replace", "path": "/metadata/managedFields/0/manager", "value": "other"}), kind="Mutating"
    )
    response = await api.create(spec={"heat": 1}, query="fieldManager=me")
    assert response.warnings == []
    assert owned(response) == {"other": [".", "f:heat", "f:lid"]}


@pytest.mark.parametrize(
    ("path", "value", "expected"),
    [
        ("/metadata/managedFields/0/operation", "", "operation must be `Apply` or `Update`"),
        ("/metadata/managedFields/0/fieldsType", "FieldsV2", 'invalid fieldsType "FieldsV2" in managed fields entry 0'),
        ("/metadata/managedFields/0/fieldsV1", {"nonsense": {}}, "nonsense"),
    ],
)
async def test_invalid_managed_fields_are_restored(api: AdmissionApi, path: str, value: Json, expected: str) -> None:
    await api.install_webhook(patch({"op": "add", "path": path, "value": value}), kind="Mutating")
    response = await api.create(spec={"heat": 1}, query="fieldManager=me")
    assert response.code == 201, response.body
    assert owned(response) == {"me": [".", "f:heat", "f:lid"]}
    (warning,) = response.warnings
    assert expected in warning


async def test_manager_name_length_is_validated(api: AdmissionApi) -> None:
    await api.install_webhook(
        patch({"op": "add", "path": "/metadata/managedFields/0/manager", "value": "x" * 129}), kind="Mutating"
    )
    response = await api.create(spec={"heat": 1})
    assert response.causes == ["metadata.managedFields[0].manager: Too long: may not be more than 128 bytes"]
