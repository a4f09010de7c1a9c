"""A failure gets a cause only if an experiment has shown it."""

import pytest

from tests.support.checkers.conversions import (
    LOGIN,
    QUESTIONABLE,
    SIZE,
    ZONED,
    Case,
    by_spec,
    found,
    records,
)
from tests.support.checkers.widgets import PRESERVE, array, mapping, string, struct, widget

pytestmark = pytest.mark.slow

HOSTS = struct({"hosts": array(string())})
MODE = string(enum=["Fast", "Safe"])


def failures(schema, fails, **options):
    """Return the message for each field, for a conversion that raises whatever ``fails`` returns for a spec."""

    def up(spec):
        if error := fails(spec):
            raise ValueError(error)

    findings = Case((schema, schema), by_spec(up)).check(**options).findings
    rules = ("conversion-fails", "unparsable-value")
    return {
        (finding.field, finding.message.partition(" fails")[2].strip()) for finding in findings if finding.rule in rules
    }


@pytest.mark.parametrize(
    ("schema", "fails", "field", "cause"),
    [
        (HOSTS, lambda spec: len(spec.get("hosts", ())) > 1, "spec.hosts", "if this field has 2 items"),
        (
            struct({"tags": mapping(string())}),
            lambda spec: len(spec.get("tags", ())) > 1,
            "spec.tags",
            "if this field has 2 items",
        ),
        (HOSTS, lambda spec: spec.get("hosts") == [], "spec.hosts", "if this field is []"),
        (struct({"mode": MODE}), lambda spec: spec.get("mode") == "Safe", "spec.mode", 'if this field is "Safe"'),
        (LOGIN, lambda spec: "host" not in spec, "spec.host", "if this field is absent"),
        (LOGIN, lambda spec: "host" in spec, "spec.host", "if this field is set as in the example"),
        (LOGIN, lambda spec: spec.keys() == {"user"}, "spec.host", "for a combination of this field and others"),
        (
            struct({"host": string(default="db")}),
            lambda spec: spec.get("host", "db") not in ("db", ""),
            "spec.host",
            "if this field has a value like the example's",
        ),
    ],
)
def test_cause(schema, fails, field, cause):
    assert failures(schema, fails) == {(field, cause)}


@pytest.mark.parametrize("seed", range(3))
def test_an_error_that_lists_the_bad_items_is_not_blamed_on_their_number(seed):
    def bad_items(spec):
        return [index for index, mode in enumerate(spec.get("modes", ())) if mode == "Safe"]

    sample = widget({"modes": ["Fast", "Safe", "Safe"]})
    causes = failures(struct({"modes": array(MODE)}), bad_items, seed=seed, objects=[sample])
    assert causes == {("spec.modes[*]", 'if this field is "Safe"')}


def test_two_fields_that_fail_only_together_are_not_blamed_alone():
    causes = {cause for _, cause in failures(LOGIN, lambda spec: len(spec) == 2)}
    assert causes == {"for a combination of this field and others"}


def test_a_change_that_only_gives_another_error_is_no_cause():
    report = Case((SIZE, SIZE), lambda obj, _: obj["spec"]["missing"]).check()
    assert found(report) == {("conversion-fails", ""), ("not-tested", "")}


def test_a_crash_with_one_message_is_traced_to_the_inner_field():
    def convert(obj, api_version):
        if "size" not in obj.get("spec", {}):
            raise RuntimeError("nil pointer")
        return {"metadata": {}} | obj | {"apiVersion": api_version}

    assert found(Case((ZONED, ZONED), convert).check()) == {
        ("conversion-fails", "spec"),
        ("conversion-fails", "spec.size"),
    }


def test_a_required_opaque_field_is_not_blamed_for_another_field():
    schema = struct({"config": PRESERVE, "host": string()}, required=["config"])
    assert failures(schema, lambda spec: "host" in spec) == {("spec.host", "if this field is set as in the example")}


def test_a_required_opaque_field_is_not_blamed_for_two_other_fields():
    schema = struct({"config": PRESERVE, "host": string(), "user": string()}, required=["config"])
    causes = failures(schema, lambda spec: "host" in spec and "user" in spec)
    assert {cause for _, cause in causes} == {"for a combination of this field and others"}


def test_an_opaque_field_that_is_parsed_only_beside_another_field_is_no_error():
    schema = struct({"config": PRESERVE, "host": string()})
    assert {field for field, _ in failures(schema, lambda spec: len(spec) == 2)} == {"spec.config"}


def test_the_example_without_metadata_has_none_and_one_error():
    (finding, _) = QUESTIONABLE["passes metadata on"].check().findings
    assert "metadata" not in finding.example
    assert finding.result.startswith("conversion webhook for example.com/")


def test_a_failure_that_needs_one_value_of_a_required_enum_is_a_combination():
    schema = struct({"mode": MODE, "host": string()}, required=["mode"])
    causes = failures(schema, lambda spec: spec.get("mode") == "Fast" and "host" not in spec)
    assert causes == {("spec.host", "for a combination of this field and others")}


def test_two_crashes_in_one_field_are_two_causes():
    def convert(obj, api_version):
        count = len(obj.get("spec", {}).get("hosts", [0]))
        assert count > 0
        assert count < 2
        return obj | {"apiVersion": api_version}

    assert len({record.cause for record in records(Case((HOSTS, HOSTS), convert).check(), "error")}) == 2


def test_the_only_enum_value_that_converts_is_found():
    schema = struct({"mode": string(enum=["A", "B", "C", "D"])}, required=["mode"])
    causes = failures(schema, lambda spec: spec.get("mode", "D") != "D")
    assert causes == {("spec.mode", f'if this field is "{value}"') for value in "ABC"}


TYPED_CONFIG = struct({"mode": MODE, "host": string(), "config": PRESERVE | {"type": "object"}}, required=["config"])


@pytest.mark.parametrize("selects", [lambda spec: spec.get("mode") == "Safe", lambda spec: "host" in spec])
def test_made_up_content_that_another_field_selects_needs_a_sample(selects):
    function = by_spec(lambda spec: selects(spec) and "config" in spec and spec["config"]["kind"])
    case = Case((TYPED_CONFIG, TYPED_CONFIG), function)
    errors = case.check().errors
    assert {"spec.config is made up" in error.result for error in errors} == {True}
    assert all(error.file and error.line for error in errors)
    sample = widget({"mode": "Safe", "host": "db", "config": {"kind": "A"}})
    assert case.check(objects=[sample, sample | {"apiVersion": "example.com/v2"}]).errors == []
    assert case.check(objects=[widget({"mode": "Safe", "host": "db", "config": {"name": "a"}})]).errors != []


def test_content_that_is_always_read_does_not_excuse_a_crash():
    causes = failures(TYPED_CONFIG, lambda spec: spec["config"].keys() is not None and spec.get("mode") == "Safe")
    assert causes == {("spec.mode", 'if this field is "Safe"')}


def test_fields_that_fail_only_together_are_still_tested_alone():
    def up(spec):
        assert len(spec) < 2

    assert Case((LOGIN, LOGIN), by_spec(up)).check().not_exercised == []


@pytest.mark.parametrize("samples", [[], [widget({"mode": "Fast", "host": "db", "config": {"kind": "A"}})]])
@pytest.mark.parametrize(
    ("fails", "field"),
    [
        (lambda spec: "config" in spec and "host" not in spec, "spec.host"),
        (lambda spec: spec.get("mode") == "Safe" and f"unsupported {spec}", "spec.mode"),
    ],
)
def test_a_crash_beside_opaque_content_is_an_error(fails, field, samples):
    assert field in dict(failures(TYPED_CONFIG, fails, objects=samples))


def test_a_loss_is_found_in_the_branch_that_parses_opaque_content():
    function = by_spec(lambda spec: spec.get("mode") == "Safe" and spec["config"]["kind"] and spec.pop("host", None))
    sample = widget({"mode": "Safe", "config": {"kind": "A"}})
    assert ("value-lost", "spec.host") in found(Case((TYPED_CONFIG, TYPED_CONFIG), function).check(objects=[sample]))


def test_a_round_trip_that_always_fails_is_given_up():
    requests = []

    def convert(obj, api_version):
        requests.append(obj)
        raise ValueError(f"unknown version {api_version}")

    assert found(Case((LOGIN, LOGIN), convert).check()) == {("conversion-fails", ""), ("not-tested", "")}
    assert len(requests) < 4000


def test_a_loss_is_found_if_only_a_sparse_object_converts():
    schema = struct({"host": string(), "user": string(), "zone": string()})

    def convert(obj, api_version):
        spec = obj.get("spec", {})
        assert ("host" in spec) != ("user" in spec)
        spec.pop("zone", None)
        return obj | {"apiVersion": api_version}

    assert ("value-lost", "spec.zone") in found(Case((schema, schema), convert).check())


def test_code_that_splits_at_a_colon_is_not_advised_to_require_a_timestamp():
    def lacks_port(spec):
        return ":" not in spec.get("host", ":") and spec["host"]

    ((_, cause),) = failures(LOGIN, lacks_port)
    assert cause.endswith("a host and port converts, so if the field must be one, add a pattern")
