"""``validate --against cluster:`` agrees with Helm 3 and 4 on the install or upgrade of a chart."""

import json
import subprocess
from collections.abc import Sequence
from pathlib import Path
from typing import Any, NamedTuple

import pytest

from crdkit.checkers.manifests.parse import documents
from crdkit.checkers.validate import releases
from crdkit.testing import Server
from scripts.support.waiting import wait_until
from tests.support.checkers.crontabs import crontab, make_crd, schema, version
from tests.support.checkers.manifests import ADMISSION, policy
from tests.support.checkers.repository import config_map, deployment, namespace, obj, stream, write
from tests.support.checkers.sandbox import each_helm
from tests.support.cli.commands import crdkit, validate
from tests.support.programs import HELM_3, HELM_4, needs_kubectl

__all__ = ["each_helm"]
pytestmark = needs_kubectl

Manifest = dict[str, Any]
SCALE = "scale deployment a --replicas=2"
MEMBER = next(documents.objects(documents.parse(b"{apiVersion: v1, kind: ConfigMap}", "a.yaml")))
NO_NAME = "resource name may not be empty"
RULES = [{"rule": "self.size >= oldSelf.size"}, {"rule": "!has(oldSelf.zone) || has(self.zone)"}]
SPEC = {
    "type": "object",
    "properties": {"size": {"type": "integer"}, "zone": {"type": "string"}},
    "x-kubernetes-validations": RULES,
}
CRD = make_crd(version(openapi={"type": "object", "properties": {"spec": SPEC}}))
OTHER_CRD = json.loads(json.dumps(make_crd(version(openapi=schema(description="a")))).replace("example.com", "b.com"))
NEW_DESCRIPTION = '[{"op":"add","path":"/spec/versions/0/schema/openAPIV3Schema/description","value":"b"}]'
FROM_FIELD = deployment(env=[{"name": "A", "valueFrom": {"fieldRef": {"fieldPath": "metadata.name"}}}])
REPEATED_KEY = deployment(env=[{"name": "A", "value": "1"}, {"name": "A", "value": "2"}])
CLIENT_CONFIG = {"url": "https://localhost:1", "caBundle": "Cg=="}
WEBHOOK = {"name": "a.b.io", "sideEffects": "None", "admissionReviewVersions": ["v1"], "failurePolicy": "Ignore"}
WEBHOOKS = obj("ValidatingWebhookConfiguration", "a", ADMISSION, webhooks=[WEBHOOK | {"clientConfig": CLIENT_CONFIG}])
STRICT_WEBHOOK = '{"webhooks":[{"name":"a.b.io","failurePolicy":"Fail"}]}'
NEEDS_LABEL = policy({"expression": "has(object.metadata.labels)"})


def sized(size: int, **spec: str) -> Manifest:
    return crontab() | {"metadata": {"name": "a"}, "spec": {"size": size, **spec}}


def operator_sets(**spec: object) -> str:
    return "patch crontab a --type=merge --field-manager=operator -p " + json.dumps({"spec": spec}).replace(" ", "")


def with_spec(workload: Manifest, **spec: Any) -> Manifest:
    return workload | {"spec": workload["spec"] | spec}


def with_version_label() -> Manifest:
    labels = {"app": "a", "version": "1"}
    template = deployment()["spec"]["template"] | {"metadata": {"labels": labels}}
    return with_spec(deployment(), selector={"matchLabels": labels}, template=template)


def owned_by(release: str, **data: str) -> Manifest:
    annotations = {"meta.helm.sh/release-name": release, "meta.helm.sh/release-namespace": "default"}
    metadata = {"labels": {"app.kubernetes.io/managed-by": "Helm"}, "annotations": annotations}
    return obj("ConfigMap", "a", metadata=metadata, data=data)


def hook(delete_policy: str) -> Manifest:
    annotations = {"helm.sh/hook": "pre-install,pre-upgrade", "helm.sh/hook-delete-policy": delete_policy}
    return obj("ConfigMap", "a", metadata={"annotations": annotations})


def unnamed(manifest: Manifest) -> Manifest:
    return manifest | {"metadata": {"generateName": "a-", "annotations": manifest["metadata"].get("annotations")}}


class Case(NamedTuple):
    """A release of the ``old`` chart, if any, the ``changes`` that kubectl then makes, and the ``new`` chart."""

    old: Sequence[Manifest]
    changes: Sequence[str | Manifest]
    new: Sequence[Manifest]
    client_side_error: str = ""
    server_side_error: str = ""


CASES = {
    "new-image": Case([deployment()], [], [deployment(image="b")]),
    "scale": Case([deployment()], [SCALE], [deployment()], "", "conflict"),
    "scale-that-the-chart-follows": Case([deployment()], [SCALE], [deployment(2)]),
    "edit": Case([FROM_FIELD], ["set env deployment/a A=b"], [FROM_FIELD], "valueFrom", "valueFrom"),
    "edit-of-a-namespace": Case(
        [namespace("baseline")],
        ["label --overwrite namespace shop pod-security.kubernetes.io/enforce=restricted"],
        [namespace("baseline")],
        server_side_error="conflict",
    ),
    "edit-of-a-crd": Case(
        [OTHER_CRD],
        [f"patch crd crontabs.b.com --type=json -p {NEW_DESCRIPTION}"],
        [OTHER_CRD],
        server_side_error="conflict",
    ),
    "edit-of-a-webhook": Case(
        [WEBHOOKS], [f"patch validatingwebhookconfiguration a -p {STRICT_WEBHOOK}"], [WEBHOOKS], "", "conflict"
    ),
    "shorter-selector": Case([with_version_label()], [], [deployment()], "immutable", "immutable"),
    "stale-default": Case(
        [deployment()], [], [with_spec(deployment(), strategy={"type": "Recreate"})], "", "rollingUpdate"
    ),
    "new-object": Case([config_map("a")], [], [config_map("a"), REPEATED_KEY], "", "duplicate"),
    "default-of-an-operator": Case([sized(1)], [operator_sets(zone="a")], [sized(2)]),
    "change-by-an-operator": Case([sized(1)], [operator_sets(size=5)], [sized(1)], "", "conflict"),
    "change-by-both": Case([sized(1)], [operator_sets(size=5)], [sized(2)], "oldSelf.size", "conflict"),
    "removed-field": Case([sized(1, zone="a")], [], [sized(1)], "oldSelf.zone", "oldSelf.zone"),
    "install-over-an-object": Case([], [config_map("a", a="1")], [config_map("a")], "ownership", "ownership"),
    "install-over-a-release": Case([], [owned_by("other")], [config_map("a")], "ownership", "ownership"),
    "upgrade-over-an-object": Case(
        [config_map("b")], [config_map("a")], [config_map("a"), config_map("b")], "ownership", "ownership"
    ),
    "adoption": Case([], [owned_by("web", a="1")], [config_map("a", a="2")], "", "conflict"),
    "removed-ownership": Case(
        [config_map("a")], ["label configmap a app.kubernetes.io/managed-by-"], [config_map("a")]
    ),
    "policy-for-helms-label": Case([], NEEDS_LABEL, [deployment()]),
    "policy-for-an-unchanged-object": Case(
        [deployment()], policy({"expression": "false", "message": "denied"}), [deployment()], "", "denied"
    ),
    "generated-name": Case([], [], [unnamed(config_map("a"))], NO_NAME, NO_NAME),
    "generated-name-of-a-recreated-hook": Case([], [], [unnamed(hook("before-hook-creation"))], NO_NAME, NO_NAME),
    "generated-name-of-a-temporary-hook": Case([], [], [unnamed(hook("hook-succeeded"))], NO_NAME, NO_NAME),
    "generated-name-of-a-remaining-hook": Case([], [], [unnamed(hook("hook-failed"))], "", NO_NAME),
    "recreated-hook": Case([hook("before-hook-creation")], [], [hook("before-hook-creation")]),
    "remaining-hook": Case(
        [config_map("b")], [config_map("a", a="1")], [config_map("b"), hook("hook-succeeded")], "exists"
    ),
}


@pytest.fixture(autouse=True)
def cluster(apiserver: Server, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("KUBECONFIG", str(apiserver.kubeconfig))
    apiserver.apply(CRD)


def kubectl(command: str, manifest: Manifest | None = None) -> str:
    arguments = ["kubectl", *command.split()]
    return subprocess.run(arguments, input=json.dumps(manifest), check=True, stdout=subprocess.PIPE, text=True).stdout


def deploy(helm: Path, *flags: str) -> subprocess.CompletedProcess[str]:
    command = [str(helm), "upgrade", "--install", "web", "chart", *flags]
    return subprocess.run(command, check=False, capture_output=True, text=True)


def write_chart(manifests: Sequence[Manifest]) -> None:
    write({"chart/Chart.yaml": {"apiVersion": "v2", "name": "a", "version": "1.0.0"}})
    write({"chart/templates/a.yaml": stream(*manifests)})


def prepare(case: Case, helm: Path, *flags: str) -> None:
    """Install the old chart, make the changes, and write the new chart."""
    if case.old:
        write_chart(case.old)
        deploy(helm, *flags).check_returncode()
    for change in case.changes:
        if isinstance(change, str):
            kubectl(change)
        else:
            kubectl("create -f -", change)
    write_chart(case.new)


def assert_agreement(helm: Path, error: str, options: Sequence[str] = (), flags: Sequence[str] = ()) -> None:
    """Assert that both crdkit and Helm fail with ``error``, or that both succeed if it is empty."""
    result = crdkit("validate", "chart", "--against=cluster:", "--fail-on=unchecked", *options)
    deployed = deploy(helm, *flags)
    assert (deployed.returncode, error in deployed.stderr) == (int(bool(error)), True), deployed.stderr
    assert (result.exit_code, error in result.stdout) == (int(bool(error)), True), result.output


def is_helm_4(helm: Path) -> bool:
    return subprocess.check_output([helm, "version", "--short"]).startswith(b"v4")


@pytest.mark.parametrize("case", CASES.values(), ids=CASES)
def test_verdict_is_that_of_helm(each_helm: Path, case: Case) -> None:
    prepare(case, each_helm)
    error = case.server_side_error if is_helm_4(each_helm) else case.client_side_error
    assert_agreement(each_helm, error, ["--helm-option=--name-template=web"])


@pytest.mark.parametrize("installer", [HELM_3])
@pytest.mark.parametrize("each_helm", [HELM_4], indirect=True)
class TestReleaseOfHelm3:
    @pytest.mark.parametrize("name", ["scale", "stale-default", "new-object", "removed-field", "remaining-hook"])
    def test_helm_4_upgrades_it_client_side(self, installer: Path, each_helm: Path, name: str) -> None:
        prepare(CASES[name], installer)
        assert_agreement(each_helm, CASES[name].client_side_error)

    @pytest.mark.parametrize("name", ["new-image", "scale", "edit-of-a-namespace"])
    def test_helm_4_can_change_to_server_side_apply(self, installer: Path, each_helm: Path, name: str) -> None:
        prepare(CASES[name], installer)
        assert_agreement(each_helm, CASES[name].server_side_error, ["--method=server-side"], ["--server-side=true"])

    def test_managed_fields_show_the_method_without_the_record(
        self, installer: Path, each_helm: Path, apiserver: Server
    ) -> None:
        prepare(CASES["scale"], installer)
        apiserver.faults.fail(403, verb="list", kind="Secret", times=None)
        report = validate("chart", "--against=cluster:")
        assert report["errors"] == []
        assert "the Secret in which Helm records" in report["reasons"]["chart/templates/a.yaml"]


@pytest.mark.parametrize("each_helm", [HELM_4], indirect=True)
class TestOptionsOfHelm4:
    def test_conflicts_can_be_forced(self, each_helm: Path) -> None:
        prepare(CASES["scale"], each_helm)
        assert_agreement(each_helm, "", ["--force-conflicts"], ["--force-conflicts"])

    @pytest.mark.parametrize(
        ("installed_with", "flag", "error"),
        [
            ("--server-side=true", "--force-conflicts", ""),
            ("--server-side=true", "--force-conflicts=false", "conflict"),
            ("--server-side=true", "--server-side=false", ""),
            ("--server-side=false", "--server-side=true", "conflict"),
        ],
    )
    def test_helms_own_flags_count(self, each_helm: Path, installed_with: str, flag: str, error: str) -> None:
        prepare(CASES["scale"], each_helm, installed_with)
        assert_agreement(each_helm, error, [f"--helm-option={flag}"], [flag])

    def test_server_side_apply_does_not_conflict_with_helm(self, each_helm: Path) -> None:
        prepare(CASES["new-image"], each_helm)
        assert_agreement(each_helm, "", ["--method=server-side"], ["--server-side=true"])

    def test_another_field_manager_conflicts_with_helm(self, each_helm: Path) -> None:
        prepare(CASES["new-image"], each_helm)
        result = crdkit("validate", "chart", "--against=cluster:", "--method=server-side", "--field-manager=kubectl")
        assert 'conflict with "helm"' in result.stdout

    def test_export_needs_managed_fields(self, each_helm: Path) -> None:
        prepare(CASES["scale"], each_helm)
        write({"with.json": kubectl("get deployments -o json --show-managed-fields")})
        write({"without.json": kubectl("get deployments -o json")})
        assert "conflict" in crdkit("validate", "chart", "--against=with.json").stdout
        assert "managedFields" in validate("chart", "--against=without.json")["reasons"]["chart/templates/a.yaml"]


def test_export_can_have_the_record_of_the_release(each_helm: Path) -> None:
    prepare(CASES["shorter-selector"], each_helm)
    write({"live.json": kubectl("get deployments,secrets -o json --show-managed-fields")})
    assert "immutable" in crdkit("validate", "chart", "--against=live.json").stdout


@pytest.mark.parametrize("is_installed", [False, True])
def test_only_an_install_by_helm_4_applies_an_existing_crd(each_helm: Path, is_installed: bool) -> None:
    prepare(Case([config_map("a")] if is_installed else [], [], [config_map("a")]), each_helm)
    write({"chart/crds/a.yaml": make_crd()})
    error = "conflict" if is_helm_4(each_helm) and not is_installed else ""
    assert_agreement(each_helm, error, ["--helm-option=--name-template=web"])


def test_installed_crd_gets_a_warning_only_if_its_versions_differ(each_helm: Path) -> None:
    prepare(Case([config_map("a")], [], [config_map("a")]), each_helm)
    crd = make_crd()
    write({"chart/crds/a.yaml": crd})
    kubectl("apply -f chart/crds/a.yaml")
    assert validate("chart", "--against=cluster:")["findings"] == []
    crd["spec"]["versions"][0]["deprecated"] = True
    write({"chart/crds/a.yaml": crd})
    (finding,) = validate("chart", "--against=cluster:")["findings"]
    assert "Helm does not upgrade" in finding["message"]


@pytest.mark.parametrize("is_injected", [False, True])
def test_placeholder_cannot_replace_the_certificate_of_a_crd(each_helm: Path, is_injected: bool) -> None:
    webhook = {"clientConfig": CLIENT_CONFIG, "conversionReviewVersions": ["v1"]}
    crd = with_spec(OTHER_CRD, conversion={"strategy": "Webhook", "webhook": webhook})
    prepare(Case([crd], [], [crd]), each_helm)
    error = ""
    if is_injected:
        bundle = kubectl("config view --raw --flatten -o jsonpath={..certificate-authority-data}")
        patch = {"spec": {"conversion": {"webhook": {"clientConfig": {"caBundle": bundle}}}}}
        kubectl("patch crd crontabs.b.com --type=merge -p " + json.dumps(patch).replace(" ", ""))
        error = "caBundle"
    assert_agreement(each_helm, error)


def test_object_that_lookup_may_leave_out_is_uncertain(each_helm: Path) -> None:
    prepare(Case([], [config_map("a"), config_map("b")], [config_map("b")]), each_helm)
    template = '{{ if not (lookup "v1" "ConfigMap" "default" "a") }}\n' + stream(config_map("a")) + "{{ end }}"
    write({"chart/templates/lookup.yaml": template})
    report = validate("chart", "--against=cluster:")
    assert report["errors"] == ["chart/templates/a.yaml"]
    assert ["what lookup finds" in finding["message"] for finding in report["findings"]] == [False, True]


@pytest.mark.parametrize("each_helm", [HELM_4], indirect=True)
def test_conflict_in_a_secret_that_lookup_may_fill_is_uncertain(each_helm: Path) -> None:
    secret = obj("Secret", "a", data={"a": "YQ=="})
    prepare(Case([secret], ['patch secret a -p {"data":{"a":"Yg=="}}'], [secret]), each_helm)
    assert validate("chart", "--against=cluster:")["errors"] == ["chart/templates/a.yaml"]
    write({"chart/templates/_a.tpl": '{{ define "a" }}{{ lookup "v1" "Secret" "default" "a" }}{{ end }}'})
    assert [finding["severity"] for finding in validate("chart", "--against=cluster:")["findings"]] == ["warning"]


def test_ownership_can_be_taken(each_helm: Path) -> None:
    prepare(CASES["install-over-an-object"], each_helm)
    assert_agreement(each_helm, "", ["--helm-option=--take-ownership"], ["--take-ownership"])


@pytest.mark.parametrize("option", ["--method=client-side", "--field-manager=argocd-controller"])
def test_ownership_does_not_matter_to_other_tools(each_helm: Path, option: str) -> None:
    prepare(CASES["install-over-an-object"], each_helm)
    assert validate("chart", "--against=cluster:", option)["findings"] == []


def test_release_is_in_the_namespace_of_the_context(
    each_helm: Path, apiserver: Server, monkeypatch: pytest.MonkeyPatch
) -> None:
    write({"kubeconfig": Path(apiserver.kubeconfig).read_text()})
    monkeypatch.setenv("KUBECONFIG", str(Path("kubeconfig").absolute()))
    kubectl("create namespace shop")
    kubectl("config set-context --current --namespace=shop")
    prepare(CASES["shorter-selector"], each_helm)
    assert validate("chart", "--against=cluster:", "--helm-option=--namespace=default")["findings"] == []
    assert_agreement(each_helm, "immutable")


def test_a_policy_cannot_print_the_record_of_a_release(each_helm: Path) -> None:
    validation = {"expression": "false", "messageExpression": "'printed: ' + params.type"}
    rules, binding = policy(validation, paramKind={"apiVersion": "v1", "kind": "Secret"})
    reference = {"name": "sh.helm.release.v1.web.v1", "namespace": "default", "parameterNotFoundAction": "Deny"}
    prepare(Case([deployment()], [], [deployment(2), rules, with_spec(binding, paramRef=reference)]), each_helm)
    output = crdkit("validate", "chart", "--against=cluster:").stdout
    assert ("printed" in output, "no params found" in output) == (False, True)


def settings_of_release(value: str) -> Manifest:
    return config_map("{{ .Release.Name }}-a", a=value) | {"immutable": True}


def test_chart_is_rendered_as_its_installed_release(each_helm: Path) -> None:
    prepare(Case([settings_of_release("1")], [], [settings_of_release("2")]), each_helm)
    assert "as an upgrade of the release" in crdkit("validate", "chart", "--against=cluster:").stderr
    assert_agreement(each_helm, "immutable")
    write_chart([settings_of_release("1")])
    assert_agreement(each_helm, "")


@pytest.mark.parametrize("keeps_object", [True, False])
def test_version_in_the_recorded_manifest_must_be_served(each_helm: Path, keeps_object: bool) -> None:
    def crd(*, served: bool) -> Manifest:
        (current,) = CRD["spec"]["versions"]
        return make_crd(current, current | {"name": "v1beta1", "storage": False, "served": served})

    def serve(*, served: bool) -> None:
        kubectl("apply --server-side --force-conflicts -f -", crd(served=served))
        wait_until(lambda: ("example.com/v1beta1" in kubectl("api-versions")) == served)

    serve(served=True)
    write_chart([config_map("a"), sized(1) | {"apiVersion": "example.com/v1beta1"}])
    deploy(each_helm).check_returncode()
    serve(served=False)
    write_chart([config_map("a"), sized(1)] if keeps_object else [config_map("a")])
    result = crdkit("validate", "chart", "--against=cluster:")
    assert result.exit_code == 1
    assert "default/web: its recorded manifest has CronTab of example.com/v1beta1" in result.stdout
    assert "helm mapkubeapis" in result.stdout
    assert "current release manifest" in deploy(each_helm).stderr

    write({"crd.yaml": crd(served=True)})
    assert "recorded manifest" not in crdkit("validate", "crd.yaml", "chart", "--against=cluster:").stdout
    serve(served=True)
    assert_agreement(each_helm, "")


def test_object_of_another_release_is_rejected(each_helm: Path) -> None:
    prepare(Case([config_map("own")], [owned_by("other")], [config_map("a")]), each_helm)
    result = crdkit("validate", "chart", "--against=cluster:")
    assert (result.exit_code, "belongs to the release other" in result.stdout) == (1, True)
    assert "invalid ownership metadata" in deploy(each_helm).stderr


def test_install_does_not_take_the_object_of_another_charts_release(each_helm: Path) -> None:
    write_chart([config_map("a")])
    subprocess.run([each_helm, "install", "other", "chart"], check=True, capture_output=True)
    write({"chart/Chart.yaml": {"apiVersion": "v2", "name": "b", "version": "1.0.0"}})
    result = crdkit("validate", "chart", "--against=cluster:")
    assert (result.exit_code, "belongs to the release other" in result.stdout) == (1, True)
    assert "invalid ownership metadata" in deploy(each_helm).stderr


def test_chart_that_cannot_be_rendered_as_an_upgrade_fails(each_helm: Path) -> None:
    prepare(Case([config_map("a")], [], [config_map("a")]), each_helm)
    write({"chart/templates/b.yaml": '{{ with .Release }}{{ if .IsUpgrade }}{{ fail "no way up" }}{{ end }}{{ end }}'})
    write({"chart/values.yaml": "# The timeout of a DNS lookup (seconds)"})
    assert_agreement(each_helm, "no way up")


@pytest.mark.parametrize(
    "condition",
    ["gt .Release.Revision 100", "and .Release.IsUpgrade (not (tpl .Values.a .))"],
    ids=["revision", "lookup"],
)
def test_upgrade_that_fails_only_without_the_cluster_passes(each_helm: Path, condition: str) -> None:
    prepare(Case([config_map("a")], [], [config_map("a")]), each_helm)
    write({"chart/templates/b.yaml": "{{ if " + condition + ' }}{{ fail "no" }}{{ end }}'})
    if "tpl" in condition:
        write({"chart/values.yaml": {"a": '{{ if and "{}" (lookup "v1" "ConfigMap" "default" "a") }}a{{ end }}'}})
    assert_agreement(each_helm, "")


def test_release_in_another_namespace_keeps_its_objects(each_helm: Path) -> None:
    role = obj("ClusterRole", "a", "rbac.authorization.k8s.io/v1")
    prepare(Case([role], [], [role]), each_helm, "-n=shop", "--create-namespace")
    result = crdkit("validate", "chart", "--against=cluster:")
    assert (result.exit_code, "--name-template=web --helm-option=--namespace=shop" in result.stdout) == (1, True)
    assert "invalid ownership metadata" in deploy(each_helm).stderr


def test_upgrade_hooks_are_checked_although_no_object_exists(each_helm: Path) -> None:
    spec = {"serviceAccountName": "later", "containers": [{"name": "a", "image": "a"}]}
    pod = obj("Pod", "hook", metadata={"annotations": {"helm.sh/hook": "pre-upgrade"}}, spec=spec)
    prepare(Case([config_map("old")], [], [pod, obj("ServiceAccount", "later")]), each_helm)
    result = crdkit("validate", "chart", "--against=cluster:")
    assert (result.exit_code, "ServiceAccount later" in result.stdout) == (1, True), result.output


@pytest.mark.parametrize("is_installed", [False, True])
def test_release_whose_helm_was_killed_is_rejected(each_helm: Path, is_installed: bool) -> None:
    annotations = {"helm.sh/hook": "pre-install,pre-upgrade"}
    spec = {"restartPolicy": "Never", "containers": [{"name": "a", "image": "a"}]}
    endless = obj("Pod", "hook", metadata={"annotations": annotations}, spec=spec)
    prepare(Case([config_map("a")] if is_installed else [], [], [config_map("a"), endless]), each_helm)
    with subprocess.Popen([each_helm, "upgrade", "--install", "web", "chart"]) as helm:
        try:
            wait_until(lambda: kubectl("get pods -o name"))
        finally:
            helm.kill()
    write_chart([config_map("a")])
    assert "is pending-" in crdkit("validate", "chart", "--against=cluster:").stdout
    assert "another operation" in deploy(each_helm).stderr
    subprocess.run([each_helm, "rollback" if is_installed else "uninstall", "web"], check=True, capture_output=True)
    assert_agreement(each_helm, "")
    # After a rollback, the killed revision stays pending, and is now followed only by an uninstalled one.
    subprocess.run([each_helm, "uninstall", "web", "--keep-history"], check=True, capture_output=True)
    assert_agreement(each_helm, "")


@pytest.mark.parametrize("has_failed_upgrade", [False, True])
def test_killed_uninstall_needs_a_deployed_revision(each_helm: Path, has_failed_upgrade: bool) -> None:
    spec = {"restartPolicy": "Never", "containers": [{"name": "a", "image": "a"}]}
    chart = [config_map("a"), obj("Pod", "hook", metadata={"annotations": {"helm.sh/hook": "pre-delete"}}, spec=spec)]
    chart.append(settings_of_release("x{{ .Values.a }}"))
    prepare(Case(chart, [], chart), each_helm)
    if has_failed_upgrade:
        assert "immutable" in deploy(each_helm, "--set=a=1").stderr
    with subprocess.Popen([each_helm, "uninstall", "web"]) as helm:
        try:
            wait_until(lambda: kubectl("get pods -o name"))
        finally:
            helm.kill()
    result = crdkit("validate", "chart", "--against=cluster:")
    assert ("is uninstalling" in result.stdout) is not has_failed_upgrade
    assert result.exit_code == deploy(each_helm).returncode == int(not has_failed_upgrade)


def test_values_of_a_failed_revision_do_not_count(each_helm: Path) -> None:
    chart = [settings_of_release("x{{ .Values.a }}")]
    prepare(Case(chart, [], chart), each_helm)
    assert "immutable" in deploy(each_helm, "--set=a=1").stderr
    assert_agreement(each_helm, "")


@pytest.mark.parametrize("options", [[], ["--helm-option=--name-template=release-name"]])
def test_release_may_have_the_name_of_the_placeholder(each_helm: Path, options: list[str]) -> None:
    write_chart([settings_of_release("1")])
    subprocess.run([each_helm, "install", "release-name", "chart"], check=True, capture_output=True)
    assert crdkit("validate", "chart", "--against=cluster:", "--fail-on=unchecked", *options).exit_code == 0


def test_one_of_several_releases_must_be_chosen(each_helm: Path) -> None:
    write_chart([settings_of_release("1")])
    for name in ("shop", "blog"):
        subprocess.run([each_helm, "install", name, "chart"], check=True, capture_output=True)
    write_chart([settings_of_release("2")])
    result = crdkit("validate", "chart", "--against=cluster:")
    assert (result.exit_code, "several releases of this chart (blog" in result.stdout) == (1, True)
    assert "immutable" in crdkit("validate", "chart", "--against=cluster:", "--helm-option=--name-template=shop").stdout
    assert validate("chart", "--against=cluster:", "--helm-option=--name-template=new")["findings"] == []


def test_name_of_a_new_release_gets_a_notice(each_helm: Path) -> None:
    prepare(Case([settings_of_release("1")], [], [settings_of_release("2")]), each_helm)
    result = crdkit("validate", "chart", "--against=cluster:", "--helm-option=--name-template=wbe")
    assert "as an install of the new release wbe, not as an upgrade of web" in result.stderr


@pytest.mark.parametrize("options", [[], ["--helm-option=--name-template=web"]])
def test_chart_is_checked_in_part_without_the_values_of_its_release(each_helm: Path, options: list[str]) -> None:
    chart = [config_map("a", a="x{{ .Values.a }}")]
    prepare(Case(chart, [], chart), each_helm, "--set=a=1")
    arguments = ["validate", "chart", "--against=cluster:", "--fail-on=unchecked", *options]
    result = crdkit(*arguments)
    assert (result.exit_code, "helm get values" in result.output) == (1, True)
    write({"empty.yaml": "{}"})
    assert "helm get values" in crdkit(*arguments, "--helm-values=empty.yaml").output
    write({"own.yaml": subprocess.check_output([each_helm, "get", "values", "web", "-oyaml"], text=True)})
    assert crdkit(*arguments, "--helm-values=own.yaml").exit_code == 0
    assert crdkit(*arguments, "--helm-option=--set=a=2").exit_code == 0


def test_a_release_in_another_namespace_is_not_used(each_helm: Path) -> None:
    prepare(
        Case([settings_of_release("1")], [], [settings_of_release("2")]), each_helm, "-n=shop", "--create-namespace"
    )
    assert validate("chart", "--against=cluster:")["findings"] == []
    assert "immutable" in crdkit("validate", "chart", "--against=cluster:", "--helm-option=--namespace=shop").stdout


@pytest.mark.parametrize("against", ["--against=cluster:", "--against=exported.yaml"])
def test_object_of_an_unknown_release_is_checked_in_part(each_helm: Path, against: str) -> None:
    write_chart([settings_of_release("1")])
    write({"exported.yaml": owned_by("web")})
    report = validate("chart", against)
    assert list(report["reasons"].values()) == ["not compared: the name of its release is not known"]
    assert "--name-template" in report["hints"][0]
    assert "hints" not in validate("chart", against, "--helm-option=--name-template=web")


@pytest.mark.parametrize(
    ("helm_option", "expected"),
    [
        ([], ("default", "b")),
        (["--name-template", "a"], ("default", "a")),
        (["--name-template={{ .X }}"], ("default", "b")),
        (["--namespace=shop"], ("shop", "release-name")),
    ],
)
def test_release_is_that_of_most_objects(helm_option: list[str], expected: tuple[str, str]) -> None:
    assert releases.find(MEMBER, [owned_by("a"), owned_by("b"), owned_by("b")], [], helm_option).key == expected


@pytest.mark.parametrize("text", ["", "a", "WVE9PQ=="])
def test_malformed_record_counts_as_missing(text: str) -> None:
    metadata = {"namespace": "default", "labels": {"name": "a", "status": "deployed"}}
    secret = obj("Secret", "a", metadata=metadata, type="helm.sh/release.v1", data={"release": text})
    assert releases.find(MEMBER, [owned_by("a")], [secret], []).manifests is None
