"""Creating custom resources."""

import pytest

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import V1_36, V1_37
from crdkit.apiserver.registry.encoding.patch_types import APPLY_PATCH
from tests.support.apiserver.registry import CRDS, GROUP, Api, kiln, kiln_crd


async def test_sets_system_fields(api: Api) -> None:
    await api.create_crd()
    response = await api.request(
        "create", body=kiln(metadata={"uid": "mine", "generation": 7}, spec={"heat": 900}, status={"phase": "Done"})
    )
    metadata = response.body.pop("metadata")
    assert response.code == 201
    assert response.body == {"apiVersion": f"{GROUP}/v1", "kind": "Kiln", "spec": {"heat": 900}}
    assert metadata.pop("uid") != "mine"
    assert metadata.keys() == {
        "name",
        "namespace",
        "creationTimestamp",
        "generation",
        "resourceVersion",
        "managedFields",
    }
    assert metadata["generation"] == 1


async def test_prunes_and_warns_about_unknown_fields(api: Api) -> None:
    await api.create_crd()
    response = await api.request("create", body=kiln(spec={"heat": 1, "odd": 2}, junk=1))
    assert response.warnings == ['unknown field "junk"', 'unknown field "spec.odd"']
    assert response.body["spec"] == {"heat": 1}


async def test_strict_rejects_unknown_and_duplicate_fields(api: Api) -> None:
    await api.create_crd()
    body = f'{{"apiVersion":"{GROUP}/v1","kind":"Kiln","metadata":{{"name":"a"}},"spec":{{"heat":1,"heat":2,"odd":3}}}}'.encode()
    response = await api.request("create", body=body, query="fieldValidation=Strict")
    assert response.code == 400
    assert response.message == (
        'Kiln in version "v1" cannot be handled as a Kiln: strict decoding error: duplicate field "spec.heat", unknown field "spec.odd"'
    )


async def test_missing_namespace_precedes_validation(api: Api) -> None:
    await api.create_crd()
    response = await api.request("create", body=kiln(spec={"heat": 9000}), namespace="nowhere")
    assert (response.code, response.message) == (404, 'namespaces "nowhere" not found')


async def test_validation_precedes_already_exists(api: Api) -> None:
    await api.create_crd()
    await api.request("create", body=kiln())
    response = await api.request("create", body=kiln(spec={"heat": 9000}))
    assert response.code == 422
    assert response.causes == ["spec.heat: Invalid value: 9000: spec.heat in body should be less than or equal to 2000"]
    assert (await api.request("create", body=kiln())).message == 'kilns.example.com "a" already exists'


async def test_generates_a_name(api: Api) -> None:
    await api.create_crd()
    response = await api.request(
        "create", body={"apiVersion": f"{GROUP}/v1", "kind": "Kiln", "metadata": {"generateName": "k-"}}
    )
    name = response.body["metadata"]["name"]
    assert name.startswith("k-")
    assert len(name) == len("k-") + 5


@pytest.mark.parametrize(
    ("of", "body"), [((GROUP, "v1", "kilns"), kiln()), (("", "v1", "configmaps"), {"metadata": {"name": "a"}})]
)
async def test_dry_run_echoes_resource_version(api: Api, of: tuple[str, str, str], body: JsonObject) -> None:
    await api.create_crd()
    body = {**body, "metadata": {**body["metadata"], "resourceVersion": "5"}}
    responses = [
        await api.request("create", body=body, of=of, namespace="default", query=query) for query in ("dryRun=All", "")
    ]
    assert (responses[0].code, responses[0].body["metadata"]["resourceVersion"]) == (201, "5")
    assert responses[1].message == "resourceVersion should not be set on objects to be created"


async def test_dry_run_stores_nothing(api: Api) -> None:
    await api.create_crd()
    response = await api.request("create", body=kiln(), query="dryRun=All")
    assert response.code == 201
    assert "resourceVersion" not in response.body["metadata"]
    assert (await api.request("get", "a")).code == 404


async def test_response_includes_status_defaults(api: Api) -> None:
    schema = {
        "type": "object",
        "properties": {
            "status": {"type": "object", "default": {"phase": "Cold"}, "properties": {"phase": {"type": "string"}}}
        },
    }
    await api.create_crd(schema=schema)
    response = await api.request("create", body=kiln(status={"phase": "Hot"}))
    assert response.body["status"] == {"phase": "Cold"}
    assert (await api.request("get", "a")).body["status"] == {"phase": "Cold"}


async def test_rejects_create_while_crd_is_terminating(api: Api) -> None:
    await api.create_crd()
    await api.request("create", body=kiln(metadata={"finalizers": ["example.com/hold"]}))
    await api.request("delete", f"kilns.{GROUP}", of=CRDS)
    response = await api.request("create", body=kiln("b"))
    assert response.code == 403
    assert (
        response.message
        == 'kilns.example.com "b" is forbidden: create not allowed while custom resource definition is terminating'
    )


async def test_wrong_kind_error_names_the_sent_kind(api: Api) -> None:
    await api.create_crd()
    response = await api.request("create", body={**kiln("x"), "kind": "Oven"})
    assert (response.code, response.message) == (
        422,
        'Oven.example.com "x" is invalid: kind: Invalid value: "Oven": must be Kiln',
    )


async def test_unrecognized_body_is_quoted(api: Api) -> None:
    await api.create_crd()
    response = await api.request("create", body=b'{"metadata":')
    assert response.message == (
        "the object provided is unrecognized (must be of type Kiln): "
        'couldn\'t get version/kind; json parse error: unexpected end of JSON input ({"metadata":)'
    )


async def test_rejects_invalid_crd(api: Api) -> None:
    broken = kiln_crd()
    broken["spec"]["scope"] = ""
    response = await api.request("create", body=broken, of=CRDS)
    assert (response.code, response.causes) == (422, ["spec.scope: Required value"])


@pytest.mark.parametrize("kind", [None, "application/apply-patch+yaml"])
async def test_negative_zero_is_stored_as_zero(api: Api, kind: str | None) -> None:
    await api.create_crd(
        schema={
            "type": "object",
            "properties": {"spec": {"type": "object", "properties": {"heat": {"type": "number"}}}},
        }
    )
    for name in "abcdefgh":
        body = kiln(name, spec={"heat": -0.0})
        created = await (
            api.request("patch", name, body, type=kind, query="fieldManager=ann")
            if kind
            else api.request("create", body=body)
        )
        assert created.code == 201
        entry = api.registry.cache.get(f"/registry/{GROUP}/kilns/default/{name}")
        assert entry is not None
        assert b'"heat":0' in entry.value


async def test_dry_run_table_has_no_resource_version(api: Api) -> None:
    await api.create_crd()
    table = (await api.request("create", body=kiln(), query="dryRun=All", form=("Table", "v1"))).body
    assert (table["kind"], table["metadata"]) == ("Table", {})


DELETION = {"deletionTimestamp": "2020-01-01T00:00:00Z", "deletionGracePeriodSeconds": 3}


@pytest.mark.parametrize(("kube", "expected"), [(V1_36, DELETION), (V1_37, {})])
@pytest.mark.parametrize(("verb", "options"), [("update", {}), ("patch", {"type": APPLY_PATCH})])
async def test_deletion_metadata_of_an_object_that_an_update_creates(
    api: Api, verb: str, options: JsonObject, expected: JsonObject
) -> None:
    lease = {"apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": {"name": "a", **DELETION}}
    leases = ("coordination.k8s.io", "v1", "leases")
    response = await api.request(verb, "a", lease, of=leases, namespace="default", query="fieldManager=a", **options)
    assert response.code == 201
    assert {name: value for name, value in response.body["metadata"].items() if name in DELETION} == expected
