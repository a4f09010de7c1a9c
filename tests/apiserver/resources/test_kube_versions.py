"""Differences between Kubernetes releases, tested on both sides."""

import pytest

from crdkit.apimachinery.meta.version import V1_33, V1_35, V1_36, V1_37, V1_38, KubeVersion
from tests.support.apiserver.objects import Objects, pod_spec
from tests.support.apiserver.registry import CRDS, MERGE, Api, Json, kiln, kiln_crd
from tests.support.apiserver.resources import create_errors, decoded, resource_of

CRD_NAME = "kilns.example.com"
on_1_37 = pytest.mark.parametrize("kube", [V1_37], ids=str)


def crd_with_rule(rule: str) -> Json:
    return kiln_crd(schema={"type": "object", "x-kubernetes-validations": [{"rule": rule}]})


@pytest.mark.parametrize(("kube", "formats"), [(V1_33, []), (V1_35, ["zip"]), (V1_36, ["zip", "uint8"])])
async def test_format_warnings(api: Api, formats: list[str]) -> None:
    properties = {"a": {"type": "string", "format": "zip"}, "b": {"type": "integer", "format": "uint8"}}
    response = await api.create_crd(schema={"type": "object", "properties": properties})
    assert sorted(response.warnings) == sorted(f'unrecognized format "{name}"' for name in formats)


@pytest.mark.parametrize(("kube", "count"), [(V1_36, 0), (V1_37, 1)])
async def test_sets_of_objects_cause_one_warning(api: Api, count: int) -> None:
    items = {"type": "object", "x-kubernetes-map-type": "atomic"}
    field = {"type": "array", "x-kubernetes-list-type": "set", "items": items}
    response = await api.create_crd(schema={"type": "object", "properties": {"a": field, "b": field}})
    assert ['set for items of type "object" is not supported' in item for item in response.warnings] == [True] * count


@pytest.mark.parametrize(("kube", "code"), [(V1_36, 422), (V1_37, 201)])
async def test_cost_estimate_knows_the_maximum_name_length(api: Api, code: int) -> None:
    crd = crd_with_rule("self.metadata.name.contains(self.metadata.generateName)")
    assert (await api.request("create", body=crd, of=CRDS)).code == code


@on_1_37
async def test_new_rules_cannot_use_includes_yet(api: Api) -> None:
    response = await api.request("create", body=crd_with_rule("[1].includes(1)"), of=CRDS)
    assert "undeclared reference to 'includes'" in response.message


@pytest.mark.parametrize(("kube", "expected"), [(V1_35, None), (V1_36, 1)])
async def test_crd_observed_generation_is_gated(api: Api, expected: int | None) -> None:
    await api.create_crd()
    patch = {"status": {"observedGeneration": 1}}
    response = await api.request("patch", CRD_NAME, patch, of=CRDS, subresource="status", type=MERGE)
    assert (response.body["status"].get("observedGeneration"), response.warnings) == (expected, [])


@on_1_37
async def test_crd_table(api: Api) -> None:
    created = (await api.create_crd()).body["metadata"]["creationTimestamp"]
    table = (await api.request("list", of=CRDS, form=("Table", "v1"))).body
    narrow = [column["name"] for column in table["columnDefinitions"] if not column["priority"]]
    assert narrow == ["Name", "Scope", "Versions", "Created At"]
    assert table["rows"][0]["cells"] == [
        CRD_NAME,
        "Namespaced",
        "v1(storage)",
        created,
        "example.com",
        "Kiln",
        "",
        True,
    ]


@on_1_37
async def test_owner_reference_errors_have_an_index(api: Api) -> None:
    await api.create_crd()
    owners = [{"apiVersion": "a/b/c", "kind": "K", "name": "a", "uid": "1"}, {"kind": "K", "name": "b"}]
    response = await api.request("create", body=kiln(metadata={"ownerReferences": owners}))
    assert response.causes == [
        'metadata.ownerReferences[0].apiVersion: Invalid value: "a/b/c": must be <group>/<version> or <version>',
        "metadata.ownerReferences[1].apiVersion: Required value: must not be empty",
        "metadata.ownerReferences[1].uid: Required value: must not be empty",
    ]


@on_1_37
async def test_apply_errors_call_the_body_a_patch(api: Api) -> None:
    options = {"of": CRDS, "type": "application/apply-patch+yaml", "query": "fieldManager=test"}
    assert (await api.request("patch", CRD_NAME, b"a: [", **options)).message.startswith("error encoding patch: yaml:")
    assert (await api.request("patch", CRD_NAME, b"- a", **options)).message.startswith("error decoding patch: ")


@pytest.mark.parametrize(("kube", "code"), [(V1_36, 201), (V1_37, 422)])
async def test_reserved_admission_names(api: Api, code: int) -> None:
    resource = ("admissionregistration.k8s.io", "v1", "validatingwebhookconfigurations")
    assert (await api.request("create", body={"metadata": {"name": "a.static.k8s.io"}}, of=resource)).code == code


@on_1_37
async def test_migration_v1_is_served_without_controllers_and_validates_conditions(api: Api) -> None:
    resource = ("storagemigration.k8s.io", "v1", "storageversionmigrations")
    body = {"metadata": {"name": "m"}, "spec": {"resource": {"resource": "secrets"}}}
    assert (await api.request("create", body=body, of=resource)).code == 201
    patch = {"status": {"conditions": [{"reason": "Test", "lastTransitionTime": "2026-01-01T00:00:00Z"}]}}
    response = await api.request("patch", "m", patch, of=resource, subresource="status", type=MERGE)
    assert response.causes == [
        "status.conditions[0].type: Required value: is required",
        "status.conditions[0].status: Required value",
    ]


@pytest.mark.parametrize(("kube", "code"), [(V1_36, 404), (V1_37, 200)])
@pytest.mark.parametrize(
    "name",
    [
        "certificates.k8s.io/v1/clustertrustbundles",
        "certificates.k8s.io/v1/podcertificaterequests",
        "resource.k8s.io/v1/devicetaintrules",
    ],
)
async def test_new_resources(api: Api, name: str, code: int) -> None:
    assert (await api.request("list", of=name.split("/"))).code == code


@on_1_37
async def test_pod_template_keeps_certificate_projections_and_drops_alpha_fields(api: Api) -> None:
    bundle = {"name": "roots", "path": "ca.pem"}
    projected = {"defaultUser": 5, "sources": [{"clusterTrustBundle": bundle | {"user": 5}}]}
    spec = {"containers": [{"name": "a", "image": "a"}], "volumes": [{"name": "v", "projected": projected}]}
    body = {"metadata": {"name": "a"}, "template": {"spec": spec}}
    response = await api.request("create", body=body, of=("", "v1", "podtemplates"), namespace="default")
    (volume,) = response.body["template"]["spec"]["volumes"]
    assert volume["projected"] == {"defaultMode": 0o644, "sources": [{"clusterTrustBundle": bundle}]}


TARGET = {"apiVersion": "apps/v1", "kind": "Deployment", "name": "a"}


@pytest.mark.parametrize(
    ("kind", "obj", "path", "detail"),
    [
        (
            "Role",
            {"rules": [{"apiGroups": [""], "resources": ["pods"]}]},
            "rules[0].verbs",
            "verbs must contain at least one value",
        ),
        (
            "autoscaling/v2/HorizontalPodAutoscaler",
            {"spec": {"scaleTargetRef": TARGET}},
            "spec.maxReplicas",
            "must be set and greater than 0",
        ),
        (
            "ValidatingAdmissionPolicyBinding",
            {"spec": {"policyName": "a"}},
            "spec.validationActions",
            "at least one validation action is required",
        ),
    ],
)
def test_declarative_validation_omits_details(kind: str, obj: Json, path: str, detail: str) -> None:
    assert create_errors(kind, obj, V1_36)[0] == f"{path}: Required value: {detail}"
    assert create_errors(kind, obj, V1_37)[0] == f"{path}: Required value"


@on_1_37
async def test_observed_generation_of_an_autoscaler_condition_is_not_negative(objects: Objects) -> None:
    await objects.create("HorizontalPodAutoscaler", spec={"scaleTargetRef": TARGET, "maxReplicas": 1})
    conditions = [{"type": "AbleToScale", "status": "True", "observedGeneration": -1}]
    response = await objects.patch("HorizontalPodAutoscaler", status={"conditions": conditions})
    assert response.message == (
        'HorizontalPodAutoscaler.autoscaling "a" is invalid: status.conditions[0].observedGeneration: '
        "Invalid value: -1: must be greater than or equal to 0"
    )


@pytest.mark.parametrize(("kube", "code"), [(V1_36, 400), (V1_37, 200)])
async def test_resource_slices_can_be_selected_by_pool(objects: Objects, code: int) -> None:
    assert (await objects.request("list", "ResourceSlice", "", query="fieldSelector=spec.pool.name=a")).code == code


@pytest.mark.parametrize("kind", ["MutatingAdmissionPolicy", "MutatingAdmissionPolicyBinding"])
def test_storage_version_of_mutating_policies(kind: str) -> None:
    assert resource_of(kind, V1_36).strategy.kind.stored_as == "admissionregistration.k8s.io/v1beta1"
    assert resource_of(kind, V1_37).strategy.kind.stored_as == "admissionregistration.k8s.io/v1"


@pytest.mark.parametrize(
    ("kube", "code"), [(KubeVersion(1, 36, 2), 422), (V1_35, 200), (KubeVersion(1, 36, 3), 200), (V1_37, 200)]
)
async def test_applying_null_to_a_nullable_object(api: Api, code: int) -> None:
    lock = {"type": "object", "nullable": True, "required": ["code"], "properties": {"code": {"type": "integer"}}}
    spec = {"type": "object", "properties": {"lock": lock}}
    await api.create_crd(schema={"type": "object", "properties": {"spec": spec}})
    options = {"type": "application/apply-patch+yaml", "query": "fieldManager=ann"}
    await api.request("patch", "a", kiln("a", spec={"lock": {"code": 1}}), **options)
    response = await api.request("patch", "a", kiln("a", spec={"lock": None}), **options)
    assert response.code == code
    assert (await api.request("get", "a")).body["spec"] == {"lock": None if code == 200 else {"code": 1}}


@pytest.mark.parametrize(("kube", "code"), [(V1_36, 404), (V1_37, 400)])
async def test_malformed_patch_of_a_missing_object(api: Api, code: int) -> None:
    await api.create_crd()
    assert (await api.request("patch", "a", b"{", type=MERGE)).code == code
    assert (await api.request("patch", "a", b"{}", type=MERGE)).code == 404


@pytest.mark.parametrize(("kube", "managers"), [(V1_36, []), (V1_37, ["ann"])])
async def test_managed_fields_after_an_update_that_cannot_be_tracked(api: Api, managers: list[str]) -> None:
    await api.create_crd()
    created = await api.request("create", body=kiln("a", spec={"size": 1}), query="fieldManager=ann")
    foreign = created.body["metadata"]["managedFields"][0] | {"manager": "bob", "apiVersion": "other.example.com/v1"}
    patch = {"metadata": {"managedFields": [foreign]}, "spec": {"size": 2}}
    patched = await api.request("patch", "a", patch, type=MERGE)
    assert [entry["manager"] for entry in patched.body["metadata"].get("managedFields", ())] == managers


QUOTED_RULE = "has(self.labels.`example.com/a-b`) && self.labels.?`example.com/a-b`.orValue('') == 'yes'"


def crd_with_quoted_field_name() -> Json:
    labels = {"type": "object", "additionalProperties": {"type": "string"}}
    spec = {"type": "object", "properties": {"labels": labels}, "x-kubernetes-validations": [{"rule": QUOTED_RULE}]}
    return kiln_crd(schema={"type": "object", "properties": {"spec": spec}})


async def test_backticks_are_a_syntax_error_before_1_37(api: Api) -> None:
    response = await api.request("create", body=crd_with_quoted_field_name(), of=CRDS)
    assert "ERROR: <input>:1:17: unsupported syntax: '`'" in response.message


@on_1_37
async def test_backticks_quote_the_key_of_a_map(api: Api) -> None:
    assert (await api.request("create", body=crd_with_quoted_field_name(), of=CRDS)).code == 201
    assert (await api.request("create", body=kiln("a", spec={"labels": {"example.com/a-b": "yes"}}))).code == 201
    assert (await api.request("create", body=kiln("b", spec={"labels": {"example.com/a-b": "no"}}))).code == 422
    assert (await api.request("create", body=kiln("c", spec={"labels": {}}))).code == 422


@pytest.mark.parametrize(("kube", "expected"), [(V1_36, None), (V1_37, False)])
async def test_csi_driver_scheduling_default(objects: Objects, expected: object) -> None:
    assert (await objects.create("CSIDriver"))["spec"].get("preventPodSchedulingIfMissing") is expected


@pytest.mark.parametrize(("kube", "code"), [(V1_36, 404), (V1_37, 200)])
async def test_csi_node_status_changes_nothing_else(objects: Objects, code: int) -> None:
    await objects.create("CSINode")
    stored = await objects.get("CSINode")
    assert (await objects.patch("CSINode", metadata={"labels": {"a": "b"}}, status={})).code == code
    assert await objects.get("CSINode") == stored


@pytest.mark.parametrize(("kube", "code"), [(V1_36, 404), (V1_37, 200)])
async def test_endpoints_outlive_their_service(objects: Objects, code: int) -> None:
    await objects.create("Service", spec={"clusterIP": "None"})
    await objects.create("Endpoints")
    await objects.delete("Service")
    assert (await objects.request("get", "Endpoints", "a")).code == code


@pytest.mark.parametrize(("kube", "count"), [(V1_33, 0), (V1_35, 1)])
async def test_new_csi_token_requests_cause_a_warning(objects: Objects, count: int) -> None:
    await objects.create("CSIDriver")
    spec = {"tokenRequests": [{"audience": "a"}]}
    assert len((await objects.patch("CSIDriver", spec=spec)).warnings) == count
    assert (await objects.patch("CSIDriver", spec=spec)).warnings == []


@pytest.mark.parametrize(("kube", "has_version"), [(V1_37, False), (V1_38, True)])
async def test_resource_version_in_the_status_of_a_deletion(api: Api, has_version: bool) -> None:
    await api.create_crd()
    await api.request("create", body=kiln())
    metadata = (await api.request("delete", "a")).body["metadata"]
    latest = (await api.request("list")).body["metadata"]["resourceVersion"]
    assert metadata == ({"resourceVersion": latest} if has_version else {})


@pytest.mark.parametrize(("kube", "is_latest"), [(V1_37, False), (V1_38, True)])
async def test_resource_version_after_removing_the_last_finalizer(api: Api, is_latest: bool) -> None:
    await api.create_crd()
    await api.request("create", body=kiln() | {"metadata": {"name": "a", "finalizers": ["example.com/keep"]}})
    await api.request("delete", "a")
    response = await api.request("patch", "a", {"metadata": {"finalizers": None}}, type=MERGE)
    latest = (await api.request("list")).body["metadata"]["resourceVersion"]
    assert (response.body["metadata"]["resourceVersion"] == latest) == is_latest


@pytest.mark.parametrize(
    ("kube", "count"), [(V1_37, 1), (V1_38, 0), (V1_38._replace(flipped_gates=frozenset({"ShardedListAndWatch"})), 1)]
)
async def test_shard_selector_needs_its_gate(api: Api, count: int) -> None:
    await api.create_crd()
    await api.request("create", body=kiln())
    selector = "shardRange(object.metadata.namespace,'0x0000000000000000','0x0000000000000001')"
    assert len((await api.request("list", query=f"shardSelector={selector}")).body["items"]) == count


@pytest.mark.parametrize(("kube", "key"), [(V1_37, r'v:"a\u003cb"'), (V1_38, 'v:"a<b"')])
async def test_spelling_of_an_owned_item_does_not_affect_its_ownership(api: Api, key: str) -> None:
    tags = {"type": "array", "x-kubernetes-list-type": "set", "items": {"type": "string"}}
    await api.create_crd(schema={"type": "object", "properties": {"tags": tags}})
    options = {"type": "application/apply-patch+yaml", "query": "fieldManager=one"}
    created = await api.request("patch", "a", kiln(tags=["a<b"]), **options)
    assert created.body["metadata"]["managedFields"][0]["fieldsV1"] == {"f:tags": {key: {}}}
    assert (await api.request("patch", "a", kiln(tags=["a<b"]), **options)).body == created.body
    assert (await api.request("patch", "a", kiln(tags=["c"]), **options)).body["tags"] == ["c"]


async def test_pod_from_an_earlier_release_gets_the_protocol_of_its_probe() -> None:
    pod = {"metadata": {"name": "a"}, "spec": pod_spec({"readinessProbe": {"httpGet": {"port": 80}}})}
    stored = await resource_of("Pod", V1_37).encode(decoded("Pod", pod, V1_37))
    old = await resource_of("Pod", V1_38).decode(stored.data)
    assert old["spec"] == decoded("Pod", pod, V1_38)["spec"]
    assert old["spec"]["containers"][0]["readinessProbe"]["httpGet"]["protocol"] == "HTTP1"
