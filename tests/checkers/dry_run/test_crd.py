"""The public API: crdkit.load and the CRD class."""

import copy
import json
from pathlib import Path

import pytest

import crdkit
from tests.support.checkers.crontabs import SPEC, crontab, make_crd, schema, version


@pytest.fixture
def crontabs() -> crdkit.CRD:
    return crdkit.load(make_crd())


def test_load_does_not_modify_its_argument() -> None:
    raw = make_crd()
    before = copy.deepcopy(raw)
    loaded = crdkit.load(raw)
    assert (loaded.name, loaded.group, loaded.kind, loaded.namespaced, loaded.versions) == (
        "crontabs.example.com",
        "example.com",
        "CronTab",
        True,
        ["v1"],
    )
    assert raw == before


def test_load_ignores_other_objects_in_the_file(tmp_path: Path) -> None:
    file = tmp_path / "all.yaml"
    file.write_text(f"kind: Namespace\napiVersion: v1\nmetadata: {{name: a}}\n---\n{json.dumps(make_crd())}\n")
    assert crdkit.load(file).kind == "CronTab"
    assert crdkit.load(str(file)).kind == "CronTab"


def test_load_requires_exactly_one_crd(tmp_path: Path) -> None:
    file = tmp_path / "none.yaml"
    file.write_text("kind: Namespace\napiVersion: v1\n")
    with pytest.raises(ValueError, match=r"none.yaml contains no CRD"):
        crdkit.load(file)
    file.write_text(f"{json.dumps(make_crd())}\n---\n{json.dumps(make_crd())}\n")
    with pytest.raises(
        ValueError, match=r"contains 2 CRDs \(crontabs.example.com, crontabs.example.com\), expected one"
    ):
        crdkit.load(file)
    file.write_text("kind: A\n---\nkind: A\n  b: c\n")
    with pytest.raises(ValueError, match=r"none.yaml:4: yaml: mapping values are not allowed in this context$"):
        crdkit.load(file)


def test_invalid_crd_raises_the_server_message() -> None:
    with pytest.raises(crdkit.InvalidCRD) as raised:
        crdkit.load(make_crd(scope="Planetary"))
    detail = 'Unsupported value: "Planetary": supported values: "Cluster", "Namespaced"'
    assert [str(error) for error in raised.value.errors] == [f"spec.scope: {detail}"]
    message = f'CustomResourceDefinition.apiextensions.k8s.io "crontabs.example.com" is invalid: spec.scope: {detail}'
    assert str(raised.value) == message


def test_rejects_a_v1beta1_crd() -> None:
    with pytest.raises(crdkit.InvalidCRD, match=r"no kind \"CustomResourceDefinition\" is registered"):
        crdkit.load({**make_crd(), "apiVersion": "apiextensions.k8s.io/v1beta1"})


def test_an_unknown_release_causes_a_warning() -> None:
    with pytest.warns(UserWarning, match=r"crdkit does not know Kubernetes 1\.30\.0, and emulates 1\.33\.\d+ instead"):
        assert str(crdkit.load(make_crd(), kube_version="1.30.0").kube_version) == "1.33"


def test_unknown_field_is_an_error(crontabs: crdkit.CRD) -> None:
    (error,) = crontabs.validate(crontab(unknown=True))
    assert 'unknown field "spec.unknown"' in error.message


def test_valid_object_has_no_errors_and_is_not_modified(crontabs: crdkit.CRD) -> None:
    obj = crontab()
    before = copy.deepcopy(obj)
    assert crontabs.validate(obj) == []
    assert obj == before


def test_errors_have_path_message_and_reason(crontabs: crdkit.CRD) -> None:
    errors = crontabs.validate(crontab(replicas="two", tags=["a", "a"]))
    assert [(error.field, error.message, error.reason) for error in errors] == [
        (
            "spec.replicas",
            'Invalid value: "string": spec.replicas in body must be of type integer: "string"',
            "FieldValueTypeInvalid",
        ),
        ("spec.tags[1]", 'Duplicate value: "a"', "FieldValueDuplicate"),
    ]


def test_validates_metadata(crontabs: crdkit.CRD) -> None:
    errors = crontabs.validate({**crontab(), "metadata": {"labels": {"a": "b c"}}})
    assert [error.field for error in errors] == ["metadata.name", "metadata.labels"]
    assert errors[0].message == "Required value: name or generateName is required"


def test_messages_follow_the_kube_version() -> None:
    long = crontab(schedule="*" * 30, tags=[{}])
    messages = {kube: crdkit.load(make_crd(), kube).validate(long)[0].message for kube in ("1.36", "1.33")}
    assert messages == dict.fromkeys(messages, "Too long: may not be more than 20 bytes")
    with_map_list = version(openapi=schema({**SPEC, "properties": {**SPEC["properties"], "tags": MAP_LIST}}))
    messages = {
        kube: crdkit.load(make_crd(with_map_list), kube).validate(crontab(tags=[{"k": "a"}, {"k": "a"}]))[0].message
        for kube in messages
    }
    assert messages == {
        "1.36": 'Duplicate value: {"k":"a"}',
        "1.33": 'Duplicate value: map[string]interface {}{"k":"a"}',
    }


MAP_LIST = {
    "type": "array",
    "items": {"type": "object", "required": ["k"], "properties": {"k": {"type": "string"}}},
    "x-kubernetes-list-type": "map",
    "x-kubernetes-list-map-keys": ["k"],
}


def test_create_returns_the_stored_object(crontabs: crdkit.CRD) -> None:
    result = crontabs.admit(crontab(unknown=True, status={"ready": 1}))
    assert result.accepted
    assert result.code == 201
    assert result.object == {
        "apiVersion": "example.com/v1",
        "kind": "CronTab",
        "metadata": {"name": "a", "namespace": "default", "generation": 1},
        "spec": {"schedule": "* *", "replicas": 1},
    }
    assert result.warnings == ['unknown field "spec.unknown"']
    assert result.unknown_fields == ["spec.unknown"]


def test_rejection_has_the_server_message(crontabs: crdkit.CRD) -> None:
    result = crontabs.admit(crontab(replicas=0))
    assert (result.accepted, result.code, result.object) == (False, 422, None)
    message = "spec.replicas: Invalid value: 0: spec.replicas in body should be greater than or equal to 1"
    assert result.message == f'CronTab.example.com "a" is invalid: {message}'
    assert [str(error) for error in result.errors] == [message]


def test_strict_validation_rejects_unknown_fields(crontabs: crdkit.CRD) -> None:
    result = crontabs.admit(crontab(unknown=1), field_validation="Strict")
    assert result.code == 400
    assert [(error.field, error.message) for error in result.errors] == [
        ("spec.unknown", 'unknown field "spec.unknown"')
    ]
    assert result.message == (
        'CronTab in version "v1" cannot be handled as a CronTab: strict decoding error: unknown field "spec.unknown"'
    )
    assert crontabs.admit(crontab(unknown=1), field_validation="Ignore").warnings == []


def test_mistyped_metadata_is_a_decode_error(crontabs: crdkit.CRD) -> None:
    result = crontabs.admit({**crontab(), "metadata": {"name": "a", "annotations": {"a": 1}}})
    message = "json: cannot unmarshal number into Go struct field ObjectMeta.annotations of type string"
    assert result.message == f'CronTab in version "v1" cannot be handled as a CronTab: {message}'
    assert [str(error) for error in result.errors] == [result.message]


def test_rejects_an_object_without_kind(crontabs: crdkit.CRD) -> None:
    obj = crontab()
    del obj["kind"]
    assert "Object 'Kind' is missing in" in crontabs.validate(obj)[0].message


def test_rejects_another_kind(crontabs: crdkit.CRD) -> None:
    assert [str(error) for error in crontabs.validate({**crontab(), "kind": "Crontab"})] == [
        'kind: Invalid value: "Crontab": must be CronTab'
    ]


def test_a_version_that_is_not_served_has_no_match(crontabs: crdkit.CRD) -> None:
    assert [str(error) for error in crontabs.validate(crontab(api="example.com/v7"))] == [
        'apiVersion: no matches for kind "CronTab" in version "example.com/v7"'
    ]


def test_request_version_can_be_specified(crontabs: crdkit.CRD) -> None:
    result = crontabs.admit(crontab(api="example.com/v7"), version="v1")
    assert (
        result.message
        == "the API version in the data (example.com/v7) does not match the expected API version (example.com/v1)"
    )


def test_a_name_may_be_generated(crontabs: crdkit.CRD) -> None:
    stored = crontabs.admit({**crontab(), "metadata": {"generateName": "job-"}}).object
    assert stored is not None
    assert stored["metadata"] == {"generateName": "job-", "namespace": "default", "generation": 1}


def test_a_deprecated_version_warns() -> None:
    old = version("v1", deprecated=True, storage=False)
    loaded = crdkit.load(make_crd(old, version("v2")))
    assert loaded.admit(crontab()).warnings == ["example.com/v1 CronTab is deprecated; use example.com/v2 CronTab"]


def test_update_ratchets_unchanged_errors(crontabs: crdkit.CRD) -> None:
    old, new = crontab(replicas=0), crontab(replicas=0, schedule="* * *")
    assert crontabs.validate(new, old) == []
    assert [error.field for error in crontabs.validate(crontab(replicas=-1), old)] == ["spec.replicas"]


def test_update_keeps_status_and_increments_generation(crontabs: crdkit.CRD) -> None:
    old = {
        **crontab(status={"ready": 1}),
        "metadata": {"name": "a", "uid": "u", "resourceVersion": "7", "generation": 4},
    }
    result = crontabs.admit(crontab(schedule="*", status={"ready": 2}), old)
    assert result.code == 200
    assert result.object is not None
    assert result.object["status"] == {"ready": 1}
    assert result.object["metadata"] == {
        "name": "a",
        "namespace": "default",
        "uid": "u",
        "resourceVersion": "7",
        "generation": 5,
    }
    assert crontabs.admit(crontab(), crontab()).object == crontabs.admit(crontab()).object


def test_transition_rules_run_only_on_update() -> None:
    rules = [
        {"rule": "self.replicas < 9", "message": "too many"},
        {"rule": "self.replicas >= oldSelf.replicas", "message": "never fewer"},
    ]
    loaded = crdkit.load(make_crd(version(openapi=schema({**SPEC, "x-kubernetes-validations": rules}))))
    assert [str(error) for error in loaded.validate(crontab(replicas=9))] == ["spec: Invalid value: too many"]
    assert loaded.validate(crontab(replicas=2)) == []
    assert [str(error) for error in loaded.validate(crontab(replicas=2), crontab(replicas=3))] == [
        "spec: Invalid value: never fewer"
    ]


def test_rejects_a_crd_whose_rule_does_not_compile() -> None:
    with pytest.raises(crdkit.InvalidCRD, match="undefined field 'gone'"):
        crdkit.load(make_crd(version(openapi=schema({**SPEC, "x-kubernetes-validations": [{"rule": "self.gone"}]}))))


def test_a_name_cannot_be_changed(crontabs: crdkit.CRD) -> None:
    messages = {str(error) for error in crontabs.validate(crontab("b"), crontab("a"))}
    assert messages == {'metadata.name: Invalid value: "b": field is immutable'}


def test_status_subresource_writes_only_status(crontabs: crdkit.CRD) -> None:
    result = crontabs.admit(crontab(schedule="other", status={"ready": 3}), crontab(), subresource="status")
    assert result.object is not None
    assert (result.object["spec"]["schedule"], result.object["status"]) == ("* *", {"ready": 3})
    rejected = crontabs.admit(crontab(status={"ready": "x"}), crontab(), subresource="status")
    assert [error.field for error in rejected.errors] == ["status.ready"]
    with pytest.raises(ValueError, match=r"example.com/v1 CronTab has no subresource 'scale'"):
        crontabs.admit(crontab(), crontab(), subresource="scale")


def test_storage_version_prunes_fields() -> None:
    storage = version("v2", schema({"type": "object", "properties": {"schedule": {"type": "string"}}}))
    loaded = crdkit.load(make_crd(version("v1", storage=False), storage))
    stored = loaded.admit(crontab(replicas=3)).object
    assert stored is not None
    assert stored["spec"] == {"schedule": "* *"}


def test_converts_the_old_object_before_an_update() -> None:
    loaded = crdkit.load(make_crd(version("v1", storage=False), version("v2")))
    assert loaded.validate(crontab(api="example.com/v2", replicas=0), crontab(replicas=0)) == []


def test_webhook_conversion_raises_needs_webhook() -> None:
    hook = {"clientConfig": {"url": "https://localhost"}, "conversionReviewVersions": ["v1"]}
    converted = make_crd(
        version("v1", storage=False), version("v2"), conversion={"strategy": "Webhook", "webhook": hook}
    )
    loaded = crdkit.load(converted)
    with pytest.raises(crdkit.NeedsWebhook, match=r"crontabs.example.com converts v1 to v2 with a webhook"):
        loaded.validate(crontab(api="example.com/v2"), crontab())
    assert loaded.validate(crontab()) == []


def test_pruning_and_defaulting_return_copies(crontabs: crdkit.CRD) -> None:
    obj = crontab(unknown=1)
    assert crontabs.prune(obj) == crontab()
    assert crontabs.default(obj) == crontab(unknown=1, replicas=1)
    assert obj == crontab(unknown=1)
    with pytest.raises(ValueError, match=r"crontabs.example.com serves v1, not 'v9'"):
        crontabs.prune(obj, version="v9")


def test_a_cluster_scoped_object_has_no_namespace() -> None:
    loaded = crdkit.load(make_crd(scope="Cluster"))
    stored = loaded.admit({**crontab(), "metadata": {"name": "a", "namespace": "b"}}).object
    assert stored is not None
    assert stored["metadata"] == {"name": "a", "generation": 1}


def test_object_keeps_its_namespace_and_resource_version(crontabs: crdkit.CRD) -> None:
    old = crontab() | {"metadata": {"name": "a", "namespace": "other", "resourceVersion": "7"}}
    results = crontabs.admit(old), crontabs.admit(old, old)
    assert [(it.code, it.object and it.object["metadata"]) for it in results] == [
        (201, {"name": "a", "namespace": "other", "generation": 1}),
        (200, {"name": "a", "namespace": "other", "generation": 1, "resourceVersion": "7"}),
    ]


def test_duplicate_owner_references_are_removed_with_a_warning(crontabs: crdkit.CRD) -> None:
    owner = {"apiVersion": "v1", "kind": "Pod", "name": "a", "uid": "1"}
    result = crontabs.admit(crontab() | {"metadata": {"name": "a", "ownerReferences": [owner, owner]}})
    assert result.object is not None
    assert (result.object["metadata"]["ownerReferences"], len(result.warnings)) == ([owner], 1)


@pytest.mark.parametrize(("validation", "unknown"), [("Warn", ["spec.typo"]), ("Ignore", [])])
def test_unknown_field_does_not_hide_errors(crontabs: crdkit.CRD, validation: str, unknown: list[str]) -> None:
    result = crontabs.admit(crontab(typo=1, replicas=0), field_validation=validation)
    assert ([error.field for error in result.errors], result.unknown_fields) == (["spec.replicas"], unknown)


def test_only_shared_fields_get_the_defaults_of_the_storage_version() -> None:
    shared = {"schedule": {"type": "string"}, "replicas": {"type": "integer"}}
    defaulted = {name: {"type": "integer", "default": 3} for name in ("replicas", "hidden")}
    v1, v2 = (schema({"type": "object", "properties": it}) for it in (shared | defaulted, shared))
    crd = crdkit.load(make_crd(version("v1", v1), version("v2", v2, storage=False)))
    stored = crd.admit(crontab(api="example.com/v2")).object
    assert stored is not None
    assert (stored["apiVersion"], stored["spec"]) == ("example.com/v2", {"schedule": "* *", "replicas": 3})


def test_old_object_is_pruned_and_defaulted(crontabs: crdkit.CRD) -> None:
    stored = crontabs.admit(crontab(), crontab(typo=1)).object
    assert stored is not None
    assert stored["metadata"]["generation"] == 1


def test_other_group_is_not_served(crontabs: crdkit.CRD) -> None:
    other = crontab(api="example.org/v1")
    assert crontabs.admit(other).message == 'no matches for kind "CronTab" in version "example.org/v1"'
    with pytest.raises(ValueError, match="is not a version of"):
        crontabs.admit(crontab(), other)


@pytest.mark.parametrize("identity", [{"apiVersion": "example.com/v1"}, {"kind": "ConversionReview"}])
def test_crd_is_recognized_by_both_its_group_and_its_kind(tmp_path: Path, identity: dict[str, str]) -> None:
    (file := tmp_path / "a.json").write_text(json.dumps(make_crd() | identity))
    with pytest.raises(ValueError, match="contains no CRD"):
        crdkit.load(file)


def test_a_name_is_kept_beside_generate_name(crontabs: crdkit.CRD) -> None:
    result = crontabs.admit(crontab() | {"metadata": {"name": "a", "generateName": "b-"}})
    assert result.object["metadata"]["name"] == "a"


def test_a_subresource_needs_an_old_object() -> None:
    with pytest.raises(ValueError, match="the status subresource can only be updated, so pass old"):
        crdkit.load(make_crd()).admit(crontab(), subresource="status")
