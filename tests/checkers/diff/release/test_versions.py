"""The changes reported for a CRD's names, versions, conversion and subresources."""

import pytest

from tests.support.checkers.version_changes import SCALE, SELECTOR, STATUS, changes, described, webhook
from tests.support.checkers.widgets import array, integer, manifest, mapping, string, struct, version

A = {"a": integer()}
AB = {"a": integer(), "b": integer()}
V1, V2 = "spec.versions[v1]", "spec.versions[v2]"
UNSERVED = version(name="v2", served=False)


def scaled(**paths):
    return manifest(version(struct(A), subresources={"scale": SCALE | paths}))


def selectable(*names, **settings):
    return manifest(version(struct(AB), selectableFields=[{"jsonPath": f".spec.{it}"} for it in names], **settings))


@pytest.mark.parametrize(
    ("old", "new", "expected"),
    [
        (
            manifest(version(struct(A))),
            manifest(names={"kind": "Other"}),
            [
                'breaking spec.names.kind: kind changed from "Widget" to "Other"',
                'breaking spec.names.listKind: listKind changed from "WidgetList" to "OtherList"',
                'review spec.names.singular: singular changed from "widget" to "other"',
            ],
        ),
        (
            manifest(names={"shortNames": ["a"]}),
            manifest(names={"categories": ["all"]}),
            [
                'review spec.names.shortNames: shortNames ["a"] removed',
                'compatible spec.names.categories: categories ["all"] added',
            ],
        ),
        (
            manifest(names={"shortNames": ["a"], "categories": ["a", "b"]}),
            manifest(names={"shortNames": ["b", "c"], "categories": ["b", "a"]}),
            ['review spec.names.shortNames: shortNames changed from ["a"] to ["b", "c"]'],
        ),
        (manifest(), webhook(), ['review spec.conversion: strategy changed from "None" to "Webhook"']),
        (webhook(), webhook(url="https://example.org"), ["review spec.conversion: the conversion webhook changed"]),
        (webhook(), webhook(caBundle="YQ=="), []),
        (manifest(), manifest(version(), UNSERVED), [f"compatible {V2}: version added"]),
        (manifest(version(), UNSERVED), manifest(version(), UNSERVED), []),
        (manifest(version(served=False)), manifest(), [f"compatible {V1}: version is now served"]),
        (manifest(version(), version(name="v2")), manifest(), [f"breaking {V2}: served version removed"]),
        (
            manifest(version(), version(struct(A), "v2")),
            manifest(version(), UNSERVED),
            [f"breaking {V2}: version is no longer served", "breaking spec.a: field removed"],
        ),
        (
            manifest(version(struct(A))),
            manifest(version(served=False)),
            [f"breaking {V1}: version is no longer served", "breaking spec.a: field removed"],
        ),
        (
            manifest(version(), version(struct(A), "v2", served=False)),
            manifest(version(), UNSERVED),
            ["breaking spec.a: field removed"],
        ),
        (
            manifest(version(served=False), version(name="v2")),
            manifest(version(name="v2", storage=True)),
            [
                f"review {V2}.storage: the storage version changed from v1 to v2; existing objects need a migration",
                f"breaking {V1}: unserved version removed; a cluster rejects this while status.storedVersions lists it",
            ],
        ),
        (
            manifest(version(struct(A)), version(struct(A), "v2")),
            manifest(version(), version(struct(A), "v2")),
            ["breaking spec.a: field removed", "breaking spec.a: no longer kept by the storage version v1"],
        ),
        (
            webhook(version(struct(A)), version(struct(A), "v2")),
            webhook(version(), version(struct(A), "v2")),
            ["breaking spec.a: field removed"],
        ),
        (manifest(version(), version(struct(A), "v2")), manifest(version(), version(struct(A), "v2")), []),
        (
            manifest(),
            manifest(
                version(deprecated=True, additionalPrinterColumns=[{"name": "A", "type": "date", "jsonPath": ".a"}])
            ),
            [
                f"compatible {V1}.deprecated: now deprecated: clients get a warning",
                f"compatible {V1}.additionalPrinterColumns: printer columns changed",
            ],
        ),
        (manifest(version(deprecated=True)), manifest(), [f"compatible {V1}.deprecated: no longer deprecated"]),
        (
            selectable("a", "b"),
            selectable("b"),
            [f"breaking {V1}.selectableFields: field selectors can no longer use .spec.a"],
        ),
        (
            selectable("b"),
            selectable("a", "b"),
            [f"compatible {V1}.selectableFields: field selectors can now use .spec.a"],
        ),
        (
            selectable("a", served=False),
            selectable("b", served=False),
            [
                f"review {V1}.selectableFields: field selectors can no longer use .spec.a",
                f"compatible {V1}.selectableFields: field selectors can now use .spec.b",
            ],
        ),
        (manifest(version(subresources=STATUS)), manifest(version(subresources=STATUS)), []),
        (
            manifest(version(subresources=STATUS)),
            manifest(),
            [f"breaking {V1}.subresources.status: the status subresource was removed"],
        ),
        (
            manifest(version(integer()), version(integer(), "v2")),
            manifest(version(integer(maximum=1)), version(integer(maximum=2), "v2")),
            ["breaking spec: maximum 1 added", "breaking spec: maximum 2 added"],
        ),
        (scaled(), scaled(), []),
        (
            scaled(),
            manifest(version(struct(A))),
            [f"breaking {V1}.subresources.scale: the scale subresource was removed"],
        ),
        (
            manifest(version(struct(A))),
            scaled(),
            [
                f"compatible {V1}.subresources.scale: the scale subresource was added",
                "breaking spec.a: the scale subresource requires a non-negative int32",
            ],
        ),
        (
            scaled(),
            scaled(**SELECTOR),
            [f"compatible {V1}.subresources.scale: the paths of the scale subresource changed"],
        ),
        (scaled(**SELECTOR), scaled(), [f"review {V1}.subresources.scale: the paths of the scale subresource changed"]),
    ],
)
def test_changes(old, new, expected):
    assert described(old, new) == expected


@pytest.mark.parametrize(
    ("stored", "checks_objects", "verdict", "mentions"),
    [
        ([], True, "review", ["storedVersions", "managedFields"]),
        (["v1"], False, "review", ["managedFields"]),
        (["v1"], True, "compatible", []),
        (["v1", "v2"], True, "breaking", ["storedVersions"]),
    ],
)
def test_removing_an_unserved_version(stored, checks_objects, verdict, mentions):
    (change,) = changes(
        manifest(version(), UNSERVED), manifest(), stored_versions=stored, checks_objects=checks_objects
    )
    assert (change.verdict, [it for it in ("storedVersions", "managedFields") if it in change.message]) == (
        verdict,
        mentions,
    )


@pytest.mark.parametrize(
    ("fields", "expected"),
    [
        ({"a": integer(minimum=0, format="int32"), "b": string()}, []),
        ({"a": integer(minimum=0, maximum=2**31 - 1)}, []),
        ({"a": integer(minimum=0, maximum=2**31)}, ["a non-negative int32"]),
        ({"a": integer(minimum=0)}, ["a non-negative int32"]),
        ({"a": integer(minimum=-1, maximum=9)}, ["a non-negative int32"]),
        ({"a": integer(maximum=9)}, ["a non-negative int32"]),
        ({"a": {"type": "number", "minimum": 0, "maximum": 9}}, ["a non-negative int32"]),
        ({"b": integer(minimum=0, maximum=9)}, ["a string"]),
        ({"b": string(nullable=True)}, ["a string"]),
    ],
    ids=str,
)
def test_new_scale_subresource_restricts_its_fields(fields, expected):
    new = manifest(version(struct(fields), subresources={"scale": SCALE | SELECTOR}))
    _, *found = changes(manifest(version(struct(fields))), new)
    assert [it.message.removeprefix("the scale subresource requires ") for it in found] == expected
    assert all(it.verdict != "compatible" for it in found)


@pytest.mark.parametrize(
    "parent",
    [
        lambda item: array(item, "self.all(x, !has(x.a))", maxItems=2),
        lambda item: mapping(item, "self.all(k, !has(self[k].a))", maxProperties=2),
    ],
)
def test_default_that_violates_the_rule_of_a_collection_is_breaking(parent):
    old, new = (manifest(version(parent(struct({"a": it})))) for it in (integer(), integer(default=1)))
    assert [it.verdict for it in changes(old, new)] == ["breaking"]


def test_status_is_proven_through_its_subresource():
    old, new = (
        manifest(version(root=struct({"status": it}), subresources=STATUS)) for it in (integer(), integer(maximum=5))
    )
    (change,) = changes(old, new)
    proof = change.proof
    assert (proof.subresource, proof.example["status"], "status" in proof.old_object) == ("status", 6, False)
    assert proof.outcome.startswith("rejected: status: Invalid value: 6: ")


@pytest.mark.parametrize(
    ("old", "new", "outcomes"),
    [
        (struct({"a": integer(nullable=True)}), struct(A), ["pruned: the null in spec.a"]),
        (
            struct({"a": integer(nullable=True)}),
            struct({"a": integer(default=1)}),
            ["pruned: the null in spec.a", None],
        ),
        (struct(A), struct(A, "self == oldSelf"), ["rejected: spec"]),
        (array(struct(A), maxItems=2), array(struct(A), "self == oldSelf", maxItems=2), ["rejected: spec"]),
        (
            struct(AB, required=["a", "b"]),
            struct(dict.fromkeys(AB, integer(minimum=5)), required=["a", "b"]),
            ["rejected: spec.a", "rejected: spec.b"],
        ),
        (string(enum=["a"], nullable=True), string(enum=["a"]), [None]),
        (array(integer(nullable=True)), array(integer()), ["rejected: spec[0]"]),
        (integer(), integer("self % 1009 != 500 + 77", multipleOf=1, maximum=5), ["rejected: spec", None, None]),
        (integer("self != 0"), string(), ["rejected: spec"]),
        (integer("self > 5"), {"type": "number"}, [None, None]),
        (struct(A, "!has(self.a)"), struct({"a": integer(maximum=5)}), [None, None]),
        (integer("self == oldSelf"), integer("self >= oldSelf"), [None]),
    ],
    ids=str,
)
def test_proof_shows_the_effect_of_its_own_change(old, new, outcomes):
    found = changes(manifest(version(old)), manifest(version(new)))
    assert [it.proof and ": ".join(it.proof.outcome.split(": ")[:2]) for it in found] == outcomes
