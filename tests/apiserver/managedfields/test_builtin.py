"""Field management for built-in kinds."""

from typing import Any

import pytest

from crdkit.apimachinery.meta.version import V1_36
from crdkit.apimachinery.scheme.kinds import all_kinds as builtin_kinds
from crdkit.apiserver.managedfields import kinds
from crdkit.apiserver.managedfields.manager import FieldManager
from tests.support.apiserver.field_managers import rejection, run

NOW = "2026-01-01T00:00:00Z"


def manager(kind: str, **options: Any) -> FieldManager:
    result = next(each for each in builtin_kinds(V1_36) if each.kind == kind)
    return kinds.builtin(result, V1_36, **options)


def config(**more: Any) -> Any:
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "a"}, **more}


def fields(obj: Any) -> Any:
    return [each["fieldsV1"] for each in obj["metadata"].get("managedFields") or []]


def test_config_map_keys_are_owned_separately() -> None:
    obj = config(data={"a": "1"}, immutable=True)
    manager("ConfigMap").create(obj, "upd", NOW)
    assert fields(obj) == [{"f:data": {".": {}, "f:a": {}}, "f:immutable": {}}]


def test_list_item_without_a_key_leaves_the_object_untracked() -> None:
    accounts, live = manager("ServiceAccount", empty={}), config(kind="ServiceAccount", secrets=[{"name": "a"}])
    created, updated = (config(kind="ServiceAccount", secrets=[{}]) for _ in range(2))
    accounts.create(live, "upd", NOW)
    accounts.create(created, "upd", NOW)
    run(accounts.update(live, updated, "upd", NOW))
    assert [len(fields(obj)) for obj in (live, created, updated)] == [1, 0, 0]


def test_unknown_field_is_rejected() -> None:
    work = manager("ConfigMap").apply(None, config(nope=1), "ann", force=False, now=NOW)
    assert rejection(lambda: run(work)) == (
        500,
        "failed to create typed patch object (/a; /v1, Kind=ConfigMap): .nope: field not declared in schema",
    )


def test_owner_references_are_atomic_items() -> None:
    reference = {"apiVersion": "v1", "kind": "Pod", "name": "p", "uid": "u"}
    work = manager("ConfigMap").apply(
        None, config(metadata={"name": "a", "ownerReferences": [reference]}), "ann", force=False, now=NOW
    )
    assert fields(run(work)) == [{"f:metadata": {"f:ownerReferences": {'k:{"uid":"u"}': {}}}}]


def test_zero_value_fields_are_not_owned() -> None:
    obj = {
        "apiVersion": "v1",
        "kind": "Namespace",
        "metadata": {"name": "a"},
        "spec": {"finalizers": ["kubernetes"]},
        "status": {},
    }
    manager("Namespace", empty={"spec": {}, "status": {}}).create(obj, "upd", NOW)
    assert fields(obj) == [{"f:spec": {"f:finalizers": {}}}]


@pytest.mark.parametrize(("reset", "tracked"), [(["spec"], True), (["spec", "metadata"], False)])
def test_reset_fields_are_not_owned(reset: list[str], tracked: bool) -> None:
    live: Any = {"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition", "metadata": {"name": "a"}}
    new = {**live, "metadata": {"name": "a", "labels": {"a": "b"}}, "status": {"storedVersions": ["v1"]}}
    run(manager("CustomResourceDefinition", subresource="status", reset=reset).update(live, new, "upd", NOW))
    assert ("f:metadata" in fields(new)[0]) is tracked


def test_obsolete_versions_are_dropped() -> None:
    gone = {
        "manager": "old",
        "operation": "Update",
        "apiVersion": "v0",
        "fieldsType": "FieldsV1",
        "fieldsV1": {"f:data": {"f:a": {}}},
    }
    live = config(data={"a": "1"}, metadata={"name": "a", "uid": "u", "managedFields": [gone]})
    new = config(data={"a": "2"}, metadata={"name": "a", "uid": "u"})
    run(manager("ConfigMap").update(live, new, "upd", NOW))
    assert [each["manager"] for each in new["metadata"]["managedFields"]] == ["upd"]


def test_field_is_owned_only_if_it_differs_from_the_zero_value() -> None:
    field_manager = manager("ClusterRoleBinding", empty={"roleRef": {"apiGroup": "", "kind": "", "name": ""}})
    for name in ("", "admin"):
        role = {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": name}
        obj = {
            "apiVersion": "rbac.authorization.k8s.io/v1",
            "kind": "ClusterRoleBinding",
            "metadata": {"name": "a"},
            "roleRef": role,
        }
        field_manager.create(obj, "upd", NOW)
        assert fields(obj) == [{"f:roleRef": {}}]
    field_manager = manager("Lease", empty={"spec": {"holderIdentity": ""}})
    for holder, owned in (("", {"f:leaseTransitions": {}}), ("me", {"f:holderIdentity": {}, "f:leaseTransitions": {}})):
        spec = {"holderIdentity": holder, "leaseTransitions": 1}
        obj = {"apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": {"name": "a"}, "spec": spec}
        field_manager.create(obj, "upd", NOW)
        assert fields(obj) == [{"f:spec": owned}]


def test_unchanged_list_item_without_a_key_drops_managed_fields() -> None:
    accounts, live = manager("ServiceAccount", empty={}), config(kind="ServiceAccount", secrets=[{"name": "a"}])
    accounts.create(live, "upd", NOW)
    live["secrets"].append({})  # as a mutating webhook could
    updated = config(kind="ServiceAccount", secrets=[{"name": "a"}, {}], automountServiceAccountToken=True)
    run(accounts.update(live, updated, "upd", NOW))
    assert "managedFields" not in updated["metadata"]
