"""A registry with admission policies and webhooks."""

from collections.abc import AsyncIterator
from dataclasses import dataclass
from typing import Any

from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.auth.access_control import AccessControl
from crdkit.apiserver.controllers.manager import CRDControllers
from crdkit.apiserver.conversion.factory import ConverterFactory
from crdkit.apiserver.resources.registry import Registry
from crdkit.apiserver.storage.cache import Cache
from crdkit.apiserver.storage.memory import MemoryDriver
from tests.support.apiserver.admission_doubles import FakeWebhooks, Handler, configuration, webhook
from tests.support.apiserver.registry import Api, ApiResponse, kiln

Json = Any
PLURALS = {
    "ValidatingWebhookConfiguration": "validatingwebhookconfigurations",
    "MutatingWebhookConfiguration": "mutatingwebhookconfigurations",
    "ValidatingAdmissionPolicy": "validatingadmissionpolicies",
    "ValidatingAdmissionPolicyBinding": "validatingadmissionpolicybindings",
    "MutatingAdmissionPolicy": "mutatingadmissionpolicies",
    "MutatingAdmissionPolicyBinding": "mutatingadmissionpolicybindings",
}
SCHEMA = {
    "type": "object",
    "properties": {
        "spec": {
            "type": "object",
            "properties": {
                "heat": {"type": "integer"},
                "glaze": {"type": "string"},
                "lid": {"type": "string", "default": "on"},
                "trace": {"type": "array", "items": {"type": "string"}},
                "ware": {
                    "type": "array",
                    "x-kubernetes-list-type": "map",
                    "x-kubernetes-list-map-keys": ["name"],
                    "items": {
                        "type": "object",
                        "required": ["name"],
                        "properties": {"name": {"type": "string"}, "height": {"type": "integer"}},
                    },
                },
            },
        },
        "status": {"type": "object", "properties": {"phase": {"type": "string"}}},
    },
}


def version(name: str, *, storage: bool = False, **more: Json) -> Json:
    subresources = {"status": {}, "scale": {"specReplicasPath": ".spec.heat", "statusReplicasPath": ".status.n"}}
    return {
        "name": name,
        "served": True,
        "storage": storage,
        "subresources": subresources,
        "schema": {"openAPIV3Schema": SCHEMA},
        **more,
    }


@dataclass
class AdmissionApi(Api):
    """A registry that serves the Kiln CRD, together with its fake webhooks."""

    hooks: FakeWebhooks

    async def install(self, *objects: Json) -> None:
        """Create configurations, policies or bindings."""
        for obj in objects:
            response = await self.configure(obj)
            assert response.code == 201, response.body

    async def configure(self, obj: Json) -> ApiResponse:
        group, _, version = obj["apiVersion"].rpartition("/")
        return await self.request("create", body=obj, of=(group, version, PLURALS[obj["kind"]]))

    async def install_webhook(self, respond: Handler, *, kind: str = "Validating", **fields: Json) -> None:
        """Install a single webhook with this handler."""
        self.hooks.handlers["/check"] = respond
        await self.install(configuration(webhook(**fields), kind=kind))

    async def create(self, name: str = "a", **more: Json) -> ApiResponse:
        options = {key: more.pop(key) for key in ("query", "version", "namespace") if key in more}
        return await self.request("create", body=kiln(name, version=options.get("version", "v1"), **more), **options)


async def admission_api(
    kube: KubeVersion, versions: list[Json], access_control: AccessControl | None = None
) -> AsyncIterator[AdmissionApi]:
    hooks = FakeWebhooks()
    cache = Cache(MemoryDriver())
    await cache.start()
    registry = Registry(
        cache, kube, controllers=False, access_control=access_control, conversion=ConverterFactory(hooks)
    )
    await registry.start(CRDControllers(registry))
    api = AdmissionApi(registry, hooks)
    await api.create_crd(versions=versions)
    yield api
    await registry.stop()
    await cache.close()
