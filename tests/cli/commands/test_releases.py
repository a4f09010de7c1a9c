"""The validate command on charts, and on changes to a repository."""

import json
from pathlib import Path
from typing import Any

import pytest

from crdkit.testing import Server
from tests.support.checkers.charts import SERVICE, chart
from tests.support.checkers.crontabs import crontab, make_crd, version
from tests.support.checkers.repository import commit, config_map, deployment, git, obj, project, stream, write
from tests.support.cli.commands import crdkit
from tests.support.programs import needs_helm, needs_kustomize

__all__ = ["project"]
pytestmark = [needs_helm, needs_kustomize]
SETTINGS = config_map("settings")


def run(*arguments: str) -> tuple[int, str]:
    result = crdkit("validate", *arguments)
    return result.exit_code, result.stdout + result.stderr


def job(image: str, **annotations: str) -> dict[str, Any]:
    pod = {"restartPolicy": "Never", "containers": [{"name": "a", "image": image}]}
    return obj("Job", "a", "batch/v1", metadata={"annotations": annotations}, spec={"template": {"spec": pod}})


def test_an_error_is_located_at_the_value_that_causes_it() -> None:
    write(chart() | {"c/ci/a-values.yaml": "a: b\nport: 70000"})
    assert run(".")[1].startswith("c/ci/a-values.yaml:2: error: ")


def test_a_malformed_quantity_is_located() -> None:
    template = json.dumps(deployment(resources={"limits": {"cpu": "1", "memory": "{{ .Values.size }}"}}))
    write(chart(template=template) | {"a.yaml": "a: b\nsize: 1GB"})
    assert run("c", "--helm-values=a.yaml")[1].startswith("a.yaml:2: error: ")


def test_an_encrypted_value_is_unknown() -> None:
    write(chart() | {"a.yaml": {"protocol": "ENC[AES256_GCM,data:YQ==,type:str]", "sops": {}}})
    status, output = run("c", "--helm-values=a.yaml")
    assert (status, "0 warnings" in output, "1 object checked only in part" in output) == (0, True, True)


def test_the_charts_of_a_kustomization_need_no_option() -> None:
    entry = {"name": "c", "releaseName": "web", "valuesInline": {"port": 70000}}
    write(chart("k/charts/c") | {"k/kustomization.yaml": {"helmCharts": [entry]}})
    status, output = run(".")
    assert (status, "Service default/web (rendered from k)" in output) == (1, True)


def test_one_option_fails_what_is_unchecked() -> None:
    write({"k/a.yaml": SETTINGS, "k/kustomization.yaml": {"resources": ["a.yaml", "https://example.com/a"]}})
    status, output = run(".")
    assert (status, "1 object checked only in part" in output, "add: --allow-remote" in output) == (0, True, True)
    assert run(".", "--fail-on=unchecked")[0] == 1
    write({"k/a.yaml": stream(SETTINGS, crontab()), "k/kustomization.yaml": {"resources": ["a.yaml"]}})
    assert [run(".", "--fail-on=unchecked", "--ignore-kind", kind)[0] for kind in ("Job", "CronTab")] == [1, 0]


@pytest.mark.parametrize(
    ("annotation", "status"),
    [
        ("a=b", 1),
        ("helm.sh/hook=pre-install,pre-upgrade", 0),
        ("argocd.argoproj.io/hook=PreSync", 0),
        ("argocd.argoproj.io/sync-options=Replace=true", 1),
        ("argocd.argoproj.io/sync-options=Force=true,Replace=true", 0),
        ("kustomize.toolkit.fluxcd.io/force=Enabled", 0),
        ("kustomize.toolkit.fluxcd.io/force=disabled", 1),
        ("kustomize.toolkit.fluxcd.io/ssa=IfNotPresent", 0),
        ("kapp.k14s.io/update-strategy=fallback-on-replace", 0),
    ],
)
def test_what_a_tool_recreates_is_not_an_update(annotation: str, status: int) -> None:
    annotations = dict([annotation.split("=", 1)])
    write({"old.yaml": job("a", **annotations), "new.yaml": job("b", **annotations)})
    assert run("new.yaml", "--against", "old.yaml")[0] == status


@pytest.mark.parametrize(("name", "status"), [("helm.sh/hook", 0), ("argocd.argoproj.io/hook", 1)])
def test_helm_acts_only_on_its_own_annotations(name: str, status: int) -> None:
    write(chart(template=json.dumps(job("a", **{name: "pre-upgrade"}))))
    commit()
    write({"c/templates/a.yaml": job("b", **{name: "pre-upgrade"})})
    assert run(".", "--against", "HEAD")[0] == status


@pytest.mark.parametrize(("size", "can_expand", "status"), [("3Gi", None, 0), ("1Gi", None, 1), ("3Gi", False, 1)])
def test_a_claim_can_grow(size: str, status: int, *, can_expand: bool | None) -> None:
    def claim(size: str) -> object:
        spec = {"accessModes": ["ReadWriteOnce"], "storageClassName": "a", "resources": {"requests": {"storage": size}}}
        return obj("PersistentVolumeClaim", "a", spec=spec)

    classes = [] if can_expand is None else [obj("StorageClass", "a", "storage.k8s.io/v1", provisioner="a")]
    write({"old.yaml": claim("2Gi"), "new.yaml": stream(claim(size), *classes)})
    assert run("new.yaml", "--against", "old.yaml")[0] == status


def test_an_immutable_secret_that_a_chart_looks_up_is_not_updated() -> None:
    data = {"a": "{{ randAlpha 9 }}{{ lookup (`v1`) `Secret` `a` `a` }}"}
    write(chart(template=json.dumps(obj("Secret", "a", immutable=True, stringData=data))))
    commit()
    write({"c/values.yaml": "a: b"})
    status, output = run(".", "--against", "HEAD", "--fail-on", "warning")
    assert status == 0, output


def test_an_error_that_only_an_install_has_is_found_in_an_update() -> None:
    write({"a.yaml": SETTINGS})
    commit()
    write(chart(template=SERVICE.replace(".Values.port", "ternary 70000 80 .Release.IsInstall")))
    assert run(".", "--against", "HEAD")[0] == 1


def test_a_message_about_an_immutable_field_is_short_and_can_be_accepted() -> None:
    write({"old.yaml": job("a"), "new.yaml": job("b")})
    arguments = "new.yaml", "--against", "old.yaml"
    assert "spec.template: Invalid value: {...}: field is immutable\n" in run(*arguments)[1]
    run(*arguments, "--write-baseline", "accepted.json")
    assert run(*arguments, "--baseline", "accepted.json")[0] == 0


def test_a_crd_keeps_its_stored_versions(monkeypatch: pytest.MonkeyPatch) -> None:
    write({"new.yaml": make_crd(version("v2"))})
    with Server() as server:
        server.apply(make_crd())
        server.apply(make_crd(version("v1") | {"storage": False}, version("v2")))
        monkeypatch.setenv("KUBECONFIG", server.kubeconfig)
        status, output = run("new.yaml", "--against", "cluster:")
    assert (status, 'status.storedVersions[0]: Invalid value: "v1"' in output) == (1, True)


@pytest.mark.parametrize(("has_crontab", "status"), [(False, 0), (True, 1)])
def test_helm_leaves_the_crds_of_a_chart_alone(status: int, *, has_crontab: bool) -> None:
    write(chart() | {"c/crds/a.yaml": make_crd()})
    commit()
    write({"c/crds/a.yaml": make_crd(version("v2"))})
    write({"c/templates/b.yaml": crontab() | {"apiVersion": "example.com/v2"}} if has_crontab else {})
    assert run(".", "--against", "HEAD")[0] == status


@pytest.mark.parametrize(
    ("old", "new", "arguments"),
    [
        ({}, {"new/a.yaml": SETTINGS}, ["new"]),
        ({"a.yaml": deployment(-1)}, {"a.yaml": deployment()}, ["."]),
        ({"a.yaml": obj("Namespace", "Shop")}, {"a.yaml": obj("Namespace", "shop")}, ["."]),
        (chart(), {"c/ci/a.yaml": "port: 81"}, ["c", "--helm-values", "ci/*.yaml"]),
        (chart(), chart(template='{{ if .Release.IsUpgrade }}{{ fail "no password" }}{{ end }}' + SERVICE), ["."]),
        ({"x/a.yaml": job("a"), "y/a.yaml": job("b")}, {"z/a.yaml": job("c")}, ["."]),
        (
            chart(template=json.dumps(deployment(app="{{ .Values.protocol }}"))),
            {"c/ci/a.yaml": "protocol: a"},
            ["c", "--helm-values", "ci/*.yaml"],
        ),
    ],
)
def test_the_base_does_not_fail_a_good_change(
    old: dict[str, object], new: dict[str, object], arguments: list[str]
) -> None:
    write(old | {"README": ""})
    commit()
    write(new)
    status, output = run(*arguments, "--against", "HEAD", "--fail-on", "warning", "--fail-on=unchecked")
    assert status == 0, output


@pytest.mark.parametrize(
    ("old", "new"),
    [
        ({"a.yaml": "kind: ["}, {"a.yaml": SETTINGS}),
        ({"k/kustomization.yaml": {"resources": ["a.yaml"]}}, {"k/a.yaml": SETTINGS}),
        (chart(template='{{ fail "a" }}'), chart()),
        (
            chart(
                template=SERVICE + '{{ include "b" . }}', dependencies=[{"name": "l", "repository": "https://a.test"}]
            ),
            chart("c/charts/l", '{{ define "b" }}  type: NodePort{{ end }}'),
        ),
    ],
)
def test_a_base_that_cannot_be_rendered_is_unchecked(old: dict[str, object], new: dict[str, object]) -> None:
    write(old)
    commit()
    write(new)
    status, output = run(".", "--against", "HEAD", "--fail-on", "warning")
    assert (status, "not compared: " in output, "checked only in part" in output) == (0, True, True)
    assert run(".", "--against", "HEAD", "--fail-on", "unchecked")[0] == 1


def test_the_base_has_its_own_value_files() -> None:
    write(chart(template=json.dumps(deployment(app="{{ .Values.app }}"))) | {"prod.yaml": "app: a"})
    commit()
    write({"prod.yaml": "app: b"})
    assert run("c", "--helm-values", "prod.yaml", "--against", "HEAD")[0] == 1


def test_a_branch_is_compared_with_the_merge_base_and_a_tag_with_itself() -> None:
    write({"crd/a.yaml": make_crd(), "a.yaml": job("a")})
    commit()
    git("branch start", "checkout -qb trunk")
    write({"crd/a.yaml": make_crd(version("v1"), version("v2") | {"storage": False}), "a.yaml": job("b")})
    commit()
    git("checkout -q start")
    for base, status in (("trunk", 0), ("old", 1)):
        assert run(".", "--against", base)[0] == crdkit("diff", base, "crd").exit_code == status


@pytest.mark.parametrize(("directory", "status"), [("k", 0), ("other", 1)])
def test_diff_doubts_a_removal_only_where_nothing_is_rendered(directory: str, status: int) -> None:
    other = make_crd(names={"kind": "Other", "plural": "others"}) | {"metadata": {"name": "others.example.com"}}
    write({"a.yaml": other, "k/a.yaml": make_crd(), "k/kustomization.yaml": {"resources": ["a.yaml"]}})
    commit()
    write({"k/a.yaml": SETTINGS, f"{directory}/kustomization.yaml": {"resources": ["https://example.com/a"]}})
    assert crdkit("diff", "HEAD", ".").exit_code == status


@pytest.mark.parametrize("old", [None, "kind: [", SETTINGS, make_crd(scope="Wrong")])
def test_diff_takes_what_the_base_lacks_as_new(old: object) -> None:
    write({"crd/a.yaml": old} if old else {"README": ""})
    commit()
    write({"crd/a.yaml": make_crd()})
    result = crdkit("diff", "HEAD", "crd")
    assert (result.exit_code, "CRD added" in result.stdout, ": warning: " in result.stderr) == (0, True, True)


def test_a_shallow_clone_gets_a_warning() -> None:
    write({"a.yaml": SETTINGS})
    commit()
    git("branch trunk", "checkout -q --orphan unrelated")
    write({"b.yaml": config_map("b")})
    commit()
    assert "no merge base" in run(".", "--against", "trunk")[1]


def test_examples_do_not_conflict_and_repeated_warnings_are_counted() -> None:
    write({"examples/a.yaml": SETTINGS, "examples/b.yaml": SETTINGS, "other/a.yaml": SETTINGS})
    assert " 0 warnings" in run(".")[1]
    write({f"deploy/{number}.{suffix}": SETTINGS for number in range(9) for suffix in ("yaml", "yaml.j2")})
    assert "and 5 more like these warnings" in run(".")[1]
    output = run(".", "--verbose")[1]
    assert (output.count("also defined"), output.count("not YAML or JSON")) == (8, 9)


def test_each_failed_value_file_is_named() -> None:
    write(chart(template='{{ fail "a" }}') | {"c/ci/a.yaml": "", "c/ci/b.yaml": ""})
    output = run("c", "--helm-values", "ci/*.yaml")[1]
    assert "error: with ci/a.yaml: " in output
    assert "error: with ci/b.yaml: " in output


def test_a_chart_is_compared_with_its_earlier_self() -> None:
    def template(app: str) -> str:
        return json.dumps(deployment(app=app) | {"metadata": {"name": "{{ .Release.Name }}"}})

    write(chart(template=template("a")))
    commit()
    write(chart(template=template("b")))
    status, output = run(".", "--against", "HEAD")
    assert (status, "field is immutable" in output) == (1, True)


def test_a_remote_base_that_both_revisions_lack_gets_one_warning() -> None:
    write({"k/kustomization.yaml": {"resources": ["a.yaml", "https://example.com/a"]}, "k/a.yaml": SETTINGS})
    commit()
    git("branch trunk")
    assert run(".", "--against", "trunk")[1].count("warning: ") == 1


@pytest.mark.parametrize("file", ["ci/a-values.yaml", "values-prod.yaml"])
@pytest.mark.parametrize(("port", "status"), [(70000, 1), (80, 0), (None, 0)])
def test_the_defaults_of_a_chart_are_checked_beside_its_value_files(file: str, port: int | None, status: int) -> None:
    template = SERVICE.replace(".Values.port", 'required "port" .Values.port')
    write(chart(template=template) | {"c/values.yaml": {"port": port}, f"c/{file}": "port: 81"})
    assert run(".")[0] == status


@pytest.mark.parametrize(("file", "status"), [("ci/a-values.yaml", 1), ("values-prod.yaml", 0)])
def test_only_a_value_file_beside_the_defaults_may_supply_what_they_lack(file: str, status: int) -> None:
    write(chart(template=SERVICE.replace(".Values.port", ".Values.a.port")) | {f"c/{file}": "a: {port: 81}"})
    assert run(".")[0] == status


@pytest.mark.parametrize(("app", "status"), [("b", 1), ("a", 0)])
def test_a_missing_value_does_not_hide_a_change_to_an_immutable_field(app: str, status: int) -> None:
    def template(app: str) -> str:
        return json.dumps(deployment("N", app=app)).replace(
            '"N"', "{{ required `replicas` .Values.replicas | default 1 }}"
        )

    write(chart(template=template("a")))
    commit()
    write(chart(template=template(app)) | {"c/README": "changed"})
    assert run(".", "--against", "HEAD")[0] == status


@pytest.mark.parametrize("is_changed", [False, True])
def test_random_values_change_only_with_their_release(*, is_changed: bool) -> None:
    template = json.dumps(job("{{ randAlpha 9 }}")) + "\n# {{ .Release.IsUpgrade }}"
    write(chart(template=template))
    commit()
    write({"c/values.yaml": "port: 81"} if is_changed else {"b.yaml": SETTINGS})
    assert run(".", "--against", "HEAD")[0] == is_changed


@pytest.mark.parametrize(("seconds", "metadata", "status"), [(60, {}, 0), (60, {"uid": "1"}, 1), (10**8, {}, 1)])
def test_a_job_with_a_short_time_to_live_is_gone(seconds: int, metadata: dict[str, str], status: int) -> None:
    old = job("a")
    old["spec"]["ttlSecondsAfterFinished"] = seconds
    old["metadata"] |= metadata
    write({"old.yaml": old, "new.yaml": job("b")})
    assert run("new.yaml", "--against", "old.yaml")[0] == status


@pytest.mark.parametrize(
    ("old", "new", "problem"), [("", "", ""), (".Values.port", "70000", "70000"), ("protocol:", "protocl:", "protocl")]
)
def test_a_chart_without_its_library_is_searched_for_mistakes(old: str, new: str, problem: str) -> None:
    template = SERVICE.replace("{{ .Release.Name }}", '{{ include "l.name" . }}-web').replace(old, new)
    write(chart(template=template, dependencies=[{"name": "l", "repository": "https://example.com"}]))
    status, output = run(".")
    assert (status, output.count(": warning: ") > 1, problem in output) == (0, bool(problem), True)


def test_the_library_beside_a_chart_takes_the_place_of_one_that_is_not_downloaded() -> None:
    write(chart("l", "", type="library") | {"l/templates/_a.tpl": f'{{{{ define "l.all" }}}}{SERVICE}{{{{ end }}}}'})
    write(chart(template='{{ include "l.all" . }}', dependencies=[{"name": "l", "repository": "https://example.com"}]))
    write({"c/ci/a-values.yaml": "port: 70000"})
    status, output = run(".")
    assert (status, "rendered with ../l in its place" in output) == (1, True)


def test_a_misspelled_kind_to_ignore_is_named() -> None:
    write({"a.yaml": stream(SETTINGS, job("a"))})
    assert "--ignore-kind Jobs matches no object; did you mean Job?" in run(".", "--ignore-kind=Jobs")[1]
    assert "matches no object" not in run(".", "--ignore-kind=Job.batch")[1]


@pytest.mark.parametrize("pattern", ["../values.yaml", "../../values.yaml", "{}/values.yaml"])
def test_only_the_command_line_names_values_outside_the_checkout(pattern: str, tmp_path: Path) -> None:
    pattern = pattern.format(tmp_path)
    write(chart() | {"../values.yaml": "protocol: s3cret", ".crdkit.yaml": {"helm-values": pattern}})
    commit()
    status, output = run(".")
    assert (status, "outside the checkout" in output, "s3cret" in output) == (1, True, False)
    assert "s3cret" in run(".", "--helm-values", pattern)[1]
