"""The conversion test of a version that is no longer served, in which objects may still be stored."""

import pytest

import crdkit
from tests.support.checkers.conversions import SIZE, WEBHOOK, by_spec, first, found, move
from tests.support.checkers.widgets import integer, manifest, struct, version, widget

LENGTH = struct({"length": integer()})


def retired(spec, *others):
    """Return a CRD that stores v1, and no longer serves v2, which has the schema ``spec``."""
    return crdkit.load(manifest(version(SIZE), version(spec, "v2", served=False), *others, conversion=WEBHOOK))


def ignore_v2(obj, api_version):
    return {"metadata": {}} | obj | ({} if obj["apiVersion"].endswith("v2") else {"apiVersion": api_version})


@pytest.mark.slow
@pytest.mark.parametrize("others", [[], [version(SIZE, "v3")]])
def test_a_conversion_that_has_forgotten_the_version_fails(others):
    failure = first(crdkit.check_conversion(retired(SIZE, *others), ignore_v2), "conversion-fails")
    assert "conversion v2 -> v1 fails" in failure.message
    assert [str(step) for step in failure.steps[:2]] == [
        "serve v2, as an earlier release did",
        "create the object in v2",
    ]


def test_a_correct_conversion_exercises_the_fields_of_the_version():
    report = crdkit.check_conversion(retired(LENGTH), by_spec(move("size", "length"), move("length", "size")))
    assert (report.findings, report.exercised, report.not_exercised) == ([], ["v2 spec.length"], [])


@pytest.mark.slow
def test_only_the_values_of_the_unserved_version_must_survive():
    assert found(crdkit.check_conversion(retired(LENGTH), by_spec()), "error") >= {("value-lost", "spec.length")}
    assert found(crdkit.check_conversion(retired(struct({})), by_spec())) == set()


def test_a_sample_must_be_valid_in_the_version():
    old = widget({"length": "long"}) | {"apiVersion": "example.com/v2"}
    with pytest.raises(ValueError, match=r"not valid in v2: spec\.length"):
        crdkit.check_conversion(retired(LENGTH), by_spec(), objects=[old])
