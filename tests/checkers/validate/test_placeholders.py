"""Validating objects with encrypted values and variables that have no value."""

from typing import Any

import pytest

from crdkit.checkers.manifests.parse import variables
from crdkit.checkers.manifests.parse.origin import Tool
from crdkit.checkers.report.findings import Report
from crdkit.checkers.validate.settings import Settings
from crdkit.checkers.validate.validator import validate
from tests.support.checkers.crontabs import make_crd, schema, version
from tests.support.checkers.manifests import placed, policy
from tests.support.checkers.repository import config_map, deployment, namespace, obj

pytestmark = pytest.mark.slow

X, PART = "${X}", "${HOME}/cache"
CIPHERTEXT = "ENC[AES256_GCM,data:YQ==,iv:YQ==,tag:YQ==,type:str]"
SOPS = {"mac": CIPHERTEXT}
TEXT, NUMBER = {"type": "string", "maxLength": 50}, {"type": "integer"}
ITEM = {"type": "object", "required": ["value"], "properties": {"name": TEXT, "value": TEXT}}
PROPERTIES = {
    **dict.fromkeys(("min", "max"), NUMBER),
    **dict.fromkeys(("host", "url", "x-y"), TEXT),
    "env": {"type": "array", "maxItems": 5, "items": ITEM},
    "map": {"type": "object", "maxProperties": 5, "additionalProperties": TEXT},
    "mode": TEXT | {"enum": ["Fast", "Slow"]},
    "id": TEXT | {"pattern": "^id-[0-9]{9}$"},
    "uuid": TEXT | {"format": "uuid"},
    "options": {"type": "object", "properties": {"a": TEXT}},
}
WRONG_ORDER = {"min": 5, "max": 1}
ENV = {"env": [{"name": "CACHE", "value": PART}]}
CONTAINER = "spec.template.spec.containers[0]"


def check(*values: Any, old: Any = None, **origin: Any) -> Report:
    return validate(placed("a.yaml", *values, **origin), Settings(), against=placed("old.yaml", old) if old else ())


def errors(report: Report) -> list[str]:
    return [finding.field for finding in report.findings if finding.severity == "error"]


def custom(spec: dict[str, Any], *rules: dict[str, str], **keywords: Any) -> list[dict[str, Any]]:
    node = {"type": "object", "properties": PROPERTIES, "x-kubernetes-validations": list(rules), **keywords}
    return [make_crd(version(openapi=schema(node))), obj("CronTab", "a", "example.com/v1", spec=spec)]


@pytest.mark.parametrize(
    "message", [{}, {"message": "the value of host in env is wrong"}, {"messageExpression": "'value'"}]
)
@pytest.mark.parametrize(
    ("rule", "spec", "is_reported"),
    [
        ("self.min <= self.max", WRONG_ORDER | ENV, True),
        ("self.min <= self.max", WRONG_ORDER | {"host": X, "mode": X, "id": X, "uuid": X, "options": X}, True),
        ("self.env.size() > 1", ENV, True),
        ("self.env.all(e, e.name == 'A')", ENV, True),
        ("has(self.host) != has(self.url)", {"host": X, "url": "a"}, True),
        ("has(self.id)", {"id": X}, False),
        ("has(self.options)", {"options": X}, False),
        ("self.min <= self.max", {"min": 5000, "max": X}, False),
        ("self.host.endsWith('.com')", {"host": X}, False),
        ("!has(self.host) || self.host.endsWith('.com')", {"host": PART}, False),
        ("self.x__dash__y.endsWith('.com')", {"x-y": X}, False),
        ("self.env.all(e, e.value.startsWith('/'))", ENV, False),
        ("self.map.all(k, self.map[k].startsWith('/'))", {"map": {"key": X}}, False),
        ("self.map.all(k, k.startsWith('/'))", {"map": {"key": X}}, True),
    ],
)
def test_error_of_a_rule_is_reported_unless_the_rule_reads_an_unknown_value(
    rule: str, spec: dict[str, Any], message: dict[str, str], *, is_reported: bool
) -> None:
    report = check(*custom(spec, {"rule": rule} | message))
    assert (errors(report), len(report.partial)) == (["spec"] * is_reported, 1)


@pytest.mark.parametrize("message", [{}, {"message": "wrong"}])
def test_each_rule_is_considered_on_its_own(message: dict[str, str]) -> None:
    rules = {"rule": "self.host.endsWith('.com')"} | message, {"rule": "self.min <= self.max", "message": "wrong order"}
    (finding,) = (it for it in check(*custom(WRONG_ORDER | {"host": X}, *rules)).findings if it.severity == "error")
    assert finding.message.endswith("wrong order")


def test_field_that_no_guess_fits_still_counts_as_present() -> None:
    assert errors(check(*custom({"id": X}, oneOf=[{"required": ["id"]}, {"required": ["url"]}]))) == []


@pytest.mark.parametrize("message", [{}, {"message": "bad image value"}, {"messageExpression": "'bad image'"}])
@pytest.mark.parametrize(
    ("expression", "is_reported"),
    [
        ("object.spec.replicas > 1", True),
        ("object.spec.template.spec.containers.all(c, c.image.startsWith('example.com/'))", False),
        ("variables.images.all(i, i.startsWith('example.com/'))", False),
    ],
)
def test_error_of_a_policy(expression: str, message: dict[str, str], *, is_reported: bool) -> None:
    names = [
        {"name": "containers", "expression": "object.spec.template.spec.containers"},
        {"name": "images", "expression": "variables.containers.map(c, c.image)"},
    ]
    report = check(
        *policy({"expression": expression} | message, variables=names), deployment(image="${REGISTRY}/a", **ENV)
    )
    assert len(errors(report)) == is_reported


def test_policy_runs_without_a_field_that_no_guess_fits() -> None:
    assert len(errors(check(*policy({"expression": "object.spec.min < 5"}), *custom({"id": X, "min": 5})))) == 1


def with_labels(**labels: str) -> dict[str, Any]:
    value = deployment()
    value["spec"]["template"]["metadata"]["labels"] = labels
    return value


def pod(**spec: Any) -> dict[str, Any]:
    return obj("Pod", "a", spec={"containers": [{"name": "a", "image": "a"}], **spec})


@pytest.mark.parametrize(
    ("value", "expected"),
    [
        (deployment(X, X, stdin=X, resources=X, imagePullPolicy=X, ports=[{"containerPort": X}]), []),
        (deployment(X, imagePullPolicy="Sometimes"), [f"{CONTAINER}.imagePullPolicy"]),
        (deployment(X, stdin="yes"), [""]),
        (deployment(resources={"requests": {"memory": "2Gi"}, "limits": {"memory": X}}), []),
        (deployment(resources={"requests": {"memory": "2Gi"}, "limits": {"memory": "${X}Gi"}}), []),
        (
            deployment(
                X, env=[{"name": "A", "value": PART, "valueFrom": {"fieldRef": {"fieldPath": "metadata.name"}}}]
            ),
            [f"{CONTAINER}.env[0].valueFrom"],
        ),
        (with_labels(app="b", version=X), ["spec.template.metadata.labels"]),
        (with_labels(app="a", **{X: "b"}), []),
        (pod(priorityClassName=X), []),
        (pod(priorityClassName=X, restartPolicy="Sometimes"), ["spec.restartPolicy"]),
        (pod(priorityClassName="gone", hostname=X), [""]),
        (obj("Service", X, spec={"type": X, "ports": [{"port": X, "nodePort": 30000}]}), []),
        (obj("Secret", "a", data={"a": X}), []),
        (config_map("a", **{"app": X, "app.conf/x": ""}), ["data[app.conf/x]"]),
        (deployment(resources={"requests": {"cpu": X}, "limits": {"cpu": "500m"}}), []),
        (deployment(resources={"limits": {X: 1}}), []),
        (
            deployment(app="web-prod")
            | {"spec": with_labels(app="web-${X}")["spec"] | {"selector": {"matchLabels": {"app": "web-prod"}}}},
            [],
        ),
        (deployment() | {"spec": deployment()["spec"] | {"strategy": {"type": X}}}, []),
        (deployment(securityContext={"privileged": X, "allowPrivilegeEscalation": False}), []),
        (deployment(command="echo ${HOME}"), [""]),
        (obj("Service", "a", spec={"ports": [{"name": name, "port": X} for name in "abcde"]}), []),
        (
            pod(
                volumes=[{"name": X}],
                containers=[{"name": "a", "image": "a", "volumeMounts": [{"name": "data", "mountPath": "/a"}]}],
            ),
            [],
        ),
        (obj("Secret", "a", sops=SOPS, data={"a/b": CIPHERTEXT}), ["data[a/b]"]),
        (config_map("a", **{"a/b": "echo ${HOME}"}), ["data[a/b]"]),
        (
            deployment(resources={"requests": {"memory": "${X}Ti"}, "limits": {"memory": "1Gi"}}, name="A"),
            [f"{CONTAINER}.name"],
        ),
        (obj("Secret", "a", sops=SOPS, data={"a": CIPHERTEXT}, stringData={"b": "${Y:=a}"}), []),
        (obj("Secret", "A", sops=SOPS, stringData={"a": "b"}), ["metadata.name"]),
        (obj("Secret", "a", sops=SOPS, data={"a": CIPHERTEXT, "b": X}), []),
        (obj("Secret", "a", sops=SOPS, data={"a": CIPHERTEXT, "b!": ""}), ["data[b!]"]),
        (
            obj(
                "Secret",
                "a",
                sops=SOPS,
                type="kubernetes.io/dockerconfigjson",
                stringData={".dockerconfigjson": CIPHERTEXT},
            ),
            [],
        ),
        (obj("Secret", "a", sops={}, data={"a": "!"}), [""]),
        (obj("Secret", "a", data={"a": CIPHERTEXT}), [""]),
        (deployment(CIPHERTEXT) | {"sops": SOPS}, []),
    ],
)
def test_built_in_kinds(value: dict[str, Any], expected: list[str]) -> None:
    assert errors(check(value)) == expected


def test_immutable_field_may_keep_its_variable() -> None:
    def job(parallelism: int) -> dict[str, Any]:
        template = {"spec": {"restartPolicy": "Never", "containers": [{"name": "a", "image": X}]}}
        return obj("Job", "a", "batch/v1", spec={"template": template, "parallelism": parallelism})

    assert errors(check(job(-1), old=job(1))) == ["spec.parallelism"]


def test_variable_may_have_the_value_of_the_existing_object() -> None:
    assert errors(check(deployment(X, app="web-${X}"), old=deployment(app="web-prod"))) == []
    assert errors(check(deployment(X, app="new-${X}"), old=deployment(app="web-prod"))) == ["spec.selector"]


def test_text_is_of_the_wrong_type_whatever_its_variables_are() -> None:
    assert errors(check(*custom({"env": "echo ${HOME}"}))) == ["spec.env"]


def test_guesses_are_improved_together() -> None:
    container = {"allowPrivilegeEscalation": "${Y}", "capabilities": {"drop": ["ALL"]}}
    value = pod(securityContext={"runAsNonRoot": True, "seccompProfile": {"type": X}})
    value["metadata"]["namespace"], value["spec"]["containers"][0]["securityContext"] = "shop", container
    assert errors(check(namespace("restricted"), value)) == []


def test_object_with_a_guess_affects_others() -> None:
    strict = namespace("baseline")
    strict["metadata"]["labels"]["team"] = X
    assert errors(check(strict, pod(hostNetwork=True) | {"metadata": {"name": "a", "namespace": "shop"}})) == [""]


@pytest.mark.parametrize(
    ("value", "tool", "outcome"),
    [
        (config_map("a", a=X), Tool.UNKNOWN, (0, "", "")),
        (config_map("A", a=X), Tool.UNKNOWN, (1, "variable without a value: data.a", "")),
        (config_map("A", a="${X:=a}"), Tool.UNKNOWN, (1, "", "")),
        (config_map("${X:=a}"), Tool.UNKNOWN, (0, "variable without a value: its default is assumed", "")),
        (config_map("${X:=A}"), Tool.UNKNOWN, (1, "variable without a value: its default is assumed", "")),
        (config_map(X), Tool.CHART, (1, "", "")),
        (
            config_map("${Y}-${X}"),
            Tool.UNKNOWN,
            (
                0,
                "variable without a value: metadata.name",
                "not checked: variable without a value: metadata.name (use --substitute X=VALUE --substitute Y=VALUE)",
            ),
        ),
        (
            config_map("a", a=CIPHERTEXT) | {"sops": SOPS},
            Tool.CHART,
            (0, "known only in the cluster: encrypted with SOPS: data.a", ""),
        ),
    ],
)
def test_outcome(value: dict[str, Any], tool: Tool, outcome: tuple[int, str, str]) -> None:
    report = check(value, tool=tool)
    warnings = "".join(it.message for it in report.findings if it.severity == "warning")
    assert (len(errors(report)), "".join(str(causes[0]) for causes in report.partial.values()), warnings) == outcome


@pytest.mark.parametrize(("values", "reason"), [({}, "variable without a value: data.a"), ({"X": "a"}, "")])
def test_valid_object_is_checked_in_part_if_substitution_left_a_variable(values: dict[str, str], reason: str) -> None:
    report = validate(variables.substitute_all(placed("a.yaml", config_map("a", a=X)), values), Settings())
    assert (report.findings, "".join(str(causes[0]) for causes in report.partial.values())) == ([], reason)


@pytest.mark.parametrize(
    "extra", [{}, {"fieldPath": ".name"}, {"reason": "FieldValueDuplicate"}, {"reason": "FieldValueForbidden"}]
)
def test_rule_of_a_list_item_hides_nothing_in_other_items(extra: dict[str, str]) -> None:
    item = ITEM | {"x-kubernetes-validations": [{"rule": "self.value.startsWith('/')"} | extra]}
    properties = {"env": PROPERTIES["env"] | {"items": item}}
    assert errors(check(*custom(ENV, properties=properties))) == []
    report = check(*custom({"env": [*ENV["env"], {"value": "relative"}]}, properties=properties))
    assert [field.removesuffix(".name") for field in errors(report)] == ["spec.env[1]"]


def test_policy_reads_what_its_match_conditions_read() -> None:
    conditions = [{"name": "a", "expression": "object.spec.host != 'example.com'"}]
    assert errors(check(*policy({"expression": "false"}, matchConditions=conditions), *custom({"host": X}))) == []


def test_variable_in_the_earlier_manifest_does_not_hide_an_immutable_field() -> None:
    assert errors(check(deployment(X, app="new"), old=deployment(X, app="old"))) == ["spec.selector"]
    name = {"metadata": {"name": "a-${N}"}}
    assert errors(check(deployment(app="new") | name, old=deployment(app="old") | name)) == ["spec.selector"]
