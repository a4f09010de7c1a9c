"""The PodSecurity plugin."""

import pytest

from crdkit.apimachinery.meta.version import V1_36, V1_37
from tests.support.apiserver.objects import pod_spec
from tests.support.apiserver.registry import MERGE


async def enforce(objects, level, version="latest"):
    labels = {"pod-security.kubernetes.io/enforce": level, "pod-security.kubernetes.io/enforce-version": version}
    return await objects.patch("Namespace", "default", metadata={"labels": labels})


async def test_invalid_labels(objects):
    level, version = (await enforce(objects, "strict", "1.30")).causes
    assert level.endswith("must be one of privileged, baseline, restricted")
    assert version.endswith('must be "latest" or "v1.x"')


async def test_existing_pods_are_reported_and_can_still_be_labelled(objects):
    for name in "ab":
        await objects.create("Pod", name, spec=pod_spec(hostPID=True))
    assert (await enforce(objects, "baseline")).warnings == [
        'existing pods in namespace "default" violate the new PodSecurity enforce level "baseline:latest"',
        "a (and 1 other pod): host namespaces",
    ]
    assert (await objects.patch("Pod", metadata={"labels": {"a": "b"}})).code == 200
    assert (await objects.patch("Pod", spec=pod_spec({"image": "app:2"}))).code == 403


@pytest.mark.slow
@pytest.mark.parametrize(
    ("spec", "allowed_in", "rejected_in", "reason"),
    [
        (pod_spec(securityContext={"sysctls": [{"name": "net.ipv4.tcp_rmem"}]}), "v1.32", "v1.31", "forbidden sysctls"),
        (pod_spec(securityContext={"seLinuxOptions": {"type": "container_engine_t"}}), "v1.31", "v1.30", "seLinux"),
        (pod_spec(securityContext={"seccompProfile": {"type": "Unconfined"}}), "v1.18", "v1.19", "seccompProfile"),
        (pod_spec({"livenessProbe": {"tcpSocket": {"host": "a", "port": 1}}}), "v1.33", "v1.34", "probe or lifecycle"),
        (pod_spec({"securityContext": {"procMount": "Unmasked"}}, hostUsers=False), "v1.35", "v1.34", "procMount"),
    ],
)
async def test_controls_follow_the_version(objects, spec, allowed_in, rejected_in, reason):
    await enforce(objects, "baseline", allowed_in)
    assert (await objects.dry_run("Pod", spec=spec)).code == 201
    await enforce(objects, "baseline", rejected_in)
    assert f'"baseline:{rejected_in}": {reason}' in (await objects.dry_run("Pod", spec=spec)).message


async def test_ephemeral_containers_are_checked(objects):
    await enforce(objects, "baseline")
    await objects.create("Pod", spec=pod_spec())
    debug = {"name": "debug", "image": "a", "securityContext": {"capabilities": {"add": ["SYS_ADMIN"]}}}
    patch = {"spec": {"ephemeralContainers": [debug]}}
    response = await objects.request("patch", "Pod", "a", patch, type=MERGE, subresource="ephemeralcontainers")
    assert (response.code, "violates PodSecurity" in response.message) == (403, True)


@pytest.mark.parametrize(("kube", "code"), [(V1_36, 403), (V1_37, 201)])
@pytest.mark.parametrize("sysctl", ["net.ipv4.tcp_notsent_lowat", "net.ipv4.tcp_slow_start_after_idle"])
async def test_sysctls_that_are_safe_from_1_37(objects, sysctl, code):
    await enforce(objects, "baseline")
    assert (await objects.dry_run("Pod", spec=pod_spec(securityContext={"sysctls": [{"name": sysctl}]}))).code == code
