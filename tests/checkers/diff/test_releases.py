"""The changes that concern a release as a whole: added versions, storage and server-side apply."""

from __future__ import annotations

import pytest

from tests.checkers.diff.test_versions import SCALE, SELECTOR, STATUS, changes, described, webhook
from tests.checkers.widgets import PRESERVE, SET, array, integer, keyed, manifest, string, struct, version

A = struct({"a": integer()})
AB = struct({"a": integer(), "b": integer()})
DEFAULTED = struct({"a": integer(), "b": integer(default=1)})
V2 = "spec.versions[v2]"
ADDED = f"compatible {V2}: version added"
ITEM = struct({"a": integer()}, required=["a"], **{"x-kubernetes-map-type": "atomic"})


def stored_as_v2(first, second, **settings):
    return manifest(version(first, storage=False, **settings), version(second, "v2", storage=True))


def verdicts(old, new, **options):
    return [(change.label, change.version, change.path) for change in changes(old, new, **options) if change.version]


@pytest.mark.parametrize("build", [manifest, webhook])
@pytest.mark.parametrize(
    ("settings", "fewer", "expected"),
    [
        ({"subresources": STATUS}, {}, "subresources.status: the added version lacks the status subresource"),
        ({"subresources": {"scale": SCALE}}, {}, "subresources.scale: the added version lacks the scale subresource"),
        (
            {"subresources": {"scale": SCALE | SELECTOR}},
            {"subresources": {"scale": SCALE}},
            "subresources.scale.labelSelectorPath: the added version lacks the label selector for autoscalers",
        ),
        (
            {"selectableFields": [{"jsonPath": ".spec.a"}]},
            {},
            "selectableFields: the added version lacks the selectable field .spec.a",
        ),
    ],
)
def test_added_version_lacks_a_setting(build, settings, fewer, expected):
    first = version(A, **settings)
    second = version(A | {"description": "Identical schemas need identical selectable fields."}, "v2", **fewer)
    assert described(build(first), build(first, second)) == [f"review {V2}.{expected} of v1"]
    assert described(build(first), build(first, version(A, "v2", **settings))) == [ADDED]


def test_added_version_that_lacks_a_field_deletes_its_data():
    (change,) = changes(manifest(version(AB)), manifest(version(AB), version(A, "v2")))
    assert (change.label, change.version, change.path) == ("breaking", "v2", "spec.b")
    assert change.proof.outcome == "pruned by an update through v2: spec.b"


@pytest.mark.parametrize(
    ("first", "second", "expected"),
    [
        (array(AB), array(A), "breaking spec[*].b: the added version lacks this field of v1"),
        (A | PRESERVE, A, "breaking spec: the added version lacks the arbitrary fields of v1"),
        (A, AB, "review spec.b: the storage version v1 lacks this field, so the data is never stored"),
        (A, struct({"a": string()}), "review spec.a: the type is string in the added version but integer in v1"),
        (A, struct({"a": integer(minimum=1)}), ADDED),
    ],
)
def test_fields_are_compared_only_without_a_webhook(first, second, expected):
    versions = version(first), version(second, "v2")
    (change,) = described(manifest(versions[0]), manifest(*versions))
    assert change.startswith(expected)
    assert described(webhook(versions[0]), webhook(*versions)) == [ADDED]


def test_version_is_compared_when_it_starts_to_be_served():
    unserved = manifest(version(AB), version(A, "v2", served=False))
    assert described(manifest(version(AB)), unserved) == [ADDED]
    assert verdicts(unserved, manifest(version(AB), version(A, "v2"))) == [("breaking", "v2", "spec.b")]


def test_missing_status_field_is_proven_through_the_subresource():
    first, second = (
        version(name=name, root=struct({"status": status}), subresources=STATUS)
        for name, status in (("v1", AB), ("v2", A))
    )
    (change,) = changes(manifest(first), manifest(first, second))
    assert change.proof.outcome == "pruned by a status update through v2: status.b"


@pytest.mark.parametrize(("served", "blamed"), [(True, "v1"), (False, "v2")])
def test_added_storage_version_that_lacks_a_field_is_reported_once(served, blamed):
    assert verdicts(manifest(version(AB)), stored_as_v2(AB, A, served=served)) == [("breaking", blamed, "spec.b")]


def test_field_that_only_the_added_storage_version_has_needs_review():
    (change,) = [change for change in changes(manifest(version(A)), stored_as_v2(A, AB)) if change.version]
    assert (change.label, change.path) == ("review", "spec.b")
    assert "updates through v1 delete the data, and server-side apply cannot set" in change.message


@pytest.mark.parametrize(
    "old",
    [manifest(version(A)), manifest(version(A), version(DEFAULTED, "v2")), stored_as_v2(A, AB)],
    ids=["version added", "storage moved", "default added"],
)
def test_default_in_a_field_that_another_version_lacks_breaks_apply(old):
    (proof,) = [change.proof for change in changes(old, stored_as_v2(A, DEFAULTED)) if change.label == "breaking"]
    assert proof.outcome == "rejected if it is applied again as example.com/v2: .spec.b: field not declared in schema"


def test_default_that_already_broke_apply_is_not_reported_again():
    assert verdicts(stored_as_v2(A, DEFAULTED), stored_as_v2(A, DEFAULTED, deprecated=True)) == []


@pytest.mark.parametrize(
    ("old", "is_reported"),
    [
        (manifest(version(A)), True),
        (manifest(version(A), version(A, "v2")), False),
        (manifest(version(A), version(A, "v2", served=False)), False),
    ],
)
def test_release_that_adds_its_storage_version_cannot_be_rolled_back(old, is_reported):
    found = [change for change in changes(old, stored_as_v2(A, A)) if "cannot be rolled back" in change.message]
    assert [change.label for change in found] == (["review"] if is_reported else [])


@pytest.mark.parametrize("served", [True, False])
@pytest.mark.parametrize(("stored", "label"), [([], "breaking"), (["v1", "v2"], "breaking"), (["v2"], "undecided")])
@pytest.mark.parametrize(("emptied", "path"), [(struct({}), "spec"), (struct({"spec": struct({})}), "spec.a")])
def test_emptied_version_loses_the_objects_that_are_stored_in_it(served, stored, label, emptied, path):
    old, new = stored_as_v2(A, A, served=served), stored_as_v2(None, A, served=False, root=emptied)
    assert verdicts(old, new, stored_versions=stored) == [(label, "v1", path)]


def test_unserved_version_that_preserves_all_fields_loses_nothing():
    old, new = stored_as_v2(A, A, served=False), stored_as_v2(None, A, served=False, root=struct({}, **PRESERVE))
    assert "breaking" not in [change.label for change in changes(old, new)]


@pytest.mark.parametrize(
    ("old", "item"),
    [(array(ITEM), ITEM), (array(ITEM, **keyed("a")), ITEM), (array(array(integer())), array(integer()))],
)
def test_list_that_becomes_a_set_of_objects_breaks_apply(old, item):
    (change,) = changes(manifest(version(old)), manifest(version(array(item, **SET))))
    assert change.message.endswith("to set, but server-side apply supports only sets of scalars")
    assert change.proof.outcome.startswith("rejected by server-side apply: ")


def test_field_with_an_empty_name_is_quoted():
    old, new = (manifest(version(array(A | keywords))) for keywords in ({}, {"required": [""]}))
    assert described(old, new) == ['breaking spec[*][""]: now required']
