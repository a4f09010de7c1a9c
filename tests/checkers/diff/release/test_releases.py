"""The changes that concern a release as a whole: added versions, storage and server-side apply."""

import pytest

from crdkit.apimachinery.meta.paths import format_path
from crdkit.checkers.diff.changes import Aspect
from crdkit.checkers.diff.report.entries import group
from tests.support.checkers.version_changes import SCALE, SELECTOR, STATUS, changes, described, webhook
from tests.support.checkers.widgets import (
    PRESERVE,
    SET,
    array,
    integer,
    keyed,
    manifest,
    mapping,
    number,
    string,
    struct,
    version,
)

A = struct({"a": integer()})
AB = struct({"a": integer(), "b": integer()})
DEFAULTED = struct({"a": integer(), "b": integer(default=1)})
V2 = "spec.versions[v2]"
ADDED = f"compatible {V2}: version added"
ITEM = struct({"a": integer()}, required=["a"], **{"x-kubernetes-map-type": "atomic"})
SET_OF_OBJECTS = array(ITEM, **SET)


def stored_as_v2(first, second, **settings):
    return manifest(version(first, storage=False, **settings), version(second, "v2", storage=True))


def two_versions(stored, other):
    return manifest(version(stored), version(other, "v2"))


def verdicts(old, new, **options):
    return [
        (change.label, change.version, format_path(change.path))
        for change in changes(old, new, **options)
        if change.version
    ]


@pytest.mark.parametrize("build", [manifest, webhook])
@pytest.mark.parametrize(
    ("settings", "fewer", "expected"),
    [
        ({"subresources": STATUS}, {}, "subresources.status: the added version lacks the status subresource"),
        ({"subresources": {"scale": SCALE}}, {}, "subresources.scale: the added version lacks the scale subresource"),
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


@pytest.mark.parametrize(
    ("build", "paths", "expected"),
    [
        (manifest, {}, "labelSelectorPath"),
        (webhook, {}, "labelSelectorPath"),
        (manifest, SELECTOR | {"specReplicasPath": ".spec.undeclared"}, "specReplicasPath"),
        (webhook, SELECTOR | {"specReplicasPath": ".spec.undeclared"}, "specReplicasPath"),
        (manifest, SELECTOR | {"specReplicasPath": ".spec.c"}, "specReplicasPath"),
        (webhook, SELECTOR | {"specReplicasPath": ".spec.c"}, None),
    ],
)
def test_added_version_has_other_scale_paths(build, paths, expected):
    spec = struct({"a": integer(), "b": string(), "c": integer()})
    first = version(spec, subresources={"scale": SCALE | SELECTOR})
    (change,) = changes(build(first), build(first, version(spec, "v2", subresources={"scale": SCALE | paths})))
    assert (change.label, format_path(change.path)) == (
        ("review", f"{V2}.subresources.scale.{expected}") if expected else ("compatible", V2)
    )


def test_added_version_that_lacks_a_field_deletes_its_data():
    (change,) = changes(manifest(version(AB)), manifest(version(AB), version(A, "v2")))
    assert (change.label, change.version, format_path(change.path)) == ("breaking", "v2", "spec.b")
    assert change.proof.outcome == "pruned by an update through v2: spec.b"


@pytest.mark.parametrize(
    ("first", "second", "expected"),
    [
        (array(AB), array(A), "breaking spec[*].b: v2 lacks this field, so updates through v2 delete the data"),
        (A | PRESERVE, A, "breaking spec: v2 lacks the arbitrary fields"),
        (A, AB, "review spec.b: the storage version v1 lacks this field, so the data is never stored"),
        (A, struct({"a": string()}), "review spec.a: v2 has the type string but the storage version v1 has the type"),
        (array(ITEM), array(ITEM, **keyed("a")), "review spec: v2 has the merge strategy map (keys a) but"),
        (struct({"a": integer(nullable=True)}), A, "review spec.a: v2 has nullable: false but"),
        (AB, DEFAULTED, "review spec.b: v2 has default: 1 but the storage version v1 has no default"),
        (AB | {"default": {"a": 1, "b": 2}}, AB | {"default": {"b": 2, "a": 1}}, ADDED),
        (A, struct({}, **PRESERVE), "review spec: the storage version v1 lacks the arbitrary fields"),
        (A, struct({"a": integer(minimum=1)}), ADDED),
    ],
)
def test_fields_are_compared_only_without_a_webhook(first, second, expected):
    versions = version(first), version(second, "v2")
    (change,) = described(manifest(versions[0]), manifest(*versions))
    assert change.startswith(expected)
    assert described(webhook(versions[0]), webhook(*versions)) == [ADDED]


def test_loss_is_proven_with_a_value_that_the_default_does_not_restore():
    found = changes(manifest(version(DEFAULTED)), manifest(version(DEFAULTED), version(A, "v2")))
    (change,) = [change for change in found if change.version == "v2"]
    assert change.proof.example["spec"]["b"] != 1


@pytest.mark.parametrize(
    ("stored", "other", "expected"),
    [
        (AB, AB, [("compatible", "v1", "spec.b"), ("compatible", "v2", "spec.b")]),
        (AB, A, [("compatible", "v1", "spec.b"), ("review", "v2", "spec.b")]),
        (struct({"a": number()}), A, [("compatible", "v1", "spec.a"), ("review", "v2", "spec.a")]),
        (A, AB, [("compatible", "v2", "spec.b"), ("review", "v2", "spec.b")]),
        (
            AB,
            struct({"a": integer(), "b": string()}),
            [("compatible", "v1", "spec.b"), ("compatible", "v2", "spec.b"), ("review", "v2", "spec.b")],
        ),
        (A, struct({"a": number()}), [("compatible", "v2", "spec.a"), ("review", "v2", "spec.a")]),
        (A, struct({}), [("breaking", "v2", "spec.a")]),
        (A, struct({"a": string()}), [("breaking", "v2", "spec.a")]),
        (A, struct({"a": integer(default=1)}), [("review", "v2", "spec.a")]),
    ],
)
def test_mismatch_is_reported_once_by_the_release_that_brings_it_about(stored, other, expected):
    new = two_versions(stored, other)
    assert verdicts(two_versions(A, A), new) == expected
    assert changes(new, new) == []


@pytest.mark.parametrize("served", [True, False])
def test_fields_that_only_the_storage_version_gains_are_one_entry_to_review(served):
    larger = struct({name: integer() for name in "abcd"})
    other = version(A, "v2", served=served)
    new = manifest(version(larger), other)
    assert changes(new, new) == []
    entries = group(changes(manifest(version(A), other), new))
    (entry,) = [entry for entry in entries if entry.first.version == "v2"]
    assert (entry.first.label, len(entry.places)) == ("review", 3)
    assert "server-side apply cannot set the data" in entry.first.message


def test_moving_the_storage_version_does_not_repeat_a_mismatch():
    schemas = array(ITEM), array(ITEM, **keyed("a"))
    assert verdicts(two_versions(*schemas), stored_as_v2(*schemas)) == []


def test_version_without_a_schema_fits_a_new_field():
    free = struct({}, **PRESERVE)
    assert verdicts(two_versions(A, free), two_versions(AB, free)) == [("compatible", "v1", "spec.b")]


def test_removing_the_webhook_brings_the_mismatches_about():
    old = webhook(version(AB), version(A, "v2"))
    assert verdicts(old, two_versions(AB, A)) == [("breaking", "v2", "spec.b")]


@pytest.mark.parametrize(("stored", "expected"), [([], [("breaking", "v1", "spec.b")]), (["v2"], [])])
def test_removing_the_webhook_loses_the_objects_that_are_stored_in_an_unserved_version(stored, expected):
    versions = version(AB, storage=False, served=False), version(A, "v2", storage=True)
    assert verdicts(webhook(*versions), manifest(*versions), stored_versions=stored) == expected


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


@pytest.mark.parametrize("served", [True, False])
def test_added_storage_version_that_lacks_a_field_is_reported_once(served):
    assert verdicts(manifest(version(AB)), stored_as_v2(AB, A, served=served)) == [("breaking", "v1", "spec.b")]


def test_field_that_only_the_added_storage_version_has_needs_review():
    (change,) = [change for change in changes(manifest(version(A)), stored_as_v2(A, AB)) if change.version]
    assert (change.label, format_path(change.path)) == ("review", "spec.b")
    assert "updates through v1 delete the data, and server-side apply cannot set" in change.message


@pytest.mark.parametrize(
    "old",
    [manifest(version(A)), manifest(version(A), version(DEFAULTED, "v2")), stored_as_v2(A, AB)],
    ids=["version added", "storage moved", "default added"],
)
def test_default_in_a_field_that_another_version_lacks_breaks_apply(old):
    (proof,) = [change.proof for change in changes(old, stored_as_v2(A, DEFAULTED)) if change.label == "breaking"]
    assert proof.outcome == "rejected if it is applied again as example.com/v2: .spec.b: field not declared in schema"


@pytest.mark.parametrize("served", [True, False])
@pytest.mark.parametrize("section", ["spec", "status"])
@pytest.mark.parametrize(
    ("before", "after", "path"),
    [
        (A, DEFAULTED, ".b"),
        (A, AB | {"default": {"b": 1}}, ".b"),
        (array(A), array(AB, default=[{}, {"b": 1}]), "[*].b"),
        (A, A | PRESERVE | {"default": {"b": 1}}, ""),
        (A, AB | {"default": {"a": 1}}, None),
    ],
)
def test_default_of_the_field_or_of_a_parent_breaks_apply(served, section, before, after, path):
    other = version(name="v2", root=struct({section: before}), subresources=STATUS, served=served)
    old = manifest(version(root=struct({section: before}), subresources=STATUS), other)
    new = manifest(version(root=struct({section: after}), subresources=STATUS), other)
    found = [
        format_path(change.path) for change in changes(old, new) if change.label == "breaking" and change.fails_apply
    ]
    assert found == ([] if path is None else [section + path])


def test_default_does_not_conflict_with_a_version_that_was_never_served():
    new = manifest(version(DEFAULTED), version(A, "v2", served=False))
    assert described(manifest(version(DEFAULTED)), new) == [ADDED]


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


@pytest.mark.parametrize(
    ("rule", "emptied", "label"),
    [
        ("self.a % 1009 == 500 + 77", struct({}), "breaking"),
        ("!has(self.a)", struct({"spec": struct({})}), "undecided"),
    ],
)
def test_emptied_version_needs_no_example_unless_the_field_may_be_forbidden(rule, emptied, label):
    old = stored_as_v2(struct({"a": integer()}, rule), A, served=False)
    found = changes(old, stored_as_v2(None, A, served=False, root=emptied))
    assert [(change.label, change.proof) for change in found if change.message == "field removed"] == [(label, None)]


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


@pytest.mark.parametrize(
    ("old", "new", "expected"),
    [
        (manifest(), manifest(version(struct({"a": SET_OF_OBJECTS}))), ["review"]),
        (manifest(), manifest(version(struct({"a": struct({"b": SET_OF_OBJECTS})}))), ["review"]),
        (manifest(), manifest(version(struct({"a": SET_OF_OBJECTS | {"default": [{"a": 1}]}}))), ["breaking"]),
        (manifest(), manifest(version(struct({"a": array(integer(), **SET)}))), []),
        (manifest(version(array(ITEM))), two_versions(array(ITEM), SET_OF_OBJECTS), ["breaking"]),
        (webhook(version(array(ITEM))), webhook(version(array(ITEM)), version(SET_OF_OBJECTS, "v2")), ["review"]),
        (manifest(version(SET_OF_OBJECTS)), manifest(version(SET_OF_OBJECTS, deprecated=True)), []),
    ],
)
def test_added_set_of_objects(old, new, expected):
    assert [change.label for change in changes(old, new) if change.aspect is Aspect.TOPOLOGY] == expected


@pytest.mark.slow
@pytest.mark.parametrize("wrap", [lambda schema: schema, lambda schema: mapping(schema, maxProperties=2)])
def test_comparison_is_not_guaranteed_once_the_order_of_a_list_matters(wrap):
    old = wrap(array(integer(), maxItems=5, **SET)) | {"x-kubernetes-validations": [{"rule": "self == oldSelf"}]}
    new = wrap(array(integer(), maxItems=5)) | {"x-kubernetes-validations": [{"rule": "oldSelf == self"}]}
    assert "compatible" not in [change.label for change in changes(manifest(version(old)), manifest(version(new)))]


def test_field_with_an_empty_name_is_quoted():
    old, new = (manifest(version(array(A | keywords))) for keywords in ({}, {"required": [""]}))
    assert described(old, new) == ['breaking spec[*][""]: now required']
