"""``crdkit versions test`` and ``migrate-storage`` agree on what a conversion loses, and a server confirms it."""

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any, NamedTuple

import pytest

import crdkit
from scripts.differential.servers import Server
from scripts.support.crds import CRDS, MERGE
from scripts.support.waiting import wait_until
from tests.support.checkers.migration import BOOLEAN, INTEGER, STRING, Apps, error_of, installed_apps, keyed, struct

pytestmark = pytest.mark.slow

Json = Any
GONE = object()
STRINGS = {"type": "array", "items": STRING}
MAP = {"type": "object", "additionalProperties": STRING}
PORTS = keyed("name", port=INTEGER)
STEPS = {"type": "array", "items": struct(run=STRING, shell=STRING)}
FREE = {"type": "object", "x-kubernetes-preserve-unknown-fields": True}
A = {"name": "a", "port": 1}
B = {"name": "b", "port": 2}
LOSS_RULES = {"value-lost", "value-changed", "value-added", "zero-value-lost"}


class Case(NamedTuple):
    """A webhook that turns ``before`` in ``spec.x`` into ``converted``, which a client then reads as ``after``."""

    schema: Json
    before: Json
    converted: Json
    field: str = "spec.x"
    path: str = ""
    """The field in the report of the migration, if that names a key."""
    new_default: Json = GONE

    @property
    def after(self) -> Json:
        if self.converted is not GONE:
            return self.converted
        return self.schema.get("default", self.new_default)

    @property
    def schemas(self) -> Json:
        new = self.schema if self.new_default is GONE else self.schema | {"default": self.new_default}
        return {"v1": {"spec": struct(x=self.schema, name=STRING)}, "v2": {"spec": struct(x=new, name=STRING)}}

    def convert(self, obj: Json, api_version: str) -> Json:
        value = obj.get("spec", {}).get("x", GONE)
        if api_version.endswith("v2") and "spec" in obj and value == self.before:
            obj["spec"] = spec_with(self.converted, obj["spec"])
        return obj | {"apiVersion": api_version}


def spec_with(value: Json, spec: Json = None) -> Json:
    others = {"name": "n"} if spec is None else {name: item for name, item in spec.items() if name != "x"}
    return others if value is GONE else others | {"x": value}


LOSSES = {
    "default-replaces-number": Case(INTEGER | {"default": 7}, 365, GONE),
    "new-default-replaces-number": Case(INTEGER, 365, GONE, new_default=7),
    "default-replaces-string": Case(STRING | {"default": "daily"}, "weekly", GONE),
    "default-replaces-false": Case(BOOLEAN | {"default": True}, before=False, converted=GONE),
    "default-replaces-zero": Case(INTEGER, 0, GONE, new_default=3),
    "default-replaces-empty-string": Case(STRING, "", GONE, new_default="auto"),
    "string-dropped": Case(STRING, "kept", GONE),
    "number-clamped": Case(INTEGER, 365, 30),
    "number-zeroed": Case(INTEGER, 5, 0),
    "fraction-rounded": Case({"type": "number"}, 1.5, 1),
    "boolean-inverted": Case(BOOLEAN, before=True, converted=False),
    "case-changed": Case(STRING, "Web", "web"),
    "duration-truncated": Case(STRING, "90s", "1m0s"),
    "yaml-value-changed": Case(STRING, "a: {b: 1}", "a:\n  b: 2\n"),
    "yaml-document-dropped": Case(STRING, "a: 1\n---\nb: 2\n", "a: 1\n"),
    "unit-changed": Case(STRING, "1Gi", "1G"),
    "time-zone-dropped": Case(STRING, "2025-01-01T01:00:00+01:00", "2025-01-01T01:00:00Z"),
    "item-dropped": Case(STRINGS, ["a", "b"], ["a"]),
    "item-repeated": Case(STRINGS, ["a", "b"], ["a", "a"], "spec.x[*]"),
    "atomic-list-sorted": Case(STRINGS, ["b", "a"], ["a", "b"]),
    "field-of-item-dropped": Case(STEPS, [{"run": "a", "shell": "sh"}], [{"run": "a"}], "spec.x[*].shell"),
    "values-of-items-swapped": Case(PORTS, [A, B], [A | {"port": 2}, B | {"port": 1}], "spec.x[*].port"),
    "map-value-changed": Case(MAP, {"a": "1"}, {"a": "2"}, "spec.x.*", "spec.x.a"),
    "map-key-dropped": Case(MAP, {"example.com/a": "", "b": "1"}, {"b": "1"}),
    "unknown-key-nulled": Case(FREE, {"a": {"debug": {}}}, {"a": None}, "spec.x.a"),
    "unknown-field-changed": Case(FREE, {"a": {"b": 1}}, {"a": {"b": 2}}, "spec.x.a.b"),
}
ADDITIONS = {
    "value-invented": Case(STRING, GONE, "invented"),
    "unknown-selector-added": Case(FREE, {"a": 1}, {"a": 1, "b": {"selector": {}}}, "spec.x.b"),
}
"""They may be defaults, so the conversion test only warns. The migration leaves the decision to the user."""
HARMLESS = {
    "duration": Case(STRING, "60s", "1m0s"),
    "quantity": Case(STRING, "1024Mi", "1Gi"),
    "time-zone": Case(STRING, "2025-01-01T01:00:00+01:00", "2025-01-01T00:00:00Z"),
    "empty-list-added": Case(STRINGS, GONE, []),
    "go-struct-added": Case(FREE, {"a": 1}, {"a": 1, "metadata": {"creationTimestamp": None}}),
    "go-structs-added": Case(FREE, {"a": 1}, {"a": 1, "template": {"metadata": {"creationTimestamp": None}}}),
    "set-sorted": Case(STRINGS | {"x-kubernetes-list-type": "set"}, ["b", "a"], ["a", "b"]),
}
WARNINGS = {
    "zero-omitted": Case(INTEGER, 0, GONE),
    "false-added": Case(BOOLEAN, GONE, converted=False),
    "new-default-added": Case(INTEGER, GONE, GONE, new_default=7),
    "empty-object-omitted": Case(struct(limits=MAP), {}, GONE),
    "map-list-sorted": Case(PORTS, [B, A], [A, B]),
}
UNCERTAIN = {
    "number-in-string": Case(STRING, "1.10", "1.1"),
    "object-of-zeros-omitted": Case(struct(insecure=BOOLEAN), {"insecure": False}, GONE, "spec.x.insecure"),
    "object-without-fields-omitted": Case(struct(), {}, GONE),
    "version-with-a-pattern": Case(STRING | {"pattern": r"^v?[0-9]+(\.[0-9]+)*"}, "1.10", "1.1"),
    "empty-selector-added": Case(struct(matchLabels=MAP), GONE, {}),
    "selector-without-labels-omitted": Case(struct(matchLabels=MAP), {"matchLabels": {}}, GONE),
    "empty-selector-omitted": Case(struct(matchLabels=MAP), {}, GONE),
}


def cases(table: dict[str, Case]) -> pytest.MarkDecorator:
    return pytest.mark.parametrize("case", table.values(), ids=table.keys())


@contextmanager
def stored_in_v1(
    url: str, directory: Path, case: Case, convert: Callable[[Json, str], Json] | None = None, **metadata: Json
) -> Iterator[Apps]:
    """Provide a CRD that has switched to v2. Its object ``a`` has a field manager, and ``b`` has none."""
    with installed_apps(url, directory, case.schemas, convert or case.convert) as apps:
        for name in "ab":
            apps.apply("deployer", "v1", name, spec=spec_with(case.before), metadata=metadata)
        apps.client.call("PATCH", apps.path("v1", "b"), {"metadata": {"managedFields": [{}]}}, content_type=MERGE)
        assert "managedFields" not in read(apps, "b")["metadata"]
        apps.release("v2", v1=True, v2=True)
        yield apps


def read(apps: Apps, name: str) -> Json:
    return apps.client.call("GET", apps.path("v1", name))


def values(apps: Apps) -> list[Json]:
    return [read(apps, name)["spec"].get("x", GONE) for name in "ab"]


def conversion_findings(apps: Apps, case: Case) -> set[tuple[str, str]]:
    """Return the severity and the field of each value that the conversion test finds changed, starting in v1."""
    crd = crdkit.load(apps.manifest("v2", {"v1": True, "v2": True}))
    report = crdkit.check_conversion(crd, case.convert, objects=[apps.body("v1", "a", spec=spec_with(case.before))])
    rules = LOSS_RULES | {"ambiguous-value", "default-added"}
    return {(found.severity, found.field) for found in report.findings if found.rule in rules and found.version == "v1"}


@cases(LOSSES)
def test_loss_is_reported_by_both_and_written_only_when_forced(server: Server, tmp_path: Path, case: Case) -> None:
    with stored_in_v1(server.url, tmp_path, case) as apps:
        assert ("error", case.field) in conversion_findings(apps, case)
        result = apps.migrate()
        assert result.exit_code == 1
        assert f"{apps.name}: default/a and 1 other object: {case.path or case.field} would be" in result.stderr
        assert values(apps) == [case.before] * 2
        assert apps.migrate("--force").exit_code == 0
        assert values(apps) == [case.after] * 2


@cases(ADDITIONS)
def test_added_value_is_reported_by_both_and_not_written(server: Server, tmp_path: Path, case: Case) -> None:
    with stored_in_v1(server.url, tmp_path, case) as apps:
        assert conversion_findings(apps, case) == {("warning", case.field)}
        apps.assert_blocked(f"default/a and 1 other object: {case.field} would be added")
        assert apps.migrate("--force").exit_code == 0
        assert values(apps) == [case.after] * 2


@cases(HARMLESS)
def test_other_form_of_a_value_is_reported_by_neither(server: Server, tmp_path: Path, case: Case) -> None:
    with stored_in_v1(server.url, tmp_path, case) as apps:
        assert not conversion_findings(apps, case)
        apps.assert_migrates()
        assert values(apps) == [case.after] * 2


@cases(WARNINGS)
def test_change_that_clients_also_make_is_a_warning_of_both(server: Server, tmp_path: Path, case: Case) -> None:
    with stored_in_v1(server.url, tmp_path, case) as apps:
        assert conversion_findings(apps, case) == {("warning", case.field)}
        result = apps.migrate()
        assert result.exit_code == 0
        assert f"{apps.name}: warning: default/a and 1 other object: {case.field}" in result.stderr
        assert values(apps) == [case.after] * 2


@cases(UNCERTAIN)
def test_value_that_may_change_its_meaning_is_not_written(server: Server, tmp_path: Path, case: Case) -> None:
    with stored_in_v1(server.url, tmp_path, case) as apps:
        assert conversion_findings(apps, case) == {("warning", case.field)}
        apps.assert_blocked(f"default/a and 1 other object: {case.field} may change its meaning")


def test_default_of_another_field_does_not_excuse_an_invented_value(server: Server, tmp_path: Path) -> None:
    case = Case(BOOLEAN, GONE, converted=True)
    with stored_in_v1(server.url, tmp_path, case) as apps:
        apps.schemas["v2"]["spec"]["properties"]["tls"] = BOOLEAN | {"default": True}
        apps.release("v2", v1=True, v2=True)
        apps.assert_blocked("default/a and 1 other object: spec.x would be added: no value comes back as true")


def rename_size(obj: Json, api_version: str) -> Json:
    names = {"size": "replicas"} if api_version.endswith("v2") else {"replicas": "size"}
    spec = {names.get(name, name): value for name, value in obj.get("spec", {}).items()}
    return obj | {"apiVersion": api_version, "spec": spec}


def test_default_of_a_renamed_field_is_no_loss(server: Server, tmp_path: Path) -> None:
    new = struct(replicas=INTEGER | {"default": 1}, shards=INTEGER)
    schemas = {"v1": {"spec": struct(size=INTEGER, shards=INTEGER)}, "v2": {"spec": new}}
    with installed_apps(server.url, tmp_path, schemas, rename_size) as apps:
        apps.apply("deployer", "v1", spec={"shards": 1})
        apps.release("v2", v1=True, v2=True)
        result = apps.migrate()
        assert result.exit_code == 0
        assert "warning: default/a: spec.size would be added: no value comes back as 1" in result.stderr
        assert apps.get()["spec"] == {"replicas": 1, "shards": 1}


def test_report_has_the_value_before_and_after(server: Server, tmp_path: Path) -> None:
    with stored_in_v1(server.url, tmp_path, LOSSES["default-replaces-number"]) as apps:
        apps.assert_blocked("default/a and 1 other object: spec.x would be lost: 365 comes back as 7\n")


def test_report_says_that_the_object_around_a_zero_disappears(server: Server, tmp_path: Path) -> None:
    with stored_in_v1(server.url, tmp_path, UNCERTAIN["object-of-zeros-omitted"]) as apps:
        assert "false comes back as no value; all of spec.x disappears\n" in apps.migrate().stderr


def test_values_of_an_unserved_version_are_not_written_unchecked(server: Server, tmp_path: Path) -> None:
    case = LOSSES["number-clamped"]
    with stored_in_v1(server.url, tmp_path, case) as apps:
        apps.release("v2", v1=False, v2=True)
        apps.assert_blocked("cannot check which values the webhook would lose, because v1 is not served")
        apps.release("v2", v1=True, v2=True)
        assert values(apps) == [case.before] * 2


def cached_values(apps: Apps) -> list[Json]:
    """Return the values in the watch cache of v2, once the server has filled that."""
    path = f"{apps.path('v2', '')[:-1]}?resourceVersion=0"
    wait_until(lambda: not error_of(apps.client.call, "GET", path))
    return [item["spec"].get("x", GONE) for item in apps.client.call("GET", path)["items"]]


@pytest.mark.parametrize("is_served", [True, False])
def test_copy_that_an_earlier_webhook_has_converted_is_not_written(
    server: Server, tmp_path: Path, is_served: bool
) -> None:
    case = LOSSES["string-dropped"]
    with stored_in_v1(server.url, tmp_path, case) as apps:
        apps.release("v2", v1=is_served, v2=True)
        assert cached_values(apps) == [GONE] * 2
        apps.function = lambda obj, api_version: obj | {"apiVersion": api_version}
        assert apps.migrate(*([] if is_served else ["--force"])).exit_code == 0
        assert cached_values(apps) == [case.before] * 2
        assert "categories" not in apps.client.call("GET", f"{CRDS}/{apps.name}")["status"]["acceptedNames"]


@pytest.mark.parametrize("is_served", [True, False])
def test_cache_is_kept_while_the_webhook_cannot_fill_it_again(server: Server, tmp_path: Path, is_served: bool) -> None:
    def fail(obj: Json, api_version: str) -> Json:
        raise ConnectionError

    case = HARMLESS["duration"]
    with stored_in_v1(server.url, tmp_path, case) as apps:
        apps.release("v2", v1=is_served, v2=True)
        assert cached_values(apps) == [case.after] * 2
        apps.function = fail
        assert apps.migrate().exit_code == 1
        assert cached_values(apps) == [case.after] * 2
        apps.function = case.convert


def assert_cache_is_kept(apps: Apps, message: str) -> None:
    """Check that the migration fails with a message, and does not write the CRD, which would restart its cache."""
    before = apps.client.call("GET", f"{CRDS}/{apps.name}")
    assert message in apps.migrate().stderr
    assert apps.client.call("GET", f"{CRDS}/{apps.name}") == before


def test_cache_is_kept_if_the_present_webhook_loses_a_value(server: Server, tmp_path: Path) -> None:
    case = LOSSES["string-dropped"]
    with stored_in_v1(server.url, tmp_path, case, lambda obj, api_version: obj | {"apiVersion": api_version}) as apps:
        apps.release("v2", v1=True, v2=True)
        assert cached_values(apps) == [case.before] * 2
        apps.function = case.convert
        assert_cache_is_kept(apps, "spec.x would be lost")


def test_cache_is_kept_if_admission_rejects_the_dry_runs(server: Server, tmp_path: Path) -> None:
    """Such a dry run does not show whether the webhook is up."""
    with stored_in_v1(server.url, tmp_path, HARMLESS["duration"]) as apps:
        rule = {"apiGroups": ["*"], "apiVersions": ["*"], "operations": ["UPDATE"], "resources": [f"{apps.singular}s"]}
        policy = {"matchConstraints": {"resourceRules": [rule]}, "validations": [{"expression": "false"}]}
        binding = {"policyName": apps.singular, "validationActions": ["Deny"]}
        for plural, spec in (("validatingadmissionpolicies", policy), ("validatingadmissionpolicybindings", binding)):
            path = f"/apis/admissionregistration.k8s.io/v1/{plural}"
            apps.client.call("POST", path, {"metadata": {"name": apps.singular}, "spec": spec})
        wait_until(lambda: "denied" in apps.migrate("--dry-run").stderr)
        assert_cache_is_kept(apps, "denied")


def test_dropped_label_is_a_loss(server: Server, tmp_path: Path) -> None:
    def drop_labels(obj: Json, api_version: str) -> Json:
        obj.get("metadata", {}).pop("labels", None)
        return obj | {"apiVersion": api_version}

    labels = {"example.com/tier": "web"}
    with stored_in_v1(server.url, tmp_path, HARMLESS["duration"], drop_labels, labels=labels) as apps:
        apps.assert_blocked("default/a and 1 other object: metadata.labels[example.com/tier] would be lost")


def keep_data(obj: Json, api_version: str) -> Json:
    """Consume an annotation on the way to v2, and write it with another number on the way back."""
    annotations = obj.setdefault("metadata", {}).setdefault("annotations", {})
    if api_version.endswith("v2"):
        obj["spec"]["name"] = annotations.pop("example.com/data")
    else:
        annotations["example.com/data"] = obj["spec"]["name"].replace("365", "30")
        obj["spec"]["name"] = "n"
    return obj | {"apiVersion": api_version}


@pytest.mark.parametrize(("text", "severity"), [("365", ""), ('{"days":365}', "warning: ")])
def test_only_a_json_annotation_counts_as_data_of_the_webhook(
    server: Server, tmp_path: Path, text: str, severity: str
) -> None:
    annotations = {"example.com/data": text}
    with stored_in_v1(server.url, tmp_path, HARMLESS["duration"], keep_data, annotations=annotations) as apps:
        problem = "default/a and 1 other object: metadata.annotations[example.com/data] would be changed"
        assert f"{apps.name}: {severity}{problem}" in apps.migrate("--dry-run").stderr


def never_convert(obj: Json, api_version: str) -> Json:
    obj.get("spec", {}).pop("x", None)
    return obj | {"apiVersion": api_version}


def test_dropped_value_is_lost_even_if_it_is_the_old_default(server: Server, tmp_path: Path) -> None:
    case = Case(INTEGER | {"default": 365}, 365, GONE, new_default=7)
    with stored_in_v1(server.url, tmp_path, case, never_convert) as apps:
        apps.assert_blocked("default/a and 1 other object: spec.x would be lost: 365 comes back as no value\n")
        assert apps.migrate("--force").exit_code == 0
        assert apps.get()["spec"]["x"] == 7


def never_convert_in_go(obj: Json, api_version: str) -> Json:
    """Forget a field that has no ``omitempty`` in v1."""
    converted = never_convert(obj, api_version)
    if api_version.endswith("v1") and "spec" in converted:
        converted["spec"]["x"] = False
    return converted


@pytest.mark.parametrize("convert", [never_convert, never_convert_in_go])
def test_new_default_replaces_a_false_that_is_never_converted(
    server: Server, tmp_path: Path, convert: Callable[[Json, str], Json]
) -> None:
    case = Case(BOOLEAN, before=False, converted=GONE, new_default=True)
    with stored_in_v1(server.url, tmp_path, case, convert) as apps:
        apps.assert_blocked("default/a and 1 other object: spec.x would be lost: it is false")
        assert apps.migrate("--force").exit_code == 0
        assert apps.get()["spec"]["x"] is True


def move_flag(part: str, *, is_forgotten: bool, has_omitempty: bool) -> Callable[[Json, str], Json]:
    """Return a webhook in Go that renames ``enabled`` to ``active`` in the spec or the status, or forgets to."""

    def convert(obj: Json, api_version: str) -> Json:
        source, target = ("enabled", "active") if api_version.endswith("v2") else ("active", "enabled")
        fields = obj.get(part, {})
        if fields.pop(source, False) and not is_forgotten:
            fields[target] = True
        if target == "enabled" and not has_omitempty:
            fields.setdefault(target, False)
        return obj | {"apiVersion": api_version}

    return convert


@contextmanager
def stored_false(server: Server, directory: Path, part: str, new: Json, convert: Json) -> Iterator[Apps]:
    """Provide an object that was stored in v1 with ``enabled: false``. Without managers, only its values count."""
    schemas = {"v1": {part: struct(enabled=BOOLEAN, name=STRING)}, "v2": {part: struct(name=STRING, **new)}}
    with installed_apps(server.url, directory, schemas, convert) as apps:
        apps.apply("deployer", "v1")
        apps.update("deployer", "v1", **{part: {"enabled": False, "name": "n"}})
        apps.client.call("PATCH", apps.path("v1"), {"metadata": {"managedFields": [{}]}}, content_type=MERGE)
        apps.release("v2", v1=True, v2=True)
        yield apps


@pytest.mark.parametrize("has_omitempty", [True, False])
@pytest.mark.parametrize("part", ["spec", "status"])
def test_default_of_a_renamed_field_does_not_replace_a_forgotten_false(
    server: Server, tmp_path: Path, part: str, has_omitempty: bool
) -> None:
    convert = move_flag(part, is_forgotten=True, has_omitempty=has_omitempty)
    with stored_false(server, tmp_path, part, {"active": BOOLEAN | {"default": True}}, convert) as apps:
        apps.assert_blocked(f"default/a: {part}.enabled would be lost: it is false")
        assert apps.migrate("--force").exit_code == 0
        assert apps.get()[part]["active"] is True


@pytest.mark.parametrize("has_omitempty", [True, False])
@pytest.mark.parametrize("part", ["spec", "status"])
def test_default_of_a_new_field_does_not_block_a_converted_false(
    server: Server, tmp_path: Path, part: str, has_omitempty: bool
) -> None:
    convert = move_flag(part, is_forgotten=False, has_omitempty=has_omitempty)
    new = {"active": BOOLEAN, "tls": BOOLEAN | {"default": True}}
    with stored_false(server, tmp_path, part, new, convert) as apps:
        assert apps.migrate().exit_code == 0
        assert apps.get()[part] == {"name": "n", "tls": True}


def test_new_default_may_come_back_in_another_form(server: Server, tmp_path: Path) -> None:
    def normalize(obj: Json, api_version: str) -> Json:
        if obj.get("spec", {}).get("x") == "10m":
            obj["spec"]["x"] = "10m0s"
        return obj | {"apiVersion": api_version}

    with stored_in_v1(server.url, tmp_path, Case(STRING, GONE, GONE, new_default="10m"), normalize) as apps:
        assert apps.migrate().exit_code == 0
        assert values(apps) == ["10m0s"] * 2


def test_omitted_null_is_a_warning(server: Server, tmp_path: Path) -> None:
    with stored_in_v1(server.url, tmp_path, Case(FREE, {"a": 1, "probe": None}, {"a": 1})) as apps:
        result = apps.migrate()
        assert result.exit_code == 0
        assert "warning: default/a and 1 other object: spec.x.probe may change its meaning: null" in result.stderr


def test_omitted_empty_string_is_a_warning(server: Server, tmp_path: Path) -> None:
    with stored_in_v1(server.url, tmp_path, Case(STRING, "", GONE)) as apps:
        result = apps.migrate()
        assert result.exit_code == 0
        assert 'warning: default/a and 1 other object: spec.x may change its meaning: "" comes back' in result.stderr


def test_object_of_the_new_version_need_not_be_valid_in_the_old_one(server: Server, tmp_path: Path) -> None:
    old = struct(x=INTEGER | {"default": 1}, name=STRING) | {"required": ["name"]}
    schemas = {"v1": {"spec": old}, "v2": {"spec": struct(x=INTEGER, name=STRING)}}
    with installed_apps(server.url, tmp_path, schemas, never_convert) as apps:
        apps.release("v2", v1=True, v2=True)
        apps.apply("deployer", "v2", spec={})
        apps.assert_migrates()


def test_write_through_a_third_version_is_not_made_unchecked(server: Server, tmp_path: Path) -> None:
    with stored_in_v1(server.url, tmp_path, HARMLESS["duration"]) as apps:
        apps.schemas["v3"] = apps.schemas["v2"]
        crd = apps.manifest("v3", {"v1": True, "v2": True, "v3": False})
        apps.client.call("PATCH", f"{CRDS}/{apps.name}", {"spec": crd["spec"]}, content_type=MERGE)
        result = apps.migrate()
        assert result.exit_code == 1
        assert "cannot check which values the webhook would lose, because v3 is not served" in result.stderr


def test_nothing_is_written_if_the_webhook_passes_a_new_default_to_the_old_version(
    server: Server, tmp_path: Path
) -> None:
    schemas = {"v1": {"spec": struct(name=STRING)}, "v2": {"spec": struct(name=STRING, x=INTEGER | {"default": 7})}}
    with installed_apps(server.url, tmp_path, schemas, lambda obj, version: obj | {"apiVersion": version}) as apps:
        apps.apply("deployer", "v1", spec={"name": "n"})
        apps.release("v2", v1=True, v2=True)
        before = apps.get()
        result = apps.migrate()
        assert result.exit_code == 1
        assert "cannot determine the field managers" in result.stderr
        assert apps.get() == before
