"""The validate command on GitOps repositories: catalogs, SOPS, Flux, Crossplane and ways of deploying."""

import json
import os
from pathlib import Path
from typing import Any

import pytest

from crdkit.testing import Server
from tests.support.checkers.charts import application, chart, helm_release
from tests.support.checkers.crontabs import crontab, make_crd
from tests.support.checkers.repository import (
    HOST_POD,
    config_map,
    deployment,
    flux,
    namespace,
    obj,
    project,
    stream,
    write,
)
from tests.support.cli.commands import crdkit, validate
from tests.support.programs import needs_helm, needs_kustomize

pytestmark = pytest.mark.slow

__all__ = ["project"]

CIPHERTEXT = "ENC[AES256_GCM,data:YQ==,iv:YQ==,tag:YQ==,type:str]"
SOPS = {"mac": CIPHERTEXT, "version": "3.9.0"}
CATALOG = "catalog/{group}/{kind}.yaml"


def fields(*arguments: str, severity: str = "error") -> list[str]:
    return [it["field"] or it["message"] for it in validate(*arguments)["findings"] if it["severity"] == severity]


def block(text: str) -> str:
    """Return a Deployment in block style, in which a variable needs no quotes."""
    spec = "".join(f"  {name}: {json.dumps(value)}\n" for name, value in deployment()["spec"].items())
    return "apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: a, namespace: default}\nspec:\n" + spec.replace(
        ": 1\n", f": {text}\n"
    )


def test_catalog_is_read_only_for_the_kinds_in_use() -> None:
    write({"a.yaml": crontab(replicas=0), "catalog/example.com/crontab.yaml": make_crd(), "catalog/b.com/b.yaml": "["})
    assert fields("a.yaml", "--crds", CATALOG) == ["spec.replicas"]
    assert "--crds 'https://" in crdkit("validate", "a.yaml").stderr
    for template, message in (("gone/{kind}.yaml", "does not exist"), ("catalog/{name}", "unknown placeholder")):
        assert message in crdkit("validate", "a.yaml", "--crds", template).stderr


def test_changed_crd_is_not_taken_from_the_cache() -> None:
    crd = json.dumps(make_crd()) + " " * 5000
    write({"a.yaml": crontab(replicas=0), "catalog/example.com/crontab.yaml": crd})
    assert fields("a.yaml", "--crds", CATALOG) == fields("a.yaml", "--crds", CATALOG) == ["spec.replicas"]
    write({"catalog/example.com/crontab.yaml": crd.replace('"minimum": 1', '"minimum": 0')})
    assert fields("a.yaml", "--crds", CATALOG) == []


def test_downloads_are_cached_for_a_day(url: str, tmp_path: Path) -> None:
    write({"a.yaml": crontab(replicas=0), "catalog/example.com/crontab.yaml": make_crd()})
    assert fields("a.yaml", "--crds", f"{url}/{CATALOG}") == ["spec.replicas"]
    Path("catalog/example.com/crontab.yaml").unlink()
    assert fields("a.yaml", "--crds", f"{url}/{CATALOG}") == ["spec.replicas"]
    for file in tmp_path.glob("cache/crdkit/downloads/*"):
        os.utime(file, (0, 0))
    assert validate("a.yaml", "--crds", f"{url}/{CATALOG}")["skipped"] == {"no CRD for CronTab.example.com": 1}


def test_manifest_cannot_steer_the_catalog_elsewhere() -> None:
    write({"a.yaml": obj("../../secret", "a", "a.b/v1"), "secret.yaml": "[", "catalog/a.b/b.yaml": ""})
    assert validate("a.yaml", "--crds", CATALOG)["findings"] == []


def test_outdated_catalog_skips_only_newer_versions() -> None:
    write({f"{name}.yaml": crontab() | {"apiVersion": f"example.com/{name}"} for name in ("v1beta1", "v2alpha1")})
    write({"catalog/example.com/crontab.yaml": make_crd()})
    report = validate("v1beta1.yaml", "v2alpha1.yaml", "--crds", CATALOG)
    assert (report["errors"], list(report["reasons"])) == (["v1beta1.yaml"], ["v2alpha1.yaml"])


def test_json_schema_is_the_fallback() -> None:
    port = {"oneOf": [{"type": "string"}, {"type": "integer"}]}
    properties = {"size": {"type": ["integer", "null"]}, "port": port, "values": {"type": "object"}}
    spec = {"type": "object", "properties": properties, "additionalProperties": False}
    write({"catalog/example.com/widget_v1.json": {"type": "object", "properties": {"spec": spec}}})
    write({"a.yaml": obj("Widget", "a", "example.com/v1", spec={"size": None, "port": 1, "values": {"a": 1}})})
    write({"b.yaml": obj("Widget", "b", "example.com/v1", spec={"size": "big", "port": True, "colour": "red"})})
    sources = "--crds", CATALOG, "--crds", "catalog/{{.Group}}/{{.ResourceKind}}_{{.ResourceAPIVersion}}.json"
    report = validate("a.yaml", *sources)
    assert (report["findings"], report["reasons"]) == (
        [],
        {"a.yaml": "the CRD may differ: only a JSON Schema is known"},
    )
    assert set(fields("b.yaml", *sources)) == {"spec.size", "spec.port", "spec.colour"}


def test_other_kind_of_a_custom_group_is_skipped_with_a_warning() -> None:
    write({"crd.yaml": make_crd(), "a.yaml": obj("Gadget", "a", "example.com/v1")})
    assert (fields("."), len(fields(".", severity="warning"))) == ([], 1)
    assert validate(".", "--fail-on=unchecked")["errors"] == ["a.yaml"]


@pytest.mark.parametrize(
    "content",
    [
        {"data": {"a": CIPHERTEXT}},
        {"stringData": {"a": CIPHERTEXT}},
        {"type": "kubernetes.io/dockerconfigjson", "stringData": {".dockerconfigjson": CIPHERTEXT}},
        {"type": "kubernetes.io/tls", "data": {"tls.crt": CIPHERTEXT, "tls.key": CIPHERTEXT}},
    ],
)
def test_only_the_encrypted_parts_are_left_unchecked(content: dict[str, Any]) -> None:
    write({"a.yaml": obj("Secret", "a", sops=SOPS, **content), "b.yaml": obj("Secret", "B", sops=SOPS, a=1, **content)})
    report = validate("a.yaml")
    assert (report["findings"], report["reasons"]["a.yaml"].split(": ")[1]) == ([], "encrypted with SOPS")
    assert sorted(fields("b.yaml")) == ["a", "metadata.name"]


def test_variables_get_defaults_and_given_values() -> None:
    write({"a.yaml": block("${N:=2}"), "b.yaml": block("${N:=-1}")})
    report = validate("a.yaml")
    assert (report["findings"], report["reasons"]) == (
        [],
        {"a.yaml": "variable without a value: its default is assumed"},
    )
    assert fields("b.yaml") == fields("a.yaml", "--substitute", "N=-1") == ["spec.replicas"]


def test_variable_without_a_value_hides_no_other_error() -> None:
    resources = {"limits": {"memory": "${SIZE}Gi"}}
    write({"a.yaml": deployment("${N}", "${APP}", resources=resources)})
    report = validate("a.yaml")
    assert (report["errors"], "spec.replicas" in report["reasons"]["a.yaml"]) == ([], True)
    assert crdkit("validate", "a.yaml", "--fail-on", "warning").exit_code == 1
    write({"a.yaml": deployment("${N}", "${APP}", resources=resources, imagePullPolicy="Sometimes")})
    assert fields("a.yaml") == ["spec.template.spec.containers[0].imagePullPolicy"]
    write({"a.yaml": deployment("${N}", "${APP}", stdin="yes")})
    assert validate("a.yaml")["errors"] == ["a.yaml"]


def test_variable_that_other_fields_depend_on_causes_no_error() -> None:
    write(
        {
            "a.yaml": obj(
                "Service", "${ NAME }", spec={"type": "${TYPE}", "ports": [{"port": "${P}", "nodePort": 30000}]}
            )
        }
    )
    assert fields("a.yaml") == []


def test_shell_variable_is_left_alone() -> None:
    write({"a.yaml": deployment(args=["echo ${HOME}"])})
    assert (validate("a.yaml")["findings"], validate("a.yaml")["unchecked"]) == ([], [])


@pytest.mark.parametrize("command", [["validate", "."], ["lint", "."], ["diff", "crd.yaml", "."]])
def test_a_run_over_files_says_once_that_more_is_deployed(command: list[str]) -> None:
    write({"crd.yaml": make_crd(), "a.yaml": stream(flux("missing"), helm_release(), application())})
    result = crdkit(*command)
    assert (result.exit_code, result.output.count("docs/guides/gitops.md")) == (0, 1)
    assert "--allow-remote" not in result.output
    assert crdkit(*command, "--fail-on=unchecked").exit_code == 1


@pytest.mark.parametrize(
    ("patch", "kind", "errors"),
    [
        ("[{op: replace, path: /spec/replicas, value: 1}]", "Deployment", []),
        ("{kind: Deployment, metadata: {name: a}, spec: {replicas: 1}}", None, []),
        ("spec: {patches: [{target: {kind: Deployment}, patch: 'spec: {replicas: 1}'}]}", "Kustomization", []),
        ("spec: {paused: true}", "Deployment", ["spec.replicas"]),
        ("spec: {replicas: 1}", "StatefulSet", ["spec.replicas"]),
    ],
)
def test_an_error_that_a_patch_may_correct_is_a_warning(patch: str, kind: str | None, errors: list[str]) -> None:
    kustomization = flux("apps", patches=[{"patch": patch, "target": {"kind": kind}}])
    write({"apps/a.yaml": deployment(-1), "flux.yaml": kustomization})
    assert fields(".") == errors
    assert [*errors, *fields(".", severity="warning")] == ["spec.replicas"]
    assert crdkit("validate", "-", stdin=stream(kustomization, deployment(-1))).exit_code == 1


def patching(text: str, path: str = "apps", **target: str) -> dict[str, Any]:
    return flux(path, patches=[{"patch": text, "target": target}])


ROLE = {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "view"}
SUBJECTS = [{"kind": "ServiceAccount", "name": "default"}]
BINDING = obj("ClusterRoleBinding", "a", "rbac.authorization.k8s.io/v1", roleRef=ROLE, subjects=SUBJECTS)
UNMOUNTED = deployment(volumeMounts=[{"name": "v", "mountPath": "/v"}])


@pytest.mark.parametrize(
    ("manifest", "kustomization", "severity"),
    [
        (deployment(-1), patching("replicas", name="other"), "error"),
        (deployment(-1), patching("{kind: Deployment, metadata: {name: other}, spec: {replicas: 1}}"), "error"),
        (deployment(-1), patching("replicas", "infra", kind="Deployment"), "error"),
        (deployment(-1), patching("replicas", name="a|b"), "warning"),
        (deployment(-1), patching("patches: [{kind: Deployment, replicas}]", "infra", name="other"), "warning"),
        (config_map("A"), patching("metadata: {name: any}", kind="ConfigMap"), "error"),
        (config_map("A"), patching("[{op: add, path: /metadata/name, value: a}]", kind="ConfigMap"), "warning"),
        (deployment(image=""), patching("image", labelSelector="a=b"), "warning"),
        (UNMOUNTED, patching("volumes: [{name: v}]", kind="Deployment"), "warning"),
        (deployment(image=""), flux("apps", components=["../c"]), "warning"),
        (deployment(image=""), flux("app", components=["../c"]), "error"),
        (deployment(-1), flux("apps", components=["../c"]), "error"),
        (BINDING, flux("apps", targetNamespace="a"), "warning"),
        (deployment(image=""), flux("apps", targetNamespace="a"), "error"),
    ],
)
def test_a_patch_must_select_the_object_and_may_set_the_field(
    manifest: object, kustomization: object, severity: str
) -> None:
    write({"apps/a.yaml": manifest, "flux.yaml": kustomization})
    assert [finding["severity"] for finding in validate(".")["findings"]] == [severity]


@needs_kustomize
def test_a_patch_reaches_the_bases_of_its_directory() -> None:
    write({"base/a.yaml": deployment(-1), "base/kustomization.yaml": {"resources": ["a.yaml"]}})
    write({"apps/kustomization.yaml": {"resources": ["../base"], "namePrefix": "prod-"}})
    write({"flux.yaml": patching("replicas", name="a")})
    assert (fields("."), fields(".", severity="warning")) == ([], ["spec.replicas"])


@needs_helm
@pytest.mark.parametrize("deployer", [helm_release(values={"port": 80}), application()])
def test_a_chart_may_get_its_values_from_flux_or_argo_cd(deployer: object) -> None:
    write(chart() | {"c/values.yaml": "protocol: TCP"})
    assert "spec.ports[0].port" in fields(".")
    write({"a.yaml": deployer})
    assert (fields("."), "spec.ports[0].port" in fields(".", severity="warning")) == ([], True)
    write({"c/ci/a-values.yaml": "port: 0"})
    assert "spec.ports[0].port" in fields(".")


@needs_helm
def test_an_application_for_the_root_installs_no_chart_below_it() -> None:
    write(chart() | {"c/values.yaml": "protocol: TCP", "a.yaml": application(path=".")})
    assert "spec.ports[0].port" in fields(".")


@needs_kustomize
@pytest.mark.parametrize(
    ("other", "status"),
    [
        (application(), 1),
        (flux("k"), 0),
        (config_map("argocd-cm", **{"kustomize.buildOptions": "--load-restrictor LoadRestrictionsNone"}), 0),
    ],
)
def test_a_kustomization_may_read_outside_its_directory_if_its_tool_allows_that(other: object, status: int) -> None:
    write({"k/kustomization.yaml": {"resources": ["../a.yaml"], "namespace": "a"}, "a.yaml": deployment()})
    write({"other.yaml": other})
    assert crdkit("validate", ".").exit_code == status


@needs_kustomize
def test_pod_security_level_that_another_overlay_lacks_is_named() -> None:
    write({"infra/all.yaml": obj("List", "", items=[namespace("baseline"), obj("ConfigMap", "a")])})
    write({"app/all.yaml": HOST_POD | {"metadata": {"name": "a", "namespace": "shop"}}})
    write({f"{name}/kustomization.yaml": {"resources": ["all.yaml"]} for name in ("infra", "app")})
    assert "were not checked against infra/all.yaml" in validate(".")["hints"][0]
    assert validate(".", "--against", "infra/all.yaml")["errors"] == ["app/all.yaml"]


def test_skipped_kinds_still_affect_other_objects() -> None:
    pod = HOST_POD | {"metadata": {"name": "a", "namespace": "shop"}}
    write({"crd.yaml": make_crd(), "valid.yaml": crontab(), "shop.yaml": namespace("baseline"), "pod.yaml": pod})
    assert validate(".", "--ignore-kind=CustomResourceDefinition", "--ignore-kind=Namespace")["errors"] == ["pod.yaml"]


@needs_kustomize
def test_object_whose_crd_is_ambiguous_is_checked_in_part() -> None:
    for name in "ab":
        write({f"{name}/kustomization.yaml": {"resources": ["crd.yaml"]}, f"{name}/crd.yaml": make_crd()})
    write({"job.yaml": crontab()})
    assert validate(".")["reasons"] == {}
    write({"a/crd.yaml": json.dumps(make_crd()).replace('"minimum": 1', '"minimum": 9')})
    assert validate(".")["reasons"] == {"job.yaml": "the CRD may differ: other overlays differ from b/crd.yaml"}


def test_object_with_an_accepted_error_is_checked_in_part() -> None:
    write({"a.yaml": deployment("many", imagePullPolicy="Sometimes")})
    report = validate("a.yaml", "--write-baseline", "baseline.json")
    assert (report["findings"], report["reasons"]) == (
        [],
        {"a.yaml": "hidden by another finding: an error in the baseline"},
    )


@pytest.mark.parametrize(
    ("version", "kind", "spec"),
    [
        ("v1", "XWidget", {"compositionRef": {"name": "a"}}),
        ("v1", "Widget", {"writeConnectionSecretToRef": {"name": "a"}}),
        ("v2", "XWidget", {"crossplane": {"compositionRef": {"name": "a"}}}),
    ],
)
def test_xrd_defines_kinds(version: str, kind: str, spec: dict[str, Any]) -> None:
    schema = {"properties": {"spec": {"properties": {"size": {"type": "integer"}}}}}
    definition = {
        "group": "example.com",
        "names": {"kind": "XWidget", "plural": "xwidgets"},
        "claimNames": {"kind": "Widget", "plural": "widgets"},
        "versions": [{"name": "v1", "served": True, "referenceable": True, "schema": {"openAPIV3Schema": schema}}],
    }
    api_version = f"apiextensions.crossplane.io/{version}"
    write({"xrd.yaml": obj("CompositeResourceDefinition", "xwidgets.example.com", api_version, spec=definition)})
    write({"a.yaml": obj(kind, "a", "example.com/v1", spec=spec | {"size": "big"})})
    assert fields(".") == fields("a.yaml", "--crds", "xrd.yaml") == ["spec.size"]
    assert crdkit("diff", "xrd.yaml", "xrd.yaml").exit_code == 0


def test_size_limit_of_client_side_apply() -> None:
    write({"a.yaml": obj("ConfigMap", "a", data={"a": "a" * 261_990})})
    (warning,) = fields("a.yaml", severity="warning")
    assert "262144 bytes" in warning
    assert fields("a.yaml", "--method", "client-side") == ["metadata.annotations"]
    assert (
        validate("a.yaml", "--method=server-side")["findings"]
        == validate("a.yaml", "--method", "create")["findings"]
        == []
    )
    write({"a.yaml": obj("ConfigMap", "a", data={"a": "a" * 261_975})})
    assert fields("a.yaml", "--method", "client-side") == []


def test_create_needs_a_new_name_and_apply_a_fixed_one() -> None:
    write({"a.yaml": obj("ConfigMap", "a"), "b.yaml": obj("ConfigMap", "") | {"metadata": {"generateName": "b-"}}})
    assert fields(".", "--method", "create", "--against", "a.yaml") == ['configmaps "a" already exists']
    assert fields(".", "--method", "client-side", "--against", "a.yaml") == ["metadata.generateName"]


def test_against_a_cluster(apiserver: Server, monkeypatch: pytest.MonkeyPatch) -> None:
    apiserver.apply([make_crd(), namespace("baseline"), deployment()])
    monkeypatch.setenv("KUBECONFIG", str(apiserver.kubeconfig))
    write({"a.yaml": deployment(app="b"), "b.yaml": crontab(replicas=0), "c.yaml": HOST_POD})
    assert validate(".", "--against", "cluster:")["errors"] == ["a.yaml", "b.yaml", "c.yaml"]
    write({"a.yaml": deployment(2)})
    arguments = "a.yaml", "--against", "cluster:", "--method=server-side", "--field-manager", "other"
    assert "conflict with" in fields(*arguments)[0]
    assert fields(*arguments, "--force-conflicts") == fields("a.yaml", "--against", "cluster:") == []
