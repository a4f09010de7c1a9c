"""The findings with one cause are reported as one."""

from dataclasses import replace

import pytest

from crdkit.checkers.versions.tester.results import one_per_cause
from tests.support.checkers.conversions import BROKEN, first_record

pytestmark = pytest.mark.slow


def test_another_field_is_named_with_what_differs_from_the_first():
    record = first_record(BROKEN["forgets a field"].check(), "value-lost")

    def changed(**attributes):
        return record._replace(finding=replace(record.finding, **attributes))

    others = [
        changed(field="spec.a"),
        changed(field="spec.b", version="v2"),
        changed(field="spec.c")._replace(crd="gadgets.example.com"),
        changed(field="spec.d", rule="value-changed"),
    ]
    (merged,) = one_per_cause([record, *others])
    assert merged.also == ("gadgets.example.com spec.c", "spec.a", "v2 spec.b", "spec.d [value-changed]")
