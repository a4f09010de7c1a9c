"""Short requests for built-in objects, addressed by kind."""

from crdkit.apiserver.resources.registry import Registry
from tests.support.apiserver.registry import MERGE, Api, ApiResponse, Json


def pod_spec(container: Json = None, **spec: Json) -> Json:
    """Return a pod spec with one container, named app."""
    return {"containers": [{"name": "app", "image": "app:1", **(container or {})}], **spec}


CLAIM_SPEC = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}


class Objects:
    """Sends requests for cluster-scoped objects and those in one namespace."""

    def __init__(self, registry: Registry, namespace: str = "default") -> None:
        self.api, self.namespace = Api(registry), namespace

    async def request(self, verb: str, kind: str, name: str, body: Json = None, **options: Json) -> ApiResponse:
        row = next(row for row in self.api.registry.kinds() if row.kind == kind)
        options |= {"of": (row.group, row.version, row.plural), "namespace": self.namespace if row.namespaced else ""}
        return await self.api.request(verb, name, body, **options)

    async def create(self, kind: str, name: str = "a", **fields: Json) -> Json:
        response = await self.request("create", kind, "", {"metadata": {"name": name}, **fields})
        assert response.code == 201, response.body
        return response.body

    async def dry_run(self, kind: str, **fields: Json) -> ApiResponse:
        return await self.request("create", kind, "", {"metadata": {"name": "new"}, **fields}, query="dryRun=All")

    async def patch(self, kind: str, name: str = "a", **fields: Json) -> ApiResponse:
        return await self.request(
            "patch", kind, name, fields, type=MERGE, subresource="status" if "status" in fields else ""
        )

    async def get(self, kind: str, name: str = "a") -> Json:
        """Return an object, or None if it does not exist."""
        response = await self.request("get", kind, name)
        return None if response.code == 404 else response.body

    async def delete(self, kind: str, name: str = "a") -> None:
        assert (await self.request("delete", kind, name)).code == 200
