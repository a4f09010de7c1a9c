"""The objects that every cluster starts with."""

from pathlib import Path

import pytest

from crdkit.apimachinery.meta.version import V1_33, V1_36
from crdkit.apimachinery.scheme.kinds import CONFIG_MAP
from crdkit.apiserver.auth.front_proxy import RequestHeaderConfig
from crdkit.apiserver.resources.bootstrap.authentication_config import publish_authentication_config
from crdkit.apiserver.resources.bootstrap.objects import bootstrap_objects
from crdkit.apiserver.resources.bootstrap.seeding import seed
from crdkit.apiserver.resources.registry import Registry
from tests.support.apiserver.registry import MERGE, Api

CLUSTER_ROLES = ("rbac.authorization.k8s.io", "v1", "clusterroles")


async def seed_again(registry: Registry) -> None:
    await seed(registry.cache, registry.builtin(), bootstrap_objects(registry.kube, registry.kinds(), registry.options))


@pytest.mark.slow
@pytest.mark.parametrize("kube", [V1_33, V1_36])
async def test_every_object_is_already_defaulted_and_valid(api: Api) -> None:
    for obj in bootstrap_objects(api.registry.kube, api.registry.kinds(), api.registry.options):
        info, metadata = api.registry.resolve_kind(obj["apiVersion"], obj["kind"]), obj["metadata"]
        target = {"of": (info.group, info.version, info.plural), "namespace": metadata.get("namespace", "")}
        stored = await api.request("get", metadata["name"], **target)
        updated = await api.request("update", metadata["name"], stored.body, **target)
        assert (updated.code, updated.body) == (200, stored.body)


async def test_a_second_start_writes_nothing(registry: Registry) -> None:
    revision = registry.cache.revision
    await seed_again(registry)
    assert registry.cache.revision == revision


@pytest.mark.parametrize("auto_update", ["true", "false"])
async def test_removed_rules_are_restored_unless_the_role_opts_out(api: Api, auto_update: str) -> None:
    name, own = "system:basic-user", [{"verbs": ["get"], "nonResourceURLs": ["/mine"]}]
    defaults = (await api.request("get", name, of=CLUSTER_ROLES)).body["rules"]
    patch = {"metadata": {"annotations": {"rbac.authorization.kubernetes.io/autoupdate": auto_update}}, "rules": own}
    await api.request("patch", name, patch, of=CLUSTER_ROLES, type=MERGE)
    await seed_again(api.registry)
    rules = (await api.request("get", name, of=CLUSTER_ROLES)).body["rules"]
    assert rules == (own + defaults if auto_update == "true" else own)


async def test_client_certificates_are_published_once_and_without_keys(api: Api, tmp_path: Path) -> None:
    first, second = (f"-----BEGIN CERTIFICATE-----\n{body}\n-----END CERTIFICATE-----\n" for body in ("AAAA", "BBBB"))
    for bundle in (first + first.replace("CERTIFICATE", "PRIVATE KEY"), first + second):
        (tmp_path / "ca.crt").write_text(bundle)
        config_maps = api.registry.resource_of(CONFIG_MAP)
        await publish_authentication_config(api.registry.cache, config_maps, tmp_path / "ca.crt", RequestHeaderConfig())
    name = "extension-apiserver-authentication"
    response = await api.request("get", name, of=("", "v1", "configmaps"), namespace="kube-system")
    assert response.body["data"] == {"client-ca-file": second + first}
