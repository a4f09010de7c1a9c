"""The findings of `crdkit.check_conversion` for whole conversions."""

import time

import pytest

import crdkit
from tests.support.checkers.conversions import (
    BROKEN,
    CORRECT,
    LOGIN,
    QUESTIONABLE,
    SIZE,
    TIMEOUT,
    WEBHOOK,
    Case,
    by_spec,
    crd_with,
    first,
    found,
    records,
    seconds,
)
from tests.support.checkers.widgets import PRESERVE, array, integer, manifest, string, struct, version, widget

pytestmark = pytest.mark.slow


@pytest.mark.parametrize("name", BROKEN)
def test_a_broken_conversion_has_an_error(name):
    """tests/differential/test_version_conversions.py checks the same with the default seed."""
    case = BROKEN[name]
    assert (case.rule, case.field) in found(case.check(seed=1), "error")


@pytest.mark.parametrize("name", QUESTIONABLE)
def test_a_questionable_conversion_has_only_warnings(name):
    case = QUESTIONABLE[name]
    report = case.check()
    assert (case.rule, case.field) in found(report, "warning")
    assert (report.errors, report.not_exercised) == ([], [])


@pytest.mark.parametrize("name", CORRECT)
def test_a_correct_conversion_has_no_finding(name):
    report = CORRECT[name].check()
    assert report.findings == []
    assert all(field.endswith(" spec.config") for field in report.not_exercised)


def test_an_undeclared_field_that_the_other_version_prunes_is_no_error():
    report = Case((SIZE | PRESERVE, SIZE), None).check()
    assert (("unusual-value", "spec") in found(report), report.errors) == (True, [])


def test_a_section_that_the_conversion_always_adds_is_not_a_reverted_edit():
    def convert(obj, api_version):
        obj.setdefault("metadata", {}).setdefault("annotations", {})["example.com/converted"] = "yes"
        obj.setdefault("spec", {}).setdefault("limits", {}).setdefault("size", 0)
        return obj | {"apiVersion": api_version}

    limits = struct({"limits": SIZE})
    assert Case((limits, limits), convert).check().errors == []


def test_a_pattern_for_names_in_one_version_is_a_stricter_schema():
    named = struct({"metadata": struct({"name": string(pattern="^main$")})})
    crd = crdkit.load(manifest(version(name="v1", root=named), version(name="v2", root=struct({}))))
    assert found(crdkit.check_conversion(crd)) == {("stricter-schema", "metadata.name")}


def test_a_null_in_place_of_the_default_is_no_loss():
    def omit_default(spec):
        if spec.get("zone") == "west":
            del spec["zone"]

    zoned = struct({"zone": string(default="west")})
    case = Case((zoned, struct({"zone": string()})), by_spec(omit_default, lambda spec: spec.setdefault("zone", None)))
    assert ("value-lost", "v1") not in {(finding.rule, finding.version) for finding in case.check().findings}


def test_values_with_the_same_meaning_are_counted():
    equivalent = CORRECT["normalizes"].check().equivalent
    assert {"v1 spec.memory", "v1 spec.timeout", "v1 spec.started", "v1 spec.ports", "v1 spec.labels"} <= {*equivalent}


@pytest.mark.parametrize(
    ("name", "keys"),
    [("omits false", {"metrics"}), ("copies the wrong string", {"host", "user"}), ("expects a status", set())],
)
def test_the_example_has_only_what_is_needed(name, keys):
    example = first(BROKEN[name].check(), BROKEN[name].rule).example
    assert (example.pop("spec", {}).keys(), example["metadata"]) == (keys, {"name": "example"})
    assert example.keys() == {"apiVersion", "kind", "metadata"}


def test_the_example_of_a_split_item_has_one_item_with_two_ports():
    (rule,) = first(BROKEN["splits list items"].check(), "value-changed").example["spec"]["rules"]
    assert len(rule["ports"]) == 2


def test_a_finding_describes_the_path_of_a_client():
    assert str(BROKEN["omits false"].check().findings[0]).splitlines() == [
        "error: spec.metrics: the default replaces a zero or empty value in v1 -> v2 -> v1 [zero-value-lost]",
        '    example: {"apiVersion":"example.com/v1","kind":"Widget","metadata":{"name":"example"},"spec":{"metrics":false}}',
        "    steps: create the object in v1; read it in v2 and write it back; read it in v1",
        "    result: false comes back as true",
    ]


def test_the_same_seed_gives_the_same_report():
    case = BROKEN["copies the wrong string"]
    assert case.check(seed=5) == case.check(seed=5) != case.check(seed=6)


def test_a_failure_does_not_hide_other_problems():
    def convert(obj, api_version):
        spec = obj["spec"]
        seconds(spec.get("timeout", "1s"))
        spec.pop("size", None)
        return {"metadata": {}} | obj | {"apiVersion": api_version, "status": obj["status"]}

    report = Case((TIMEOUT, TIMEOUT), convert).check()
    assert found(report) == {
        ("conversion-fails", "spec"),
        ("conversion-fails", "status"),
        ("unparsable-value", "spec.timeout"),
        ("value-lost", "spec.size"),
    }
    assert report.not_exercised == []


def test_an_unparsable_value_is_one_warning_with_a_constraint():
    (finding,) = QUESTIONABLE["parses a duration"].check().findings
    advice = "a duration converts, so if the field must be one, add the rule duration(self) >= duration('0s')"
    assert finding.message.endswith(advice)


@pytest.mark.parametrize("message", ["{!r} is invalid", "invalid", "invalid in {1}"])
def test_several_required_values_cannot_be_parsed(message):
    def parse(spec):
        for name in ("interval", "timeout"):
            if not spec.get(name, "1s")[:-1].isdecimal():
                raise ValueError(message.format(spec[name], spec))

    schema = struct({"interval": string(), "timeout": string(), "name": string()}, required=["interval", "timeout"])
    report = Case((schema, schema), by_spec(parse), required=("spec",)).check()
    assert found(report) == {("unparsable-value", "spec.interval"), ("unparsable-value", "spec.timeout")}
    assert report.not_exercised == []


def test_required_values_need_different_syntaxes():
    def parse(spec):
        seconds(spec.get("timeout", "1s"))
        int(spec.get("count", "1"))

    schema = struct({"count": string(), "timeout": string()}, required=["count", "timeout"])
    report = Case((schema, schema), by_spec(parse), required=("spec",)).check()
    assert found(report) == {("unparsable-value", "spec.count"), ("unparsable-value", "spec.timeout")}


def _only_known_hosts(spec):
    if spec.get("host", "db") != "db":
        raise ValueError(f"unknown host {spec['host']}")


def test_the_test_goes_on_without_a_field_for_which_no_value_works():
    report = Case((LOGIN, LOGIN), by_spec(_only_known_hosts)).check()
    assert found(report) == {("unparsable-value", "spec.host")}
    assert report.not_exercised == ["v1 spec.host", "v2 spec.host"]


def test_an_object_of_the_user_supplies_a_value_and_does_not_replace_the_generated_ones():
    case = Case((LOGIN, LOGIN), by_spec(_only_known_hosts, lambda spec: spec.pop("user", 0)))
    report = case.check(objects=[widget({"host": "db"})])
    assert "v1 spec.host" in report.exercised
    assert found(report, "error") == {("value-lost", "spec.user")}


def test_a_value_of_the_user_opens_a_branch_of_the_conversion():
    schema = struct({"type": string(), "git": LOGIN})
    case = Case((schema, schema), by_spec(lambda spec: spec["git"] if spec.get("type") == "Code" else None))
    assert case.check().findings == []
    assert found(case.check(objects=[widget({"type": "Code", "git": {}})])) == {("conversion-fails", "spec.git")}


def test_a_failure_with_a_value_of_the_user_is_an_error():
    report = QUESTIONABLE["parses a duration"].check(objects=[widget({"timeout": "1d", "size": 1})])
    (error,) = report.errors
    assert (error.rule, error.field, error.example["spec"]) == ("conversion-fails", "spec.timeout", {"timeout": "1d"})


def test_the_loss_of_free_form_content_is_an_error_only_for_the_users_own():
    schema = struct({"config": PRESERVE | {"type": "object"}})
    case = Case((schema, schema), by_spec(lambda spec: spec.get("config", {}).clear()))
    assert found(case.check()) == {("unusual-value", "spec.config")}
    assert found(case.check(objects=[widget({"config": {"a": 1}})]), "error") == {("value-lost", "spec.config.a")}


def test_a_required_field_may_be_parsed_out_of_a_string():
    def split(spec):
        group, slash, _ = spec.get("apiVersion", "").partition("/")
        if slash:
            spec["group"] = group

    old = struct({"apiVersion": string()})
    new = struct({"apiVersion": string(), "group": string()}, required=["group"])
    findings = found(Case((old, new), by_spec(split, lambda spec: spec.pop("group", None))).check())
    assert ("stricter-schema", "spec.group") in findings
    assert ("result-rejected", "spec.group") not in findings


def test_a_conversion_that_always_fails_does_not_pass():
    report = Case((SIZE, SIZE), lambda obj, _: obj).check()
    assert found(report, "error") == {("conversion-fails", ""), ("not-tested", "")}
    assert report.exercised == []


def test_a_required_value_that_never_works_does_not_pass():
    schema = struct({"host": string()}, required=["host"])
    report = Case((schema, schema), by_spec(_only_known_hosts), required=("spec",)).check()
    assert ("not-tested", "") in found(report, "error")


def test_fields_that_no_valid_object_has_are_listed():
    schema = struct({"a": integer(), "b": integer(), "never": integer("false")}, "has(self.a) != has(self.b)")
    assert Case((schema, schema), None).check().not_exercised == ["v1 spec.never", "v2 spec.never"]


def test_one_cause_is_one_group():
    reference = struct({"name": string(), "uid": string()})
    old = struct({"owner": reference, "peers": array(reference), "tls": LOGIN, "size": integer(), "zone": string()})
    new = struct({"owner": struct({"name": string()}), "peers": array(struct({"name": string()})), "size": integer()})
    groups = {}
    for record in records(Case((old, new), None).check()):
        groups.setdefault(record.cause, set()).add(record.finding.field)
    assert sorted(map(sorted, groups.values())) == [
        ["spec.owner.uid"],
        ["spec.peers[*].uid"],
        ["spec.tls.host", "spec.tls.user", "spec.zone"],
    ]


def test_the_time_limit_keeps_what_was_found(monkeypatch):
    clock = iter(range(10**6))
    monkeypatch.setattr(time, "monotonic", lambda: next(clock))
    report = BROKEN["forgets a field"].check(time_limit=12)
    assert found(report, "error") == {("value-lost", "spec.zone"), ("time-limit", "")}


def test_a_time_limit_before_the_first_object_is_an_error():
    assert found(CORRECT["renames"].check(time_limit=0), "error") == {("not-tested", "")}


def test_an_unserved_storage_version_is_on_the_route():
    crd = crdkit.load(manifest(version(SIZE, served=False), version(LOGIN, "v2")))
    assert found(crdkit.check_conversion(crd)) == {("value-lost", f"spec.{name}") for name in ("host", "user", "size")}


def test_a_schema_without_fields_can_be_tested():
    root = PRESERVE | {"type": "object"}
    report = crdkit.check_conversion(crdkit.load(manifest(version(root=root), version(name="v2", root=root))))
    assert report.findings == []
    assert report.object_count > 0


def test_a_pruned_timestamp_in_bare_metadata_is_harmless():
    schema = struct({"metadata": {"type": "object"}})
    function = by_spec(lambda spec: spec.get("metadata", {}).update(creationTimestamp=None))
    assert Case((schema, schema), function).check().findings == []


def test_an_object_of_the_user_may_have_a_generated_name():
    obj = widget({"size": 1}, metadata={"generateName": "one-"}, status={"ready": True})
    assert CORRECT["renames"].check(objects=[obj]).findings == []


def test_bad_arguments():
    with pytest.raises(crdkit.NeedsWebhook):
        crdkit.check_conversion(crdkit.load(crd_with(SIZE, SIZE, conversion=WEBHOOK)))
    with pytest.raises(ValueError, match="has no two versions"):
        crdkit.check_conversion(crdkit.load(crd_with(SIZE)))
    with pytest.raises(ValueError, match=r"not valid in v1: spec\.size: Invalid value"):
        CORRECT["renames"].check(objects=[widget({"size": "large"})])


def test_a_finding_names_the_version_whose_schema_has_its_field():
    old = struct({"size": integer(), "zone": string()})
    report = Case((old, struct({"size": integer(maximum=100)})), None).check()
    assert {finding.rule: finding.version for finding in report.findings} == {
        "value-lost": "v1",
        "stricter-schema": "v2",
    }


def test_the_text_of_a_report_ends_with_its_coverage():
    complete = crdkit.ConversionReport([], 3, ["v1 spec.a"], [], ["v1 spec.a"])
    assert str(complete).endswith("3 objects; 1 field came back in another form with the same meaning")
    assert str(crdkit.ConversionReport([], 3, ["v1 spec.a"], ["v1 spec.b"], [])).splitlines() == [
        "1 of 2 fields exercised with 3 objects",
        "not exercised: v1 spec.b",
        "to test these fields, pass objects that set them",
    ]
