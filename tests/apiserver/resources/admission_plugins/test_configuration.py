"""The configuration file and the options of the admission plugins."""

import json
import os
import re
from contextlib import AsyncExitStack

import pytest

from crdkit.apimachinery.meta.version import V1_34, V1_38
from crdkit.apiserver.resources.admission_plugins.plugins import PluginNameError, check_plugin_names, load_settings
from crdkit.options.values import DEFAULT_OPTIONS, InvalidOption
from tests.support.apiserver.objects import Objects, pod_spec
from tests.support.apiserver.registry import running

V1 = "apiserver.config.k8s.io/v1"
LABEL = "pod-security.kubernetes.io/"
HOST_POD = pod_spec(hostPID=True)


def pod_security(**fields):
    content = {"apiVersion": "pod-security.admission.config.k8s.io/v1", "kind": "PodSecurityConfiguration", **fields}
    return {"name": "PodSecurity", "configuration": content}


def plugin(name, kind, api_version=V1, **fields):
    return {"name": name, "configuration": {"apiVersion": api_version, "kind": kind, **fields}}


def quota(*limited):
    return plugin("ResourceQuota", "ResourceQuotaConfiguration", limitedResources=limited)


def webhooks(**fields):
    return plugin("ValidatingAdmissionWebhook", "WebhookAdmissionConfiguration", **fields)


@pytest.fixture
def options(tmp_path):
    def write(*plugins, **others):
        path = tmp_path / "admission.json"
        path.write_text(json.dumps({"apiVersion": V1, "kind": "AdmissionConfiguration", "plugins": plugins}))
        return DEFAULT_OPTIONS | {"admission_control_config_file": path, **others}

    return write


@pytest.fixture
async def start(options):
    async def start(*plugins, **others):
        return Objects(await cleanup.enter_async_context(running(V1_38, options(*plugins, **others))))

    async with AsyncExitStack() as cleanup:
        yield start


async def test_defaults_apply_unless_a_label_overrides_them(start):
    objects = await start(pod_security(defaults={"enforce": "baseline", "enforce-version": "v1.30"}))
    assert 'violates PodSecurity "baseline:v1.30"' in (await objects.dry_run("Pod", spec=HOST_POD)).message
    await objects.patch("Namespace", "default", metadata={"labels": {f"{LABEL}enforce": "privileged"}})
    assert (await objects.dry_run("Pod", spec=HOST_POD)).code == 201


@pytest.mark.parametrize(
    "exemptions", [{"namespaces": ["default"]}, {"usernames": ["system:anonymous"]}, {"runtimeClasses": ["a"]}]
)
async def test_exemptions(start, exemptions):
    objects = await start(pod_security(defaults={"enforce": "baseline"}, exemptions=exemptions))
    await objects.create("RuntimeClass", handler="a")
    await objects.create("Pod", spec=HOST_POD | {"runtimeClassName": "a"})
    response = await objects.patch("Namespace", "default", metadata={"labels": {f"{LABEL}enforce": "restricted"}})
    expected = {
        "namespaces": ['namespace "default" is exempt from Pod Security, and the policy (enforce=restricted:latest)'],
        "usernames": ["existing pods", "a: host namespaces"],
        "runtimeClasses": [],
    }[next(iter(exemptions))]
    assert all(map(str.startswith, response.warnings, expected, strict=True))


async def test_a_limited_resource_needs_a_quota(start):
    objects = await start(quota({"resource": "configmaps", "matchContains": ["count/"]}))
    assert (await objects.dry_run("ConfigMap")).message.endswith("insufficient quota to consume: count/configmaps")
    assert (await objects.dry_run("Secret")).code == 201
    await objects.create("ResourceQuota")
    await objects.patch("ResourceQuota", status={"hard": {"count/configmaps": "1"}, "used": {"count/configmaps": "0"}})
    await objects.create("ConfigMap")
    await objects.delete("ResourceQuota")
    assert (await objects.patch("ConfigMap", data={"a": "b"})).code == 200


async def test_a_limited_scope_needs_a_quota(start):
    objects = await start(
        quota({"resource": "pods", "matchScopes": [{"scopeName": "BestEffort", "operator": "Exists"}]})
    )
    response = await objects.dry_run("Pod", spec=pod_spec())
    assert response.message == "insufficient quota to match these scopes: [{BestEffort Exists []}]"
    await objects.create("ResourceQuota", spec={"scopes": ["BestEffort"]})
    await objects.create("Pod", spec=pod_spec())


async def test_default_tolerations(start):
    objects = await start(default_not_ready_toleration_seconds=1, default_unreachable_toleration_seconds=2)
    pod = await objects.create("Pod", spec=pod_spec())
    assert [toleration["tolerationSeconds"] for toleration in pod["spec"]["tolerations"]] == [1, 2]


@pytest.mark.parametrize(
    ("host", "user"),
    [
        ("a.b.svc:443", "a.b.svc:443"),
        ("a.b.svc", "a.b.svc:443"),
        ("c.b.svc:443", "*.b.svc"),
        ("c.b.svc:8443", "*.svc:8443"),
        ("[::1]", "::1"),
        ("c.b.svc:9443", "*"),
    ],
)
def test_the_most_specific_user_has_a_webhooks_credentials(options, tmp_path, host, user):
    names = ["*", "*.svc", "*.b.svc", "*.svc:8443", "a.b.svc", "a.b.svc:443", "::1"]
    (tmp_path / "users").write_text(json.dumps({"users": [{"name": name, "user": {"token": name}} for name in names]}))
    settings = load_settings(options(webhooks(kubeConfigFile=f"{tmp_path}/users")), V1_38, controllers=True)
    assert settings["ValidatingAdmissionWebhook"].find(host).authorization == f"Bearer {user}"


@pytest.mark.parametrize(
    ("entry", "message"),
    [
        ({"name": "LimitRanger", "path": "absent"}, "No such file"),
        ({"name": "PodSecurity", "file": "a"}, "file"),
        (pod_security(defaults={"warn-version": "1.30"}), "defaults.warn-version: Invalid value"),
        (pod_security(exemptions={"namespaces": ["a", "a"]}), "exemptions.namespaces[1]: Duplicate value"),
        (pod_security(exemptions={"usernames": [""]}), "username must not be empty"),
        (quota({"matchContains": ["a"]}), "resource: Required value"),
        (webhooks(kubeConfigFile="users"), "must be an absolute file path"),
        (webhooks(misspelled=True), "misspelled"),
        (plugin("MutatingAdmissionPolicy", "MutatingAdmissionPolicyConfiguration", staticManifestsDir="/a"), "static"),
    ],
)
def test_an_invalid_file(options, entry, message):
    with pytest.raises(InvalidOption, match=re.escape(message)):
        load_settings(options(entry), V1_38, controllers=True)


@pytest.mark.parametrize(
    "entry",
    [
        {"name": "PodSecurity", "path": "empty"},
        {"name": "NodeRestriction", "path": "absent"},
        webhooks(kubeConfigFile=os.devnull, misspelled=True),
        plugin("MutatingAdmissionWebhook", "WebhookAdmission", f"{V1}alpha1", kubeConfigFile=os.devnull),
        plugin("ResourceQuota", "Configuration", "resourcequota.admission.k8s.io/v1beta1"),
    ],
)
def test_what_an_older_release_accepts(options, tmp_path, entry):
    (tmp_path / "empty").touch()
    load_settings(options(entry), V1_34, controllers=True)


def test_a_release_knows_only_its_own_plugins():
    options = DEFAULT_OPTIONS | {"disable_admission_plugins": ["PodResizeValidator"]}
    check_plugin_names(options, V1_38)
    with pytest.raises(PluginNameError, match=r"unknown in Kubernetes 1\.34"):
        check_plugin_names(options, V1_34)
