"""ObjectMeta validation."""

import re
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from crdkit.apimachinery.meta.paths import ROOT
from crdkit.apimachinery.meta.validation import names, objectmeta
from crdkit.apimachinery.meta.version import V1_33, V1_36, KubeVersion

AT = ROOT / "metadata"


def created(kube: KubeVersion = V1_36, **metadata: Any) -> list[str]:
    given = {"name": "a", "namespace": "default", **metadata}
    return [
        error.text(kube)
        for error in objectmeta.check_create(given, AT, namespaced=True, name_check=names.dns1123_subdomain, kube=kube)
    ]


def updated(new: dict[str, Any], old: dict[str, Any], kube: KubeVersion = V1_36) -> list[str]:
    base = {"name": "a", "resourceVersion": "1"}
    return [error.text(kube) for error in objectmeta.check_update({**base, **new}, {**base, **old}, AT, kube=kube)]


def test_valid_metadata() -> None:
    assert (
        created(
            labels={"app": "x", "example.com/tier": ""},
            finalizers=["a.io/b"],
            annotations={"Any.Case/Key": "any value!"},
        )
        == []
    )


def test_name_is_required() -> None:
    assert created(name="") == ["metadata.name: Required value: name or generateName is required"]


@pytest.mark.parametrize(("kube", "unit"), [(V1_36, "bytes"), (V1_33, "characters")])
def test_a_label_that_is_too_long(kube: KubeVersion, unit: str) -> None:
    assert created(kube, labels={"a": "x" * 64}) == [
        f'metadata.labels: Invalid value: "{"x" * 64}": must be no more than 63 {unit}'
    ]


def test_total_annotation_size_is_limited() -> None:
    assert created(annotations={"a": "x" * objectmeta.ANNOTATIONS_LIMIT}) == [
        "metadata.annotations: Too long: may not be more than 262144 bytes"
    ]


@pytest.mark.parametrize(("kube", "detail"), [(V1_36, "must not be empty"), (V1_33, "kind must not be empty")])
def test_owner_reference_requires_a_kind(kube: KubeVersion, detail: str) -> None:
    owner = {"apiVersion": "v1", "name": "p", "uid": "u"}
    assert created(kube, ownerReferences=[owner]) == [f'metadata.ownerReferences.kind: Invalid value: "": {detail}']


def test_only_one_owner_may_be_the_controller() -> None:
    owners = [{"apiVersion": "v1", "kind": "Pod", "name": name, "uid": name, "controller": True} for name in ("p", "q")]
    formatted = ",".join(
        f'{{"apiVersion":"v1","kind":"Pod","name":"{name}","uid":"{name}","controller":true}}' for name in ("p", "q")
    )
    assert created(ownerReferences=owners) == [
        (
            f"metadata.ownerReferences: Invalid value: [{formatted}]: Only one reference can have Controller set to true. "
            'Found "true" in references for Pod/p and Pod/q'
        )
    ]


def test_mutually_exclusive_finalizers_are_rejected() -> None:
    assert created(finalizers=["orphan", "foregroundDeletion"]) == [
        'metadata.finalizers: Invalid value: ["orphan","foregroundDeletion"]: finalizer orphan and foregroundDeletion cannot be both set'
    ]


def test_finalizers_cannot_be_added_to_a_terminating_object() -> None:
    assert updated(
        {"finalizers": ["x/b", "x/a"], "deletionTimestamp": "t"}, {"finalizers": [], "deletionTimestamp": "t"}
    ) == [
        (
            "metadata.finalizers: Forbidden: no new finalizers can be added if the object is being deleted, "
            'found new finalizers []string{"x/a", "x/b"}'
        )
    ]


@pytest.mark.parametrize(("kube", "formatted"), [(V1_36, '"2026-01-01T00:00:00Z"'), (V1_33, "2026-01-01T00:00:00Z")])
def test_deletion_timestamp_is_immutable(kube: KubeVersion, formatted: str) -> None:
    assert updated({"deletionTimestamp": "2026-01-01T00:00:00Z"}, {}, kube) == [
        f"metadata.deletionTimestamp: Invalid value: {formatted}: field is immutable"
    ]


def test_new_unqualified_finalizers_cause_warnings() -> None:
    assert objectmeta.finalizer_warnings(["plain", "a.b", "orphan", "x/y", "old"], ["old"]) == [
        'metadata.finalizers: "plain": prefer a domain-qualified finalizer name to avoid accidental conflicts with other finalizer writers',
        (
            'metadata.finalizers: "a.b": prefer a domain-qualified finalizer name including a path (/) '
            "to avoid accidental conflicts with other finalizer writers"
        ),
    ]


KEYS = st.sampled_from(
    [
        "app",
        "App",
        "example.com/tier",
        "Example.com/tier",
        "/a",
        "a/",
        "a/b/c",
        "",
        "-a",
        "x" * 63,
        "x" * 64,
        "ä",
        f"{'d' * 253}/x",
    ]
)
STRING_MAPS = st.dictionaries(KEYS, st.sampled_from(["", "x", "a b", "-", "x" * 63, "x" * 64, "ä"]), max_size=3)


@pytest.mark.slow
@given(STRING_MAPS)
def test_labels_are_valid_if_all_keys_and_values_are(labels: dict[str, str]) -> None:
    keys_valid = not any(names.label_key(key, V1_36) for key in labels)
    values_valid = not any(names.label_value(value, V1_36) for value in labels.values())
    assert (created(labels=labels) == []) is (keys_valid and values_valid)


@pytest.mark.slow
@given(STRING_MAPS)
def test_annotation_keys_ignore_case(annotations: dict[str, str]) -> None:
    assert (created(annotations=annotations) == []) is (
        not any(names.label_key(key.lower(), V1_36) for key in annotations)
    )


@pytest.mark.slow
@given(st.from_regex(r"[a-z0-9.A\-]{0,6}", fullmatch=True) | st.sampled_from(["a" * 253, "a" * 254, "a\n", "ä"]))
def test_subdomains_match_the_documented_pattern(name: str) -> None:
    pattern = r"[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*"
    assert (names.dns1123_subdomain(name) == []) is (len(name) <= 253 and re.fullmatch(pattern, name) is not None)


def test_errors_that_quote_a_whole_value_are_limited_in_number() -> None:
    owners = [{"apiVersion": "v1", "kind": "Pod", "name": f"p{n}", "uid": "u", "controller": True} for n in range(500)]
    assert len(created(ownerReferences=owners)) == 7
    assert len(created(managedFields=[{"operation": "Apply", "manager": "\1" * 5000}])) == 2
