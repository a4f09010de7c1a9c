"""The verdict for each kind of CRD change. Every example is checked against both CRDs."""

import pytest

from crdkit.apimachinery.meta.paths import format_path
from crdkit.checkers.diff.release.crds import diff_crds, diff_versions
from scripts import public_crds
from tests.support.checkers.crds import load_crd
from tests.support.checkers.schema_changes import STATUS, schema_verdict, verdict
from tests.support.checkers.widgets import (
    INT_OR_STRING,
    PRESERVE,
    SET,
    array,
    boolean,
    integer,
    keyed,
    manifest,
    mapping,
    number,
    string,
    struct,
    version,
)
from tests.support.requirements import Requirement

A = {"a": integer()}
AB = {"a": integer(), "b": integer()}
PAIR = struct(AB, required=["a", "b"])
EITHER = [{"required": ["a"]}, {"required": ["b"]}]
EMBEDDED = {"x-kubernetes-embedded-resource": True}
PAIRS = public_crds.DIRECTORY.parent / "crd-pairs"


@pytest.mark.parametrize(
    ("loose", "tight"),
    [
        (number(), integer()),
        (INT_OR_STRING, string()),
        (INT_OR_STRING, integer()),
        (PRESERVE, string()),
        (string(nullable=True), string()),
        (string(), string(minLength=1)),
        (string("isQuantity(self)", maxLength=20), string("isQuantity(self)", maxLength=8)),
        (string("isURL(self)", maxLength=200), string("isURL(self)", maxLength=100)),
        (string(pattern="^x[0-9]+y$"), string(pattern="^x[0-9]+y$", maxLength=63)),
        (string(pattern="^[a-z_]+$"), string(pattern="^[a-z]+$")),
        (string(pattern="^a|b$"), string(pattern="^(a|b)$")),
        (string(pattern="^[a-z_]+$", minLength=5), string(pattern="^[a-z]+$", minLength=5)),
        (string(minLength=1), string(pattern="^[a-z]+$", minLength=1)),
        (string(pattern="^[a-z]*$", minLength=3), string(pattern="^a[a-z]*$", minLength=3)),
        (string(), string(format="date-time")),
        (string(), string(format="hostname")),
        (string(enum=["a", "b"]), string(enum=["a"])),
        (string(pattern="^[a-z]$", maxLength=1), string(enum=["a"])),
        (boolean(), boolean(enum=[True])),
        (integer(format="int64"), integer(format="int32")),
        (integer(minimum=0), integer(minimum=0, exclusiveMinimum=True)),
        (number(maximum=1.5), number(maximum=1.25)),
        (integer(multipleOf=2), integer(multipleOf=4)),
        (array(string()), array(string(), minItems=1)),
        (array(string(), **SET), array(string(), maxItems=100, **SET)),
        (array(PAIR, **keyed("a")), array(PAIR, maxItems=64, **keyed("a"))),
        (mapping(string()), mapping(string(), maxProperties=8)),
        (mapping(string()), mapping(string(maxLength=8))),
        (mapping(integer()), struct(A)),
        (struct(AB), struct(A)),
        (struct(AB), struct(AB, maxProperties=1)),
        (struct(A), struct(A, required=["a"])),
        (struct({"a": integer(default=1)}, required=["a"]), struct(A, required=["a"])),
        (struct(A, **PRESERVE), struct(A)),
        (array(struct(A), **PRESERVE), array(struct(A))),
        (struct(AB, anyOf=EITHER), struct(AB, oneOf=EITHER)),
        (struct(AB, oneOf=EITHER), struct(A, required=["a"])),
        (struct(A), struct(A, **{"not": {"required": ["a"]}})),
        (integer(), integer(allOf=[{"minimum": 0}])),
        (string(), string("self == oldSelf")),
        (struct(A), struct(A, "self == oldSelf")),
        (struct(A), struct(A, "!has(oldSelf.a) || has(self.a)")),
        (struct(AB, "has(self.a) == has(self.b)"), struct(AB, "has(self.a) == has(self.b)", "!has(self.a)")),
        (integer("self < 20"), integer("self < 10")),
        (string("self in ['a', 'b']"), string("self == 'a'")),
        (string("self.matches('^[a-c]+$')"), string("self.matches('^[ab]+$')")),
        (string("self == '' || self.endsWith('x')"), string("self.endsWith('x')")),
        (struct(A, "!has(self.a) || self.a > 0"), struct(A, "self.a > 0")),
        (array(integer(), "self.all(x, x > 0)"), array(integer(), "self.all(y, y > 1)")),
        (mapping(string(), maxProperties=4), mapping(string(), "self.all(k, k != 'app')", maxProperties=4)),
        (array(PAIR, maxItems=8), array(PAIR, "self.all(x, self.exists_one(y, x.a == y.a))", maxItems=8)),
    ],
    ids=str,
)
def test_tightening_is_breaking_and_loosening_is_compatible(loose, tight):
    assert schema_verdict(loose, tight) == "breaking"
    assert schema_verdict(tight, loose) == "compatible"


@pytest.mark.parametrize(
    ("old", "new", "expected"),
    [
        (string(), array(string()), "breaking"),
        (struct(A), struct(AB, required=["b"]), "breaking"),
        (struct({}, **PRESERVE), struct(A, **PRESERVE), "breaking"),
        (struct({}, **PRESERVE), struct({}, **PRESERVE, **EMBEDDED), "breaking"),
        (struct(A, **EMBEDDED), struct(A), "breaking"),
        (array(string()), array(string(), **SET), "breaking"),
        (array(PAIR, **keyed("a", "b")), array(PAIR, **keyed("a")), "breaking"),
        (string(enum=["a"]), string(enum=["a"], nullable=True), "breaking"),
        (integer(format="int32", maximum=5), integer(format="int32", maximum=2**32), "breaking"),
        (struct({"a": integer(default=1)}, "self.a > 0"), struct(A, "self.a > 0"), "breaking"),
        (struct(AB, oneOf=EITHER), struct({**A, "b": integer(default=1)}, oneOf=EITHER), "breaking"),
        (struct(A), struct({**A, "b": integer(default=1)}, "!has(self.b) || has(self.a)"), "breaking"),
        (integer("self > 0 && self == oldSelf"), integer("self > 0"), "breaking"),
        (integer(), integer("self % 1009 != 500 + 77"), "review"),
        (integer(default=1), integer(default=2), "review"),
        (struct(A), struct({"a": integer(default=1)}, required=["a"]), "review"),
        (array(string(), **SET), array(string()), "review"),
        (struct(A), struct(A, **{"x-kubernetes-map-type": "atomic"}), "review"),
        (array(string()), array(string(), **{"x-kubernetes-list-type": "atomic"}), "compatible"),
        (string(), string(description="A name.", minLength=0, format="unrecognized"), "compatible"),
        (string(pattern="^[a-z]{2,8}$"), string(minLength=2, maxLength=8), "compatible"),
        (string(pattern="^a*$", minLength=1), string(pattern="^a+$"), "compatible"),
        (integer(minimum=0, exclusiveMinimum=True), integer(minimum=1), "compatible"),
        (INT_OR_STRING, {**INT_OR_STRING, "anyOf": [integer(), string()]}, "compatible"),
        (struct(A, required=["a"]), struct(AB, "[has(self.a), has(self.b)].exists_one(x, x)"), "compatible"),
        (
            struct({"list": array(struct(A), maxItems=4)}),
            struct(
                {"list": array(struct(AB), maxItems=4)}, "!has(self.list) || self.list.filter(x, has(x.b)).size() <= 1"
            ),
            "compatible",
        ),
    ],
    ids=str,
)
def test_schema_changes(old, new, expected):
    assert schema_verdict(old, new) == expected


WITH_STATUS = struct({"spec": struct(A), "status": struct(A)})
SCALE = {"scale": {"specReplicasPath": ".spec.a", "statusReplicasPath": ".status.a"}}
WEBHOOK = {
    "strategy": "Webhook",
    "webhook": {"conversionReviewVersions": ["v1"], "clientConfig": {"url": "https://example.com"}},
}
TWO_VERSIONS = (version(struct(A)), version(struct(AB), "v2"))


@pytest.mark.parametrize(
    ("first", "second", "forward", "backward"),
    [
        (manifest(), manifest(scope="Cluster"), "breaking", "breaking"),
        (manifest(), manifest(names={"kind": "Other"}), "breaking", "breaking"),
        (manifest(), manifest(names={"shortNames": ["w"]}), "compatible", "review"),
        (manifest(), manifest(version(deprecated=True)), "compatible", "compatible"),
        (manifest(), manifest(version(served=False)), "breaking", "compatible"),
        (manifest(), manifest(version(), version(name="v2")), "compatible", "breaking"),
        (manifest(), manifest(version(), version(name="v2", served=False)), "compatible", "review"),
        (manifest(*TWO_VERSIONS), manifest(*TWO_VERSIONS, conversion=WEBHOOK), "review", "breaking"),
        (
            manifest(*TWO_VERSIONS),
            manifest(version(struct(A), storage=False), version(struct(AB), "v2", storage=True)),
            "review",
            "breaking",
        ),
        (
            manifest(version(root=WITH_STATUS)),
            manifest(version(root=WITH_STATUS, subresources=STATUS)),
            "breaking",
            "breaking",
        ),
        (
            manifest(version(root=WITH_STATUS)),
            manifest(version(root=WITH_STATUS, subresources=SCALE)),
            "breaking",
            "breaking",
        ),
        (manifest(), manifest(version(struct(A), subresources=STATUS | SCALE)), "compatible", "breaking"),
        (
            manifest(version(struct(A))),
            manifest(version(struct(A), selectableFields=[{"jsonPath": ".spec.a"}])),
            "compatible",
            "breaking",
        ),
        (
            manifest(version(root=struct({}))),
            manifest(version(root=struct({"metadata": struct({"name": string(maxLength=63)})}))),
            "breaking",
            "compatible",
        ),
        (
            manifest(version(root=struct({}))),
            manifest(version(root=struct({"kind": string(), "metadata": {"type": "object"}}, required=["metadata"]))),
            "compatible",
            "compatible",
        ),
    ],
)
def test_crd_changes(first, second, forward, backward):
    assert (verdict(first, second), verdict(second, first)) == (forward, backward)


@pytest.mark.parametrize(("stored", "expected"), [(["v1"], "compatible"), (["v1", "v2"], "breaking")])
def test_stored_versions_decide_whether_a_version_can_be_removed(stored, expected):
    old = load_crd(manifest(version(), version(name="v2", served=False)))
    changes = diff_crds(old, load_crd(manifest()), stored_versions=stored, checks_objects=True)
    assert [change.verdict for change in changes] == [expected]


def test_a_proof_is_not_credited_to_another_change():
    new = struct({"a": integer("self % 1009 != 500 + 77"), "b": integer()}, required=["b"])
    changes = diff_crds(*(load_crd(manifest(version(spec))) for spec in (struct(AB), new)))
    assert {format_path(change.path): change.verdict for change in changes} == {
        "spec.a": "review",
        "spec.b": "breaking",
    }


def test_two_versions_of_one_crd():
    (change,) = diff_versions(load_crd(manifest(*TWO_VERSIONS)), "v2", "v1")
    assert (format_path(change.path), change.proof.outcome, change.proof.example["spec"]) == (
        "spec.b",
        "pruned: spec.b",
        {"b": 1},
    )


@pytest.mark.slow
@Requirement.SHARED_DATA.skip_unless(PAIRS.is_dir())
def test_released_crds():
    labels = dict(line.split("\t")[:2] for line in (PAIRS / "CHANGES.tsv").read_text().splitlines()[1:])
    # The labels consider each version by itself. Here, only v1 gains fields, so writing them affects field ownership.
    labels["flux-gitrepositories-v1.1.0"] = "review"
    assert {name: verdict(PAIRS / name / "old.yaml", PAIRS / name / "new.yaml") for name in labels} == labels
