"""The reason that is given when no valid custom resource is found."""

import pytest

from crdkit.checkers.samples.sampler import SampleError, sample
from tests.support.checkers.crds import load_crd
from tests.support.checkers.widgets import array, integer, manifest, mapping, string, struct, version

NEVER = integer("self > 0", "self * self == 2")


def load(spec):
    return load_crd(manifest(version(root=struct({"spec": spec}, required=["spec"]))))


def union(member):
    fields = {"type": string(enum=["Image"]), "image": struct({"ref": member}, required=["ref"])}
    return struct(fields, "self.type == 'Image' ? has(self.image) : !has(self.image)", required=["type"])


@pytest.mark.parametrize(
    ("spec", "field", "reason"),
    [
        (union(NEVER), "spec.image.ref", "self * self == 2"),
        (union(string(pattern="^a$", minLength=2)), "spec.image.ref", "should match '^a$'"),
        (union(array(NEVER, minItems=1, maxItems=1)), "spec.image.ref[0]", "self * self == 2"),
        (union(mapping(NEVER, minProperties=1, maxProperties=1)), "spec.image.ref[key]", "self * self == 2"),
        (struct({"unused": NEVER}, "true", "1 > 2"), "spec", "1 > 2"),
    ],
)
def test_only_the_constraint_that_cannot_be_met_is_named(spec, field, reason):
    with pytest.raises(SampleError) as raised:
        sample(load(spec))
    message = str(raised.value)
    assert message.startswith(f"cannot generate a valid Widget in example.com/v1: {field}: ")
    assert message.endswith(reason)
    assert message.count("Invalid value") == 1


@pytest.mark.parametrize(
    "rules",
    [
        ("self.find('^[a-z0-9.]+/[a-z]+') != ''", "self.find(':.+$') != ''"),
        ("self.matches('^[a-z.]+/')", "self.matches('@sha256:[0-9a-f]{64}$')"),
        ("self.matches('^team-[0-9]+')", "self.findAll('_[A-Z]{3}$').size() == 1"),
    ],
)
def test_a_string_meets_several_rules_about_its_parts(rules):
    assert sample(load(union(string(*rules, maxLength=200))))["spec"]["image"]["ref"]
