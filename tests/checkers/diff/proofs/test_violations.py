"""Changes to CEL rules that are decided only by following the rules' conditions."""

import pytest

from tests.support.checkers.schema_changes import STATUS, schema_verdict, verdict
from tests.support.checkers.version_changes import changes
from tests.support.checkers.widgets import array, boolean, integer, manifest, mapping, string, struct, version

KINDS = ["a", "b", "c", "d", "e", "f"]
FILTER = struct(
    {"type": string(enum=KINDS), **dict.fromkeys(KINDS, struct({"n": integer()}))},
    *(f"has(self.{kind}) == (self.type == '{kind}')" for kind in KINDS),
    required=["type"],
)
LIMITS = [f"self.filter(x, x.type == '{kind}').size() <= 1" for kind in KINDS]
ADDRESS = struct({"type": string(default="IP", maxLength=9), "value": string(maxLength=9)})
FLAVOR = {"topology": string(), "labels": mapping(string(), maxProperties=4), "taints": array(string(), maxItems=4)}
CONDITIONS = array(
    struct(dict.fromkeys(("type", "status"), string(maxLength=9)), required=["type", "status"]), maxItems=4
)


def test_limit_on_the_items_of_one_type_is_breaking():
    old, new = (manifest(version(array(FILTER, *rules, maxItems=8))) for rules in (LIMITS[:-1], LIMITS))
    (change,) = changes(old, new)
    assert change.proof.example["spec"] == [{"type": "f", "f": {}}] * 2


def test_rule_that_needs_many_fields_at_once_is_breaking():
    flags = {name: boolean() for name in "abcdefghij"}
    rule = " || ".join(f"!has(self.{name}) || !self.{name}" for name in flags)
    assert schema_verdict(struct(flags), struct(flags, rule)) == "breaking"


def test_transition_rule_that_depends_on_the_status_is_breaking():
    ready = "has({0}.status) && has({0}.status.c) && {0}.status.c.exists(x, x.type == 'Ready' && x.status == 'True')"
    rule = f"{ready.format('self')} && {ready.format('oldSelf')} ? has(self.queue) == has(oldSelf.queue) : true"
    fields = {"queue": string(), "status": struct({"c": CONDITIONS})}
    old, new = (manifest(version(root=struct(fields, *rules), subresources=STATUS)) for rules in ([], [rule]))
    assert verdict(old, new) == "breaking"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("old", "new"),
    [
        (
            array(ADDRESS, "self.all(x, x.type == 'IP' ? self.exists_one(y, y.value == x.value) : true)", maxItems=4),
            array(
                ADDRESS,
                "self.all(x, x.type == 'IP' && has(x.value) ? self.exists_one(y, has(y.value) && y.value == x.value)"
                " : true)",
                maxItems=4,
            ),
        ),
        (
            struct(FLAVOR, "!has(oldSelf.topology) || self == oldSelf"),
            struct(
                FLAVOR,
                *(
                    f"!has(oldSelf.topology) || has(self.{name}) == has(oldSelf.{name})"
                    f" && (!has(self.{name}) || self.{name} == oldSelf.{name})"
                    for name in FLAVOR
                ),
            ),
        ),
    ],
    ids=["loosened", "split in three"],
)
def test_replaced_rule_is_one_compatible_change(old, new):
    (change,) = changes(manifest(version(old)), manifest(version(new)))
    assert (change.label, change.message.startswith("rule changed from ")) == ("compatible", True)
