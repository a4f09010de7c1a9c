"""The findings are grouped by object, and crashes come first."""

import pytest

from crdkit.checkers.versions.tester.results import one_per_cause
from tests.support.checkers.conversions import LOGIN, SIZE, Case, by_spec, records
from tests.support.checkers.widgets import array, integer, string, struct


def errors(old, new, function=None):
    return one_per_cause(records(Case((old, new), function).check(), "error"))


@pytest.mark.slow
def test_the_fields_that_one_object_loses_are_one_finding_that_names_them_all():
    names = [f"field{letter}" for letter in "abcdefghijkl"]
    step = struct({"size": integer(), "login": LOGIN} | dict.fromkeys(names, string()))
    (merged,) = errors(struct({"steps": array(step)}), struct({"steps": array(SIZE)}))
    assert merged.finding.message == f"lost in v1 -> v2 -> v1; affected in spec.steps[*]: {', '.join(names)}, login"
    assert len(merged.also) == len(names) + 1


def test_different_objects_of_one_type_have_a_finding_each():
    image = struct({"size": integer(), "timestamp": string()})
    findings = errors(struct({"builder": image, "output": image}), struct({"builder": SIZE, "output": SIZE}))
    assert [(merged.finding.field, merged.also) for merged in findings] == [
        ("spec.builder.timestamp", ()),
        ("spec.output.timestamp", ()),
    ]


@pytest.mark.slow
@pytest.mark.parametrize(("second", "count"), [(SIZE, 1), (struct({"size": integer(), "zone": string()}), 2)])
def test_an_object_in_two_places_has_one_finding_if_it_loses_the_same_fields(second, count):
    def in_two_places(first, second):
        return struct({"a": struct({"output": first}), "b": struct({"output": second})})

    image = struct({"size": integer(), "timestamp": string(), "zone": string()})
    assert len(errors(in_two_places(image, image), in_two_places(SIZE, second))) == count


@pytest.mark.slow
def test_a_crash_comes_before_a_rejection_and_a_loss():
    def convert(spec):
        if spec.get("size") == 0:
            raise ValueError("the size must not be 0")
        if "login" in spec:
            spec["login"]["host"].lower()

    schema = struct({"zone": string(), "size": integer(), "login": LOGIN})
    findings = errors(schema, schema, by_spec(convert, lambda spec: spec.pop("zone", 0)))
    assert [(merged.finding.field, merged.finding.message) for merged in findings] == [
        ("spec.login.host", "crash: the conversion v1 -> v2 fails if this field is absent"),
        ("spec.size", "the conversion v1 -> v2 fails if this field is 0"),
        ("spec.zone", "lost in v1 -> v2 -> v1"),
    ]
