"""CEL rules that one served version has and another lacks."""

import pytest

from crdkit.apimachinery.meta.paths import format_path
from tests.support.checkers.version_changes import changes, webhook
from tests.support.checkers.widgets import array, integer, manifest, string, struct, version

IMMUTABLE = "self == oldSelf"
MUTABLE_ZONE = struct({"zone": string()})
FIXED_ZONE = struct({"zone": string(IMMUTABLE)})


def gaps(old, new):
    return [change for change in changes(old, new) if "bypass" in change.message]


def added(build, first, second):
    """Return the gaps of a release that adds v2 with the schema ``second``."""
    return gaps(build(version(first)), build(version(first), version(second, "v2")))


@pytest.mark.parametrize("build", [manifest, webhook])
@pytest.mark.parametrize(
    ("first", "second", "lax", "strict"),
    [(FIXED_ZONE, MUTABLE_ZONE, "v2", "v1"), (MUTABLE_ZONE, FIXED_ZONE, "v1", "v2")],
)
def test_an_immutable_field_can_be_changed_through_the_other_version(build, first, second, lax, strict):
    (gap,) = added(build, first, second)
    assert (gap.label, gap.version, format_path(gap.path)) == ("review", lax, "spec.zone")
    assert gap.message == f"{lax} lacks the rule `{IMMUTABLE}` of {strict}, so a client can bypass it through {lax}"
    assert gap.proof.example["apiVersion"] == f"example.com/{lax}"
    assert gap.proof.example["spec"] != gap.proof.old_object["spec"]
    assert gap.proof.contrast == f"in {lax}, but in {strict}"


@pytest.mark.parametrize(
    ("lax", "strict"),
    [
        (struct({"a": integer("self > 0")}), struct({"a": integer("self > 5")})),
        (
            struct({"a": integer(), "b": integer()}),
            struct({"a": integer(), "b": integer()}, "has(self.a) != has(self.b)"),
        ),
        (array(integer(), maxItems=3), array(integer("self != 7"), maxItems=3)),
    ],
)
def test_any_rule_that_rejects_more_is_reported(lax, strict):
    assert [(gap.version, gap.proof.outcome[:8]) for gap in added(manifest, strict, lax)] == [("v2", "rejected")]


@pytest.mark.parametrize("before", [MUTABLE_ZONE, FIXED_ZONE])
def test_a_rule_that_is_added_to_or_removed_from_one_version_is_reported(before):
    old = manifest(version(before), version(before, "v2"))
    assert [gap.version for gap in gaps(old, manifest(version(MUTABLE_ZONE), version(FIXED_ZONE, "v2")))] == ["v1"]


@pytest.mark.parametrize("rule", [IMMUTABLE, "self in {'a': 1}"])
def test_a_gap_is_reported_only_by_the_change_that_opens_it(rule):
    def crd(lax=MUTABLE_ZONE, **settings):
        return manifest(version(struct({"zone": string(rule)})), version(lax, "v2", **settings))

    assert changes(crd(), crd()) == []
    assert gaps(crd(), crd(struct({"zone": string(maxLength=9)}))) == []
    assert gaps(crd(), crd(served=False)) == []
    assert [gap.version for gap in gaps(crd(served=False), crd())] == ["v2"]


def test_a_rule_of_several_versions_is_reported_once():
    strict = version(FIXED_ZONE), version(FIXED_ZONE, "v2")
    assert len(gaps(manifest(*strict), manifest(*strict, version(MUTABLE_ZONE, "v3")))) == 1


@pytest.mark.parametrize(
    ("build", "first", "second"),
    [
        (manifest, struct({"a": integer(minimum=1)}), struct({"a": integer("self > 0", minimum=1)})),
        (manifest, struct({"a": integer("self > 0")}), struct({"a": integer("0 < self")})),
        (manifest, struct({"a": integer()}), struct({"a": integer(), "b": integer()}, "!has(self.b) || has(self.a)")),
        (webhook, struct({"a": integer()}, "has(self.a)"), struct({"b": integer()}, "has(self.b)")),
        (webhook, FIXED_ZONE, struct({"region": string(IMMUTABLE)})),
        (webhook, MUTABLE_ZONE, struct({"zone": string(), "region": string(IMMUTABLE)})),
    ],
)
def test_a_rule_that_cannot_be_bypassed_is_not_reported(build, first, second):
    assert added(build, first, second) == []


@pytest.mark.parametrize("second", [struct({"region": string()}), struct({"zone": integer()})])
def test_an_immutable_field_that_a_webhook_converts_to_a_mutable_one_is_reported(second):
    (gap,) = added(webhook, FIXED_ZONE, second)
    assert (gap.label, gap.version, format_path(gap.path), gap.proof) == ("review", "v1", "spec.zone", None)
    assert gap.message.endswith("bypass it through v2 if the webhook converts this field to another")


def test_a_rule_without_an_example_is_undecided():
    (gap,) = added(manifest, struct({"a": integer()}), struct({"a": integer("self * 3 != 3703701")}))
    assert (gap.label, gap.proof) == ("undecided", None)
    assert "may be able to bypass" in gap.message
