"""The findings with one cause are reported as one."""

from dataclasses import replace

from crdkit.checkers.versions.tester.results import one_per_cause
from tests.support.checkers.conversions import BROKEN, first


def test_another_field_is_named_with_what_differs_from_the_first():
    finding = first(BROKEN["forgets a field"].check(), "value-lost")
    others = [
        replace(finding, field="spec.a"),
        replace(finding, field="spec.b", version="v2"),
        replace(finding, field="spec.c", crd="gadgets.example.com"),
        replace(finding, field="spec.d", rule="value-changed"),
    ]
    (merged,) = one_per_cause([finding, *others])
    assert merged.also == ("gadgets.example.com spec.c", "spec.a", "v2 spec.b", "spec.d [value-changed]")
