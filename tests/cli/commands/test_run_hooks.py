"""``crdkit run`` with charts that have hooks."""

import json
import re
import subprocess
import sys
from pathlib import Path

import pytest

from scripts.support.waiting import TIMEOUT
from tests.support.checkers.hooks import ACCOUNT, CART, CONFIG_MAP, CRD, JOB, Manifest, annotated, chart, hook, job, pod
from tests.support.checkers.repository import obj, stream, write
from tests.support.programs import needs_helm, needs_kubectl, require_user_namespaces
from tests.support.simulation.programs import ADMINISTRATOR, CHECKED, FOREVER, WEBHOOK, operator, shell, workload
from tests.support.testing.crd_creator import MONITOR, SCRIPT, SHOP

pytestmark = [needs_helm, needs_kubectl]
PROGRAMS = ("--exec=shell:*=sh -c", f"--exec=webhook:*={WEBHOOK}")
READS_SECRET = {"envFrom": [{"secretRef": {"name": "made"}}]}


@pytest.fixture(autouse=True)
def isolated(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))


def run(*arguments: str, kinds: str = "jobs", stdin: str = "") -> subprocess.CompletedProcess[str]:
    command = [sys.executable, "-m", "crdkit", "run", *arguments, "--", "kubectl", "get", kinds, "-ojson"]
    return subprocess.run(command, input=stdin, capture_output=True, text=True, check=False, timeout=2 * TIMEOUT)


def written(*arguments: str, kinds: str = "jobs", stdin: str = "") -> list[str]:
    """Return the names of the objects that the command sees, in the order of their last change."""
    result = run(*arguments, kinds=kinds, stdin=stdin)
    assert result.returncode == 0, result.stderr
    found = [item["metadata"] for item in json.loads(result.stdout)["items"]]
    return [metadata["name"] for metadata in sorted(found, key=lambda metadata: int(metadata["resourceVersion"]))]


@pytest.mark.parametrize("options", [[], ["--simulate"]])
def test_hooks_run_one_at_a_time_around_the_other_objects(options: list[str]) -> None:
    manifests = [
        hook(job("e"), "post-install", -9),
        hook(job("f"), "pre-install,post-install"),
        obj("Secret", "d"),
        hook(obj("Secret", "c")),
        hook(job("b", serviceAccountName="shop")),
        hook(ACCOUNT, weight=-1, policy="hook-succeeded"),
        hook(job("deleted"), policy="hook-succeeded"),
        hook(job("never"), "test,pre-upgrade,pre-delete"),
    ]
    write(chart("c", *manifests) | chart("c/charts/d", hook(job("z"), weight=-2)))
    assert written(*options, "c", kinds="jobs,secrets") == list("zbcdef")


def test_a_hook_gets_crds_and_the_objects_of_earlier_paths() -> None:
    write(chart("c", hook(CART), hook(job(container=READS_SECRET))) | {"c/crds/a.yaml": CRD})
    write({"a.yaml": obj("Secret", "made")})
    assert written("--simulate", "a.yaml", "c", kinds="jobs,carts,secrets") == ["made", "a", "prepare"]


def test_charts_are_installed_in_the_order_of_their_paths() -> None:
    write(chart("db", hook(job("first")), obj("Secret", "made")) | chart("app", hook(job("second", READS_SECRET))))
    assert written("--simulate", "db", "app") == ["first", "second"]


@pytest.mark.parametrize("paths", [["c", "a.yaml"], ["a.yaml", "c"], ["."]])
def test_a_hook_does_not_let_other_objects_escape_the_policies_of_its_chart(paths: list[str]) -> None:
    namespace = obj("Namespace", "default", metadata={"labels": {"pod-security.kubernetes.io/enforce": "restricted"}})
    write(chart("c", hook(CONFIG_MAP), namespace) | {"a.yaml": pod()})
    result = run(*paths)
    assert result.returncode == 2
    assert "violates PodSecurity" in result.stderr


@pytest.mark.parametrize("paths", [["c", "a.yaml"], ["."]])
def test_the_policies_of_a_chart_check_the_config_maps_of_later_paths(paths: list[str]) -> None:
    version = "admissionregistration.k8s.io/v1"
    rule = {"apiGroups": [""], "apiVersions": ["*"], "operations": ["CREATE"], "resources": ["configmaps"]}
    spec = {"matchConstraints": {"resourceRules": [rule]}, "validations": [{"expression": "false"}]}
    policy = obj("ValidatingAdmissionPolicy", "p", version, spec=spec)
    binding = obj(f"{policy['kind']}Binding", "p", version, spec={"policyName": "p", "validationActions": ["Deny"]})
    write(chart("c", hook(job()), policy, binding) | {"a.yaml": CONFIG_MAP})
    result = run(*paths)
    assert (result.returncode, "denied request" in result.stderr) == (2, True)


def test_a_hook_gets_the_namespace_and_the_crd_of_a_later_path() -> None:
    namespace = obj("Namespace", "default", metadata={"labels": {"pod-security.kubernetes.io/enforce": "restricted"}})
    write(chart("c", hook(CART), hook(pod())) | {"a.yaml": namespace, "b.yaml": CRD})
    result = run("c", "a.yaml", "b.yaml")
    assert (result.returncode, "is forbidden: violates PodSecurity" in result.stderr) == (2, True)


def test_a_later_path_restores_a_deleted_hook() -> None:
    secret = obj("Secret", "made")
    write(chart("c", hook(secret, policy="hook-succeeded")) | {"a.yaml": secret})
    assert written("c", "a.yaml", kinds="secrets") == ["made"]
    assert written("a.yaml", "c", kinds="secrets") == []


@pytest.mark.parametrize("path", ["overlay", "overlay/kustomization.yaml", "-", "b*/a.yaml"])
def test_every_form_of_path_keeps_its_place(path: str) -> None:
    write(chart("c", hook(job())) | {"base/a.yaml": job("first"), "base/kustomization.yaml": {"resources": ["a.yaml"]}})
    write({"overlay/kustomization.yaml": {"resources": ["../base"]}})
    assert written(path, "c", stdin=json.dumps(job("first"))) == ["first", "prepare"]


def test_post_install_hooks_run_before_the_next_path() -> None:
    write(chart("db", hook(job("first"), "post-install"), hook(CRD, "post-install")))
    write(chart("app", hook(job("second"))) | {"a.yaml": CART})
    assert written("db", "app") == ["first", "second"]
    assert written("a.yaml", "db", kinds="jobs,carts") == ["first", "a"]


@pytest.mark.parametrize("is_patched", [False, True])
def test_the_webhook_of_a_chart_checks_a_later_path(is_patched: bool) -> None:
    require_user_namespaces()
    manifests = [ADMINISTRATOR, *operator()]
    if is_patched:
        del manifests[-1]["metadata"]["annotations"]
        script = "kubectl annotate validatingwebhookconfiguration hook cert-manager.io/inject-ca-from=default/hook"
        manifests.append(hook(job(container=shell(script)), "post-install"))
    write(chart("c", *manifests) | {"a.yaml": CHECKED})
    result = run(*PROGRAMS, "c", "a.yaml")
    assert (result.returncode, "denied the request" in result.stderr) == (2, True)


def test_a_program_gets_a_secret_that_follows_the_hooks_of_its_chart() -> None:
    require_user_namespaces()
    write(chart("c", hook(job(), "post-install"), workload("app", shell(FOREVER) | READS_SECRET)))
    write({"a.yaml": obj("Secret", "made")})
    assert written(*PROGRAMS, "c", "a.yaml", kinds="jobs,secrets") == ["prepare", "made"]


def test_a_custom_resource_of_an_earlier_path_waits_only_for_a_later_crd() -> None:
    write(chart("c", hook(job())) | chart("d", hook(job()), CRD) | {"cart.yaml": CART, "crd.yaml": CRD})
    assert written("cart.yaml", "crd.yaml", "c", kinds="jobs,carts") == ["a", "prepare"]
    assert written("cart.yaml", "d", kinds="jobs,carts") == ["prepare", "a"]


def test_a_wrong_version_of_an_earlier_crd_is_no_missing_crd() -> None:
    write(chart("c", hook(CART | {"apiVersion": "shop.example.com/v2"})) | {"c/crds/a.yaml": CRD})
    assert 'no matches for kind "Cart" in version "shop.example.com/v2"' in run("c").stderr


def test_a_webhook_without_a_server_does_not_block_hooks() -> None:
    write(chart("c", operator()[-1], hook(CHECKED, "post-install")))
    assert "checked" in written("c", kinds="configmaps")


def _job_that_keeps_failing() -> Manifest:
    manifest = _failing_job_with_zero_ttl()
    manifest["spec"] |= {"backoffLimit": 99, "parallelism": 3}
    return manifest


def _failing_job_with_zero_ttl() -> Manifest:
    manifest = job()
    manifest["spec"]["ttlSecondsAfterFinished"] = 0
    manifest["spec"]["template"]["metadata"] = {"annotations": {"crdkit/simulate": "fail"}}
    return manifest


@pytest.mark.parametrize(
    ("manifests", "message"),
    [
        ([ACCOUNT, hook(JOB)], "hook needs ServiceAccount shop, which does not exist yet"),
        (
            [hook(ACCOUNT, policy="hook-succeeded"), workload("app", shell(FOREVER), serviceAccountName="shop")],
            "these pods need the hook ServiceAccount shop",
        ),
        ([hook(_job_that_keeps_failing())], "has failed 3 times"),
        ([hook(JOB)], 'serviceaccount "shop" not found'),
        ([hook(job(container=READS_SECRET), "post-install")], 'cannot start: secret "made" not found'),
        ([hook(pod(nodeSelector={"a": "b"}))], "cannot start: 0/1 nodes are available"),
        ([hook(pod(restartPolicy="Always"))], "never finishes"),
        ([hook(annotated(pod(), {"crdkit/simulate": "fail"}))], "the pre-install hook Pod default/prepare has failed"),
        ([hook(_failing_job_with_zero_ttl())], "has failed: Job has reached the specified backoff limit"),
    ],
)
def test_a_hook_that_cannot_succeed_prevents_the_command(manifests: list[Manifest], message: str) -> None:
    write(chart("c", CONFIG_MAP, *manifests))
    result = run("--simulate", "c")
    assert (result.returncode, result.stdout) == (2, "")
    assert message in result.stderr


@pytest.mark.parametrize("event", ["pre-install", "post-install"])
def test_a_program_gets_the_secret_that_a_hook_creates(event: str) -> None:
    require_user_namespaces()
    creator = hook(job(container=shell("kubectl create secret generic made")), event, 1, "hook-succeeded")
    write(chart("c", hook(ADMINISTRATOR), creator, workload("app", shell(FOREVER) | READS_SECRET)))
    assert written(*PROGRAMS, "c", kinds="jobs,secrets") == ["made"]


@pytest.mark.parametrize("is_patched", [False, True])
def test_post_install_hooks_can_complete_and_use_a_webhook(is_patched: bool) -> None:
    require_user_namespaces()
    manifests = [ADMINISTRATOR, *operator()]
    if is_patched:
        del manifests[-1]["metadata"]["annotations"]
        script = "kubectl annotate validatingwebhookconfiguration hook cert-manager.io/inject-ca-from=default/hook"
        manifests.append(hook(job(container=shell(script)), "post-install", -1))
    check = shell(f"echo '{json.dumps(CHECKED)}' | kubectl create --validate=false -f - 2>&1 | grep 'rejected with'")
    write(chart("c", *manifests, hook(job("check", check), "post-install")))
    assert written(*PROGRAMS, "c")[-1] == "check"


def test_an_object_of_a_chart_waits_for_the_webhook_that_a_hook_completes() -> None:
    require_user_namespaces()
    manifests = [ADMINISTRATOR, *operator()]
    del manifests[-1]["metadata"]["annotations"]
    script = "kubectl annotate validatingwebhookconfiguration hook cert-manager.io/inject-ca-from=default/hook"
    write(chart("c", hook(job(container=shell(script)), "post-install")))
    write({"a.yaml": stream(*manifests, CHECKED)})
    result = run(*PROGRAMS, "a.yaml", "c")
    assert (result.returncode, "denied the request" in result.stderr) == (2, True)


def test_the_output_of_a_failed_hook_is_shown() -> None:
    require_user_namespaces()
    write(chart("c", hook(job(container=shell("echo no database; exit 3")))))
    result = run(*PROGRAMS, "c")
    assert result.returncode == 2
    assert "no database" in result.stderr
    assert "An --exec matches this hook" in result.stderr


def test_custom_resources_wait_for_the_crds_that_a_program_creates() -> None:
    require_user_namespaces()
    write(chart("c", ADMINISTRATOR, workload("manager", shell(SCRIPT)), CART, SHOP) | {"monitor.yaml": MONITOR})
    assert written(*PROGRAMS, "c", kinds="carts,shops") == ["a", "a"]
    result = run(*PROGRAMS, "c", "monitor.yaml")
    assert (result.returncode, re.findall(r"not applied: no CRD for (\w+)", result.stderr)) == (2, ["ServiceMonitor"])
