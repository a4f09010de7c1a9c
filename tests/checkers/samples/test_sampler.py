"""Generated custom resources."""

import pytest

from crdkit.apiextensions.schema.formats.strings import FORMATS
from crdkit.checkers.samples.sampler import SampleError, sample
from scripts import public_crds
from scripts.support.shared_data import GATEWAY_API
from tests.support.checkers.crds import load_crd
from tests.support.checkers.widgets import (
    INT_OR_STRING,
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
from tests.support.requirements import Requirement

AB = {"a": integer(), "b": integer()}


def load(spec):
    return load_crd(manifest(version(root=struct({"spec": spec}, required=["spec"]))))


@pytest.mark.parametrize(
    "spec",
    [
        *(string(format=name) for name in FORMATS),
        string(pattern=r"^arn:[[:alpha:]]+:\d{12}:\p{L}+\z", minLength=40),
        string(maxLength=2),
        string("self.startsWith('oci://')", "self.size() > 6"),
        string("self.matches('^v[0-9]+$')"),
        integer(minimum=10, exclusiveMinimum=True, multipleOf=7),
        number(minimum=0.1, maximum=0.2, exclusiveMinimum=True, exclusiveMaximum=True),
        INT_OR_STRING,
        PRESERVE,
        struct({}, **PRESERVE, **{"x-kubernetes-embedded-resource": True}),
        array(string(), minItems=3, **SET),
        array(struct(AB, required=["a"]), minItems=3, **keyed("a")),
        array(integer(), "self.size() == 4"),
        mapping(string(), minProperties=2),
        string("self.startsWith('a-') && self.endsWith('-z')"),
        struct(AB, enum=[{"a": 7, "b": 8}]),
        mapping(string(), "'app' in self"),
        struct(AB, "self.a < self.b"),
        struct(AB, oneOf=[{"required": ["a"]}, {"required": ["b"]}]),
        struct({"inner": struct(AB)}, "self.inner.a == 42"),
    ],
    ids=str,
)
@pytest.mark.parametrize("full", [False, True])
def test_sample_is_accepted(spec, full):
    crd = load(spec)
    assert crd.admit(sample(crd, full=full), field_validation="Strict").errors == []


def test_minimal_has_required_fields_and_full_has_all():
    crd = load(struct({**AB, "tags": array(string()), "labels": mapping(string())}, required=["a"]))
    assert sample(crd)["spec"] == {"a": 1}
    assert sample(crd, full=True)["spec"] == {"a": 1, "b": 1, "tags": ["example"], "labels": {"key": "example"}}


@pytest.mark.parametrize(
    ("spec", "expected"),
    [
        (string(default="a", example="b"), "b"),
        (string(default="a"), "a"),
        (string(default=""), "example"),
        (string(enum=["", "a"]), "a"),
        (array(integer(), enum=[[7]]), [7]),
        (struct(AB, enum=[{"b": 7}]), {"b": 7}),
        ({"type": "boolean"}, True),
    ],
    ids=str,
)
def test_documented_and_non_empty_values_are_preferred(spec, expected):
    assert sample(load_crd(manifest(version(spec))))["spec"] == expected


def test_version_must_be_served():
    crd = load_crd(manifest(version(), version(name="v2")))
    assert [sample(crd, it)["apiVersion"] for it in (None, "example.com/v1")] == ["example.com/v2", "example.com/v1"]
    with pytest.raises(SampleError, match="serves no version"):
        sample(load_crd(manifest(version(served=False))))


def test_name_follows_root_rules():
    crd = load_crd(manifest(version(root=struct({}, "self.metadata.name == 'cluster'"))))
    assert sample(crd)["metadata"] == {"name": "cluster"}


@pytest.mark.parametrize(
    "spec",
    [
        struct(AB, "self.a < self.b", "self.b < self.a"),
        string(minLength=10**12),
        array(array(array(integer(), minItems=1000), minItems=1000), minItems=1000),
    ],
)
def test_search_gives_up(spec):
    with pytest.raises(SampleError, match="cannot generate a valid Widget"):
        sample(load(spec))


@Requirement.MODULE_DATA.skip_unless(GATEWAY_API.is_dir())
@pytest.mark.parametrize("plural", ["gateways", "httproutes"])
def test_gateway_api(plural):
    crd = load_crd(GATEWAY_API / f"config/crd/standard/gateway.networking.k8s.io_{plural}.yaml")
    assert crd.admit(sample(crd, full=True), field_validation="Strict").errors == []


@Requirement.SHARED_DATA.skip_unless(public_crds.DIRECTORY.is_dir())
@pytest.mark.parametrize("project", ["karpenter-aws", "flux-source"])
def test_public_crds(project):
    for file in (public_crds.DIRECTORY / project / "crds").iterdir():
        crd = load_crd(file)
        assert crd.admit(sample(crd, full=True), field_validation="Strict").errors == []
