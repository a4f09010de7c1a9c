"""Generated objects keep to the unions of an API, and a bug in one of their branches is still an error."""

import pytest

from tests.support.checkers.conversions import SIZE, Case, by_spec, first, found
from tests.support.checkers.widgets import boolean, integer, string, struct, widget

pytestmark = pytest.mark.slow

MEMBERS = {"git": struct({"url": string(), "depth": integer()}, required=["url"]), "ociArtifact": SIZE}
SELECTED = {"Git": "git", "OCI": "ociArtifact"}
SAMPLES = [widget({"type": "Git", "git": {"url": "u"}}), widget({"type": "OCI", "ociArtifact": {}})]
SELECTORS = {
    "an enum": string(enum=list(SELECTED)),
    "a description": string(description="Allowed values are `Git` and `OCI`."),
    "a description that quotes the fields": string(description="Git needs `git`, and OCI needs `ociArtifact`."),
    "only the names of the members": string(),
}
each_selector = pytest.mark.parametrize("selector", SELECTORS.values(), ids=SELECTORS)


def source(selector, name="type", required=True):
    return struct(
        {name: selector, "directory": string(), "limits": SIZE, **MEMBERS}, required=[name] if required else []
    )


def keep_selected(spec, name="type"):
    for value, member in SELECTED.items():
        if spec.get(name) != value:
            spec.pop(member, None)


def check(selector, bug=dict, **options):
    return Case((source(selector),) * 2, by_spec(keep_selected, bug)).check(**options)


@each_selector
def test_a_conversion_may_drop_what_is_not_selected(selector):
    report = check(selector)
    assert (report.findings, report.not_exercised) == ([], [])


@pytest.mark.parametrize("required", [True, False])
def test_a_selector_can_have_any_name(required):
    schema = source(string(), "provider", required)
    report = Case((schema, schema), by_spec(lambda spec: keep_selected(spec, "provider"))).check()
    assert (report.findings, report.not_exercised) == ([], [])


def test_a_sample_names_a_value_that_nothing_else_suggests():
    schema = struct({"type": string(), "git": SIZE}, required=["type"])
    case = Case((schema, schema), by_spec(lambda spec: spec.get("type") == "Repository" or spec.pop("git", 0)))
    assert found(case.check(), "error") == {("value-lost", "spec.git.size")}
    assert case.check(objects=[widget({"type": "Repository", "git": {"size": 1}})]).errors == []


def test_the_other_version_may_derive_the_selector_from_the_member():
    def derive(spec):
        if "git" in spec:
            spec["type"] = "Git"

    def drop_selector(spec):
        keep_selected(spec)
        spec.pop("type", None)

    schema = struct({"type": string(description="Only `Git` is supported."), "git": MEMBERS["git"]}, required=["type"])
    assert Case((schema, struct({"git": MEMBERS["git"]})), by_spec(drop_selector, derive)).check().errors == []


def test_a_conversion_may_reject_a_made_up_selector():
    def reject(spec):
        if spec.get("type", "Git") not in SELECTED:
            raise ValueError("unknown type")

    report = check(SELECTORS["a description"], reject)
    assert (found(report), report.not_exercised) == ({("unparsable-value", "spec.type")}, [])


@each_selector
@pytest.mark.parametrize("samples", [[], SAMPLES], ids=["alone", "with samples"])
def test_a_selected_member_that_is_absent_must_not_crash(selector, samples):
    report = check(selector, lambda spec: spec.get("type") == "OCI" and spec["ociArtifact"], objects=samples)
    crash = report.errors[0]
    assert (crash.rule, crash.field, crash.example["spec"]) == ("conversion-fails", "spec.ociArtifact", {"type": "OCI"})
    assert "the field is absent" in crash.result


@each_selector
@pytest.mark.parametrize("samples", [[], SAMPLES], ids=["alone", "with samples"])
@pytest.mark.parametrize(("name", "field"), [("directory", "spec.directory"), ("limits", "spec.limits.size")])
def test_a_common_field_must_survive_in_every_branch(selector, samples, name, field):
    def keep_only_for_oci(spec):
        if spec.get("type") != "OCI":
            spec.pop(name, None)

    report = check(selector, keep_only_for_oci, objects=samples)
    assert found(report) == {("value-lost", field)}
    assert report.errors[0].example["spec"].keys() == {"type", "git", name}


def test_a_member_without_its_optional_selector_must_not_crash():
    schema = source(SELECTORS["an enum"], required=False)
    case = Case((schema, schema), by_spec(lambda spec: ("git" in spec and spec["type"], keep_selected(spec))))
    assert found(case.check()) == {("conversion-fails", "spec.type")}


def test_a_selector_must_survive_without_an_optional_member():
    def reset_type(spec):
        if spec.get("type") == "OCI" and "ociArtifact" not in spec:
            spec["type"] = "Git"

    assert found(check(SELECTORS["an enum"], reset_type)) == {("value-changed", "spec.type")}


def test_a_value_can_be_the_end_of_a_name():
    members = {"Utilization": "averageUtilization", "Value": "value", "AverageValue": "averageValue"}

    def keep_member(spec):
        for value, member in members.items():
            if spec.get("type") != value:
                spec.pop(member, None)

    schema = struct({"type": string(enum=list(members))} | dict.fromkeys(members.values(), integer()))
    assert Case((schema, schema), by_spec(keep_member)).check().findings == []


@each_selector
def test_a_field_of_the_selected_member_must_survive(selector):
    report = check(selector, lambda spec: spec.get("git", {}).pop("depth", 0))
    assert (found(report), report.errors[0].example["spec"]["type"]) == ({("value-lost", "spec.git.depth")}, "Git")


@each_selector
def test_a_member_that_no_value_keeps_is_lost(selector):
    report = check(selector, lambda spec: spec.pop("ociArtifact", 0))
    assert found(report, "error") == {("value-lost", "spec.ociArtifact.size")}


def test_an_unselected_member_in_a_sample_is_lost():
    sample = widget({"type": "Git", "git": {"url": "u"}, "ociArtifact": {"size": 1}})
    assert found(check(string(), objects=[sample]), "error") == {("value-lost", "spec.ociArtifact.size")}


def test_a_sample_must_survive_with_its_own_spelling_of_the_selector():
    report = check(string(), objects=[widget({"type": "git", "git": {"url": "u"}})])
    assert ("value-lost", "spec.git.url") in found(report, "error")


def prefer_git(spec):
    if "git" in spec:
        spec.pop("ociArtifact", None)


def test_a_loss_that_needs_two_members_is_a_warning():
    schema = struct(MEMBERS)
    report = Case((schema, schema), by_spec(prefer_git)).check()
    assert (found(report), report.not_exercised) == ({("invalid-union", "spec.ociArtifact")}, [])
    assert report.findings[0].message == "lost in v1 -> v2 -> v1 if spec.git is set too"


def test_two_members_in_a_sample_must_survive():
    schema = struct(MEMBERS)
    sample = widget({"git": {"url": "u"}, "ociArtifact": {"size": 1}})
    report = Case((schema, schema), by_spec(prefer_git)).check(objects=[sample])
    assert found(report, "error") == {("value-lost", "spec.ociArtifact.size")}


def test_a_union_without_a_selector_does_not_excuse_a_loss_in_a_member():
    schema = struct(MEMBERS | {"ociArtifact": struct({"size": integer(), "tag": string()})})
    case = Case((schema, schema), by_spec(prefer_git, lambda spec: spec.get("ociArtifact", {}).pop("tag", 0)))
    assert found(case.check(), "error") == {("value-lost", "spec.ociArtifact.tag")}


def test_a_loss_that_needs_a_union_without_members_is_a_warning():
    def need_member(spec):
        if spec.keys().isdisjoint(MEMBERS):
            spec.clear()

    schema = struct(MEMBERS | {"directory": string()})
    report = Case((schema, schema), by_spec(prefer_git, need_member)).check()
    assert found(report) == {("invalid-union", "spec.ociArtifact"), ("invalid-union", "spec.directory")}
    assert "affected in all unions: spec.directory, spec.ociArtifact [invalid-union]" in str(report)


@pytest.mark.parametrize(
    "bug",
    [
        lambda spec: spec.get("enabled") is False and spec.get("git", {}).pop("depth", 0),
        lambda spec: spec.get("mode") == "Fast" and spec.get("git", {}).pop("depth", 0),
        lambda spec: "zone" in spec and spec.get("git", {}).pop("depth", 0),
        lambda spec: "zone" not in spec and spec.get("git", {}).pop("depth", 0),
    ],
    ids=["false", "a value of an enum", "a part of a section", "an absent field"],
)
def test_another_dependency_between_fields_is_no_union(bug):
    schema = struct({"enabled": boolean(), "mode": string(enum=["Fast", "Safe"]), "zone": string(), **MEMBERS})
    assert first(Case((schema, schema), by_spec(bug)).check(), "value-lost").field == "spec.git.depth"
