"""Validation of manifests containing CRDs and custom resources."""

import json
from typing import Any

import pytest

from crdkit.checkers.dry_run.cluster import DeployClient, Method
from crdkit.checkers.dry_run.write import FieldValidation
from crdkit.checkers.manifests.parse.origin import Tool
from crdkit.checkers.report.progress import Progress
from crdkit.checkers.validate.settings import Settings
from crdkit.checkers.validate.validator import validate
from tests.support.checkers.crontabs import crontab, make_crd, schema, version
from tests.support.checkers.manifests import ADMISSION, inputs, messages, placed
from tests.support.checkers.repository import obj

OBJECT = """apiVersion: example.com/v1
kind: CronTab
metadata: {name: nightly, namespace: jobs}
spec:
  schedule: "* *"
  replicas: 0
  color: red
"""


def test_error_has_file_line_object_field_and_message() -> None:
    report = validate([*inputs(OBJECT, file="b.yaml"), *inputs(make_crd())], Settings())
    found = [
        (finding.file, finding.line, finding.subject.name, finding.field, finding.message)
        for finding in report.ordered()
    ]
    assert found == [
        ("b.yaml", 6, "CronTab jobs/nightly", "spec.replicas", TOO_LOW),
        ("b.yaml", 7, "CronTab jobs/nightly", "spec.color", 'unknown field "spec.color"'),
    ]
    assert [subject.name for subject in report.checked] == [
        "CustomResourceDefinition crontabs.example.com",
        "CronTab jobs/nightly",
    ]


TOO_LOW = "Invalid value: 0: spec.replicas in body should be greater than or equal to 1"


def test_field_validation_sets_the_severity_of_unknown_fields() -> None:
    for validation, severity in (("Strict", "error"), ("Warn", "warning"), ("Ignore", None)):
        report = validate(inputs(make_crd(), crontab(color=1)), Settings(validation=FieldValidation(validation)))
        assert messages(report) == ([(severity, 'spec.color: unknown field "spec.color"')] if severity else [])


def test_duplicate_field_is_a_warning() -> None:
    text = OBJECT.replace("  replicas: 0\n  color: red\n", '  schedule: "*"\n')
    report = validate(inputs(make_crd(), text), Settings())
    assert messages(report) == [("warning", 'key "schedule" already set in map')]


def test_unknown_kinds_are_skipped_and_counted() -> None:
    report = validate(inputs(crontab("a"), crontab("b")), Settings())
    assert (report.findings, report.skipped) == ([], {"no CRD for CronTab.example.com": 2})
    assert [error.message for error in report.unchecked_errors()] == [
        "not checked: no CRD for CronTab.example.com (use --crds)"
    ] * 2


@pytest.mark.parametrize(
    ("api_version", "kind", "severity", "suggestion"),
    [
        ("example.com/v1", "CornTab", "warning", "CronTab"),
        ("example.com/v1", "crontab", "error", "CronTab"),
        ("example.com/v2", "CronTab", "error", "example.com/v1"),
        ("exmaple.com/v1", "CronTab", "warning", "the group example.com"),
        ("v1", "Configmap", "error", "ConfigMap"),
        ("v1", "Deployment", "error", "apps/v1"),
        ("extensions/v1beta1", "Ingress", "error", "networking.k8s.io/v1"),
        ("batch/v1beta1", "CronJob", "error", "batch/v1"),
    ],
)
def test_misspelled_type_gets_a_suggestion(api_version: str, kind: str, severity: str, suggestion: str) -> None:
    (finding,) = validate(inputs(make_crd(), {"apiVersion": api_version, "kind": kind}), Settings()).findings
    assert finding.severity == severity
    assert finding.message.endswith(f"(did you mean {suggestion}?)")


@pytest.mark.parametrize("name", ["CronTab", "CronTab.example.com"])
def test_ignore_kinds(name: str) -> None:
    report = validate(inputs(make_crd(), crontab(replicas=0)), Settings(ignore_kinds=(name,)))
    assert (report.findings, report.skipped) == ([], {"excluded": 1})


def test_null_is_rejected_only_by_server_side_apply() -> None:
    manifests = inputs(make_crd(), crontab(tags=None))
    assert validate(manifests, Settings()).findings == []
    assert [
        finding.field for finding in validate(manifests, Settings(deployer=DeployClient(Method.SERVER_SIDE))).findings
    ] == ["spec.tags"]


def test_overriding_a_merged_key_is_not_a_duplicate() -> None:
    text = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a, labels: &l {a: p, b: q}}\ndata: {<<: *l, b: r}\n"
    report = validate(inputs(text), Settings())
    assert report.findings == []
    assert [obj["data"] for obj in report.objects.values()] == [{"a": "p", "b": "r"}]


def test_report_has_lines_and_the_stored_object() -> None:
    report = validate(inputs(OBJECT.replace("  replicas: 0\n", "")), Settings(), against=inputs(make_crd()))
    assert [(finding.line, finding.field) for finding in report.findings] == [(6, "spec.color")]
    assert [obj["spec"] for obj in report.objects.values()] == [{"schedule": "* *", "replicas": 1}]


def test_redefinitions_name_both_places() -> None:
    first = [*inputs(make_crd(), file="crd.yaml"), *inputs(crontab())]
    report = validate([*first, *inputs(make_crd(names={"shortNames": ["c"]}), crontab(), file="b.yaml")], Settings())
    assert [(finding.file, finding.message) for finding in report.findings] == [
        ("b.yaml", "also defined at crd.yaml:1; the last definition is used"),
        ("b.yaml", "also defined at a.yaml:1"),
    ]
    assert validate(inputs(make_crd(), make_crd()), Settings()).findings == []


def test_crd_with_conflicting_names_is_an_error() -> None:
    other = make_crd(names={"plural": "others"}) | {"metadata": {"name": "others.example.com"}}
    assert messages(validate(inputs(make_crd(), other), Settings())) == [
        ("error", 'the CRD would not be served: "CronTabList" is already in use')
    ]


def test_unchecked_rules_are_a_note_after_their_cause() -> None:
    crd = make_crd(version(openapi=schema(**{"x-kubernetes-validations": [{"rule": "true"}]})))
    cause, note = messages(validate(inputs(crd, crontab() | {"spec": {}}), Settings()))
    assert (cause, note[0]) == (("error", "spec.schedule: Required value"), "note")


def test_conversion_webhook_is_not_needed_within_one_version() -> None:
    hook = {"clientConfig": {"url": "https://localhost:1", "caBundle": "Cg=="}, "conversionReviewVersions": ["v1"]}
    versions = version(storage=False), version("v2", {"type": "object"})
    crd = make_crd(*versions, conversion={"strategy": "Webhook", "webhook": hook})
    report = validate(inputs(crd, crontab(replicas=0, schedule="*")), Settings(), against=inputs(crontab(replicas=0)))
    assert report.findings == []
    assert report.objects[report.checked[1]]["spec"] == {"replicas": 0, "schedule": "*"}


@pytest.mark.parametrize("kind", ["MutatingWebhookConfiguration", "ValidatingWebhookConfiguration"])
def test_old_webhook_configuration_is_not_called(kind: str) -> None:
    rule = {field: ["*"] for field in ("apiGroups", "apiVersions", "operations", "resources")}
    webhook = {"name": "a.b.io", "sideEffects": "None", "admissionReviewVersions": ["v1"], "rules": [rule]}
    configuration = obj(kind, "a", ADMISSION, webhooks=[webhook | {"clientConfig": {"url": "https://localhost:1"}}])
    manifests = inputs(configuration, obj("ConfigMap", "a"))
    assert validate(manifests, Settings(), against=manifests).findings == []


def test_an_object_without_kind_or_version_is_an_error() -> None:
    report = validate(inputs({"apiVersion": "v1"}, {"kind": "A"}), Settings())
    assert messages(report) == [("error", "Object 'Kind' is missing"), ("error", "Object 'apiVersion' is missing")]
    assert [subject.name for subject in report.checked] == ["", "A *"]


def test_crd_errors_point_to_their_line() -> None:
    raw = json.dumps(make_crd(version(openapi={"type": "object", "properties": {"spec": {"minimum": 1}}})), indent=1)
    report = validate(inputs(raw + "\n", crontab()), Settings())
    assert messages(report) == [
        (
            "error",
            "spec.validation.openAPIV3Schema.properties[spec].type: Required value: must not be empty for specified object fields",
        )
    ]
    assert raw.splitlines()[report.findings[0].line - 1].strip() == '"spec": {'
    assert report.skipped == {"hidden by another finding": 1}


def test_v1beta1_crd_is_an_error() -> None:
    report = validate(inputs({**make_crd(), "apiVersion": "apiextensions.k8s.io/v1beta1"}, crontab()), Settings())
    message = 'no matches for kind "CustomResourceDefinition" in version "apiextensions.k8s.io/v1beta1" (run crdkit versions upgrade-v1beta1 to convert it to v1)'
    assert messages(report) == [("error", f"apiVersion: {message}")]
    assert report.skipped == {"hidden by another finding": 1}


def test_against_validates_object_updates() -> None:
    report = validate(
        inputs(make_crd(), crontab(replicas=0, schedule="*")), Settings(), against=inputs(crontab(replicas=0))
    )
    assert report.findings == []
    report = validate(
        inputs(make_crd(), crontab(replicas=0)), Settings(), against=inputs(crontab(replicas=0), crontab("b"))
    )
    assert report.findings == []
    report = validate(inputs(make_crd(), crontab("b", replicas=0)), Settings(), against=inputs(crontab(replicas=0)))
    assert messages(report) == [("error", f"spec.replicas: {TOO_LOW}")]


def test_against_validates_crd_updates() -> None:
    report = validate(inputs(make_crd(scope="Cluster")), Settings(), against=inputs(make_crd()))
    assert messages(report) == [("error", 'spec.scope: Invalid value: "Cluster": field is immutable')]
    report = validate(inputs(crontab(replicas=0)), Settings(), against=inputs(make_crd()))
    assert messages(report) == [("error", f"spec.replicas: {TOO_LOW}")]


def test_update_that_needs_a_webhook_is_validated_as_a_create() -> None:
    hook = {"clientConfig": {"url": "https://localhost"}, "conversionReviewVersions": ["v1"]}
    raw = make_crd(version("v1", storage=False), version("v2"), conversion={"strategy": "Webhook", "webhook": hook})
    report = validate(inputs(raw, crontab(api="example.com/v2")), Settings(), against=inputs(crontab()))
    assert messages(report) == [
        ("warning", "validated as a create, not an update: crontabs.example.com converts v1 to v2 with a webhook")
    ]


def test_reports_server_warnings() -> None:
    report = validate(inputs(make_crd(), {**crontab(), "metadata": {"name": "a", "finalizers": ["x"]}}), Settings())
    warning = "prefer a domain-qualified finalizer name to avoid accidental conflicts with other finalizer writers"
    assert messages(report) == [("warning", f'metadata.finalizers: "x": {warning}')]
    assert not report.has_errors


def test_each_document_is_counted() -> None:
    class Counter(Progress):
        steps = 0

        def advance(self) -> None:
            self.steps += 1

    validate(inputs(make_crd(), crontab("a"), crontab("b")), Settings(), progress=(counter := Counter()))
    assert counter.steps == 3


def test_policy_with_a_misspelled_field_gets_a_warning() -> None:
    rule = {"apiGroups": ["example.com"], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["crontabs"]}
    expressions = ("object.spec.replicas < 5", "!has(object.spec.replica) || object.spec.replica < 5")
    policy = {
        "apiVersion": "admissionregistration.k8s.io/v1",
        "kind": "ValidatingAdmissionPolicy",
        "metadata": {"name": "limit"},
        "spec": {
            "matchConstraints": {"resourceRules": [rule]},
            "validations": [{"expression": it} for it in expressions],
        },
    }
    assert messages(validate(inputs(policy, make_crd()), Settings())) == [
        ("warning", "spec.validations[1].expression: type checking: undefined field 'replica'")
    ]
    assert messages(validate(inputs(policy, make_crd()), Settings(ignore_kinds=("ValidatingAdmissionPolicy",)))) == []


def test_ordinary_objects_do_not_affect_each_other() -> None:
    first, second = (obj("Secret", "a", type=name) for name in "ab")
    assert messages(validate(inputs(first, second), Settings())) == [("warning", "also defined at a.yaml:1")]


@pytest.mark.slow
def test_last_definition_of_context_is_used() -> None:
    lax, strict = (
        make_crd(version(openapi=schema({"type": "object", "x-kubernetes-preserve-unknown-fields": True}))),
        make_crd(),
    )
    for crds, errors in (((make_crd(scope="Cluster"), lax), 0), ((lax, strict), 1), ((lax, make_crd(scope="?")), 1)):
        report = validate(inputs(*crds, crontab(replicas=0)), Settings())
        assert [it.severity for it in report.findings].count("error") == errors
    report = validate(inputs(crontab(replicas=0)), Settings(), against=inputs(strict, lax))
    assert [it.severity for it in report.findings] == ["warning"]


@pytest.mark.slow
def test_repeated_objects_get_no_warning_if_they_are_skipped_unnamed_or_in_other_builds() -> None:
    generated = obj("Secret", "") | {"metadata": {"generateName": "a-"}}
    repeated = [
        *inputs(generated, generated, obj("Node", "a"), obj("Node", "a")),
        *placed("x", obj("Secret", "a"), label="one"),
    ]
    repeated += [*placed("x", obj("Secret", "a"), label="two"), *placed("y", obj("Secret", "a"), label="one")]
    assert validate(repeated, Settings(ignore_kinds=("Node",)), against=inputs(generated)).findings == []


def test_findings_of_shared_context_are_reported_once() -> None:
    shared = placed("a.yaml", make_crd(scope="?"))
    overlays = [item for name in "xy" for item in placed(name, crontab(), obj("Namespace", name))]
    report = validate([*shared, *overlays], Settings())
    assert ([it.field for it in report.findings], len(report.checked)) == (["spec.scope"], 3)


def test_exported_object_is_stored_as_it_is() -> None:
    rule = {"x-kubernetes-validations": [{"rule": "!has(oldSelf.status) || self.spec == oldSelf.spec"}]}
    report = validate(
        inputs(make_crd(version(openapi=schema(**rule))), crontab(replicas=2)),
        Settings(),
        against=inputs(crontab(status={"ready": 1})),
    )
    assert len(report.findings) == 1
    old = obj("Secret", "a", type="a", data={"!": ""}, metadata={"uid": "a"})
    report = validate(inputs(obj("Secret", "a", type="b")), Settings(), against=inputs(old))
    assert "type" in [it.field for it in report.findings]


@pytest.mark.parametrize(
    ("old", "reason"),
    [
        (obj("Secret", "a", type="a", data={"!": ""}), "is invalid"),
        (obj("Secret", "a", type=1, metadata={"uid": "a"}), "cannot unmarshal"),
        (obj("Secret", "a", "v2", type="a"), "no matches for kind"),
        (obj("Secret", "a", type="a", data={"a": "ENC[a]"}, sops={}), None),
    ],
)
def test_update_of_an_unusable_object_is_validated_as_a_create(old: dict[str, Any], reason: str | None) -> None:
    found = messages(validate(inputs(obj("Secret", "a", type="b")), Settings(), against=inputs(old)))
    assert [(severity, "as a create" in text and reason in text) for severity, text in found] == [
        ("warning", True)
    ] * bool(reason)


def test_custom_resource_is_replaced_if_the_tool_is_unknown() -> None:
    rule = {"x-kubernetes-validations": [{"rule": "has(self.spec.tags)"}]}
    old = crontab(tags=[]) | {"metadata": {"name": "a", "uid": "a"}}
    new = inputs(
        make_crd(version(openapi=schema(**rule))),
        crontab() | {"metadata": {"name": "a", "uid": "b", "resourceVersion": "9"}},
    )
    assert [
        len(validate(new, Settings(deployer=DeployClient(it)), against=inputs(old)).findings)
        for it in (Method.CREATE_OR_UPDATE, Method.CLIENT_SIDE)
    ] == [1, 0]


def test_server_side_apply_has_no_conflict_with_an_object_whose_managers_are_unknown() -> None:
    new, old = obj("ConfigMap", "a", data={"a": "b"}), obj("ConfigMap", "a", data={"a": "c"}, metadata={"uid": "a"})
    assert (
        validate(inputs(new), Settings(deployer=DeployClient(Method.SERVER_SIDE)), against=inputs(old)).findings == []
    )


def test_server_side_apply_removes_what_the_old_manifest_had() -> None:
    settings = Settings(deployer=DeployClient(Method.SERVER_SIDE, "flux"))
    report = validate(inputs(obj("ConfigMap", "a")), settings, against=inputs(obj("ConfigMap", "a", data={"a": "b"})))
    assert ["data" in it for it in report.objects.values()] == [False]


@pytest.mark.parametrize("method", [Method.CLIENT_SIDE, Method.SERVER_SIDE])
@pytest.mark.parametrize("annotations", [{"argocd.argoproj.io/hook": "PreSync"}, {"helm.sh/hook": "pre-install"}, {}])
def test_only_a_hook_can_be_applied_with_generate_name(method: Method, annotations: dict[str, str]) -> None:
    value = obj("ConfigMap", "") | {"metadata": {"generateName": "a-", "annotations": annotations}}
    assert validate(inputs(value), Settings(deployer=DeployClient(method))).has_errors == (not annotations)


def test_client_side_apply_accepts_generate_name_beside_a_name() -> None:
    value = obj("ConfigMap", "a", metadata={"generateName": "b-"})
    assert validate(inputs(value), Settings(deployer=DeployClient(Method.CLIENT_SIDE))).findings == []


@pytest.mark.slow
@pytest.mark.parametrize(
    ("text", "origin", "severities"),
    [
        ("<", {}, ["warning"]),
        ("<", {"tool": Tool.CHART}, []),
        ("aaaa", {}, []),
    ],
)
def test_size_matters_only_for_client_side_apply(text: str, origin: dict[str, object], severities: list[str]) -> None:
    manifests = placed(
        "a.yaml", obj("ConfigMap", "a", metadata={"namespace": "a"}, data={"a": text * 50_000}), **origin
    )
    assert [it.severity for it in validate(manifests, Settings()).findings] == severities


@pytest.mark.parametrize(
    ("value", "reason"),
    [
        ({"crd": "a", "cases": [], "base": {}}, "input of crdkit test"),
        ({"kind": "ENC[a]", "sops": {}}, "encrypted with SOPS"),
    ],
)
def test_documents_that_are_skipped(value: dict[str, Any], reason: str) -> None:
    assert [cause.detail for cause in validate(inputs(value), Settings()).skip_reasons.values()] == [reason]


def test_status_in_an_old_built_in_manifest_does_not_make_it_an_export() -> None:
    job = obj(
        "Job",
        "a",
        "batch/v1",
        spec={"template": {"spec": {"restartPolicy": "Never", "containers": [{"name": "a", "image": "a"}]}}},
    )
    assert validate(inputs(job), Settings(), against=inputs(job | {"status": {"active": 0}})).findings == []


def test_warning_about_an_unusable_existing_object_is_given_once() -> None:
    overlays = [item for name in "xy" for item in placed(name, obj("Namespace", name), obj("Secret", "a"))]
    old = inputs(obj("Namespace", "a", spec={"finalizers": ["!"]}))
    report = validate([*inputs(obj("Namespace", "a")), *overlays], Settings(), against=old)
    assert [(it.severity, "as a create" in it.message) for it in report.findings] == [("warning", True)]
