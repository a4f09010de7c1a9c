"""Validation of built-in kinds, and the effect of policies and other objects in the input."""

from random import Random
from typing import Any

import pytest

from crdkit.apimachinery.meta.version import V1_34
from crdkit.checkers.dry_run import kubectl_apply
from crdkit.checkers.dry_run.cluster import DeployClient, Method
from crdkit.checkers.manifests.find.sources import read_source
from crdkit.checkers.validate.settings import Settings
from crdkit.checkers.validate.validator import validate
from scripts.fuzz.mutations import mutate_json
from scripts.public_crds import DIRECTORY
from tests.support.checkers import repository
from tests.support.checkers.crontabs import crontab, make_crd
from tests.support.checkers.manifests import inputs, messages, placed
from tests.support.requirements import Requirement

INSTALLS = DIRECTORY.parent / "installs"
DEPLOYMENT = """apiVersion: apps/v1
kind: Deployment
metadata: {name: a, namespace: elsewhere}
spec:
  selector: {matchLabels: {a: b}}
  template:
    metadata:
      labels: {a: b}
    spec:
      containers:
      - name: c
        image: i
"""
JOB = """apiVersion: batch/v1
kind: Job
metadata: {name: a}
spec: {template: {spec: {restartPolicy: Never, containers: [{name: c, image: i}]}}}
"""
POLICY = """apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: names}
spec:
  policyName: names
  validationActions: [Deny]
  paramRef: {name: banned, namespace: default, parameterNotFoundAction: Deny}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: names}
spec:
  paramKind: {apiVersion: example.com/v1, kind: CronTab}
  matchConstraints:
    resourceRules: [{apiGroups: ["*"], apiVersions: ["*"], resources: ["*"], operations: [CREATE]}]
  validations: [{expression: "!(object.metadata.name in params.spec.tags)", message: banned name}]
"""
NAMESPACE = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "a"}}


@pytest.fixture(params=[False, True], ids=["create", "server-side"])
def settings(request: pytest.FixtureRequest) -> Settings:
    return Settings(V1_34, deployer=DeployClient(Method.SERVER_SIDE if request.param else Method.CREATE_OR_UPDATE))


@pytest.mark.parametrize(
    ("old", "new", "line", "message"),
    [
        (" labels: {a: b}", " labels: {a: c}", 8, "`selector` does not match template `labels`"),
        ("image: i", "image: i\n        comand: []", 13, "comand"),
        ("image: i", "image: 1", 12, "image"),
        ("{name: a,", "{labels: {tier: front end}, name: a,", 3, "a valid label must be"),
        ("elsewhere", "Else_where", 1, 'namespaces "Else_where" not found'),
    ],
)
def test_errors_have_lines(settings: Settings, old: str, new: str, line: int, message: str) -> None:
    (finding,) = validate(inputs(DEPLOYMENT.replace(old, new)), settings).findings
    assert (finding.severity, finding.line) == ("error", line)
    assert message in finding.message


@pytest.mark.slow
def test_updates_keep_generated_fields_and_check_immutable_ones(settings: Settings) -> None:
    assert validate(inputs(JOB), settings, against=inputs(JOB)).findings == []
    (finding,) = validate(inputs(DEPLOYMENT.replace("a: b", "a: c")), settings, against=inputs(DEPLOYMENT)).findings
    assert (finding.field, finding.message.endswith("field is immutable")) == ("spec.selector", True)


def test_update_recomputes_defaults() -> None:
    assert (
        validate(inputs(DEPLOYMENT + "  strategy: {type: Recreate}"), Settings(), against=inputs(DEPLOYMENT)).findings
        == []
    )


@pytest.mark.slow
def test_update_of_an_exported_object(settings: Settings) -> None:
    service = "{apiVersion: v1, kind: Service, metadata: {name: a}, spec: {clusterIP: 172.20.0.9, ports: [{port: 1}]}}"
    (exported,) = validate(inputs(service), settings).objects.values()
    exported["metadata"] |= {"uid": "u", "resourceVersion": "99"}
    assert validate(inputs(service), settings, against=inputs(exported)).findings == []
    report = validate(inputs(service.replace(".9", ".8")), settings, against=inputs(exported))
    assert "may not change once set" in report.findings[0].message


def test_bootstrap_objects_may_be_applied(settings: Settings) -> None:
    assert validate(inputs(NAMESPACE | {"metadata": {"name": "default"}}), settings).findings == []


@pytest.mark.parametrize("order", [1, -1])
def test_policies_apply_in_any_order(settings: Settings, order: int) -> None:
    manifests = inputs(
        DEPLOYMENT, NAMESPACE, crontab("a"), crontab("b"), POLICY, crontab("banned", tags=["a"]), make_crd()
    )
    report = validate(manifests[::order], settings)
    denied = "ValidatingAdmissionPolicy 'names' with binding 'names' denied request: banned name"
    assert {finding.subject.name: finding.text for finding in report.findings} == dict.fromkeys(
        ["Deployment elsewhere/a", "Namespace a", "CronTab default/a"], denied
    )


def test_existing_policies_apply_and_broken_ones_are_reported() -> None:
    params = crontab("banned", tags=["a"]), make_crd()
    (finding,) = validate(inputs(JOB), Settings(), against=inputs(POLICY, *params)).findings
    assert finding.message.endswith("banned name")
    (finding,) = validate(inputs(JOB), Settings(), against=inputs(POLICY.replace("!(", "1 +"), *params)).findings
    assert (finding.line, finding.field) == (16, "spec.validations[0].expression")


def test_webhooks_are_never_called() -> None:
    webhook = """apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: {name: a}
webhooks:
- {name: a.example.com, clientConfig: {url: "https://localhost:1"}, sideEffects: None, admissionReviewVersions: [v1],
   rules: [{apiGroups: ["*"], apiVersions: ["*"], resources: ["*"], operations: ["*"]}]}
"""
    assert validate(inputs(webhook, JOB), Settings(), against=inputs(webhook)).findings == []


@pytest.mark.slow
def test_every_malformed_manifest_is_accounted_for(settings: Settings) -> None:
    random = Random(0)
    values = [item.document.value for item in inputs(JOB, NAMESPACE, POLICY, crontab("banned"), crontab(), make_crd())]
    for _ in range(15):
        new, old = (inputs(*(mutate_json(random, value) for value in values)) for _ in range(2))
        report = validate(new, settings, against=old)
        subjects = [*report.checked, *report.skip_reasons, *(finding.subject for finding in report.findings)]
        assert {subject.number for subject in subjects} >= set(range(len(new)))


@pytest.mark.slow
@Requirement.SHARED_DATA.skip_unless(INSTALLS.is_dir())
def test_public_installs_are_valid(settings: Settings) -> None:
    manifests = read_source(str(INSTALLS))
    report = validate(manifests, settings)
    assert (messages(report), len(report.checked)) == ([], len(manifests))


def exported(value: dict[str, Any]) -> dict[str, Any]:
    return value | {"metadata": value["metadata"] | {"uid": "a"}}


@pytest.mark.parametrize("method", [Method.CREATE_OR_UPDATE, Method.CLIENT_SIDE])
def test_strategy_of_an_exported_deployment_can_change(method: Method) -> None:
    new = repository.deployment()
    new["spec"]["strategy"] = {"type": "Recreate"}
    old = placed("old.yaml", exported(repository.deployment()))
    assert validate(placed("a.yaml", new), Settings(deployer=DeployClient(method)), against=old).findings == []


@pytest.mark.slow
@pytest.mark.parametrize(("method", "errors"), [(Method.CREATE_OR_UPDATE, 0), (Method.CLIENT_SIDE, 1)])
def test_only_kubectl_keeps_stale_list_fields_and_defaults(method: Method, errors: int) -> None:
    def stateful_set(**spec: Any) -> dict[str, Any]:
        return repository.obj("StatefulSet", "a", "apps/v1", spec=repository.deployment()["spec"] | spec)

    old, new = (
        repository.deployment(env=[{"name": "A", **source}])
        for source in ({"value": "a"}, {"valueFrom": {"fieldRef": {"fieldPath": "metadata.name"}}})
    )
    for before, after in ((exported(old), new), (stateful_set(), stateful_set(updateStrategy={"type": "OnDelete"}))):
        report = validate(
            placed("a.yaml", after), Settings(deployer=DeployClient(method)), against=placed("b.yaml", before)
        )
        assert len(report.findings) == errors


def test_pod_that_kubectl_applied_keeps_what_was_added_to_it() -> None:
    pod = repository.obj("Pod", "a", spec={"containers": [{"name": "a", "image": "a"}]})
    old = exported(kubectl_apply.annotated(pod, "default"))
    old["spec"] = {"containers": [*pod["spec"]["containers"], {"name": "sidecar", "image": "b"}]}
    assert validate(placed("a.yaml", pod), Settings(), against=placed("old.yaml", old)).findings == []
