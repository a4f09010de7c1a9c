"""A store of roles and bindings."""

from typing import Any

from crdkit.apimachinery.gocompat import json
from crdkit.apiserver.auth.rule_resolver import RuleResolver
from crdkit.apiserver.storage.cache import Cache
from crdkit.apiserver.storage.types import ABSENT

RULE = {"verbs": ["get", "list"], "apiGroups": ["g"], "resources": ["kites"]}


class RbacStore:
    """Writes roles and bindings directly to storage."""

    def __init__(self, cache: Cache) -> None:
        self.cache = cache
        self.resolver = RuleResolver(cache)

    async def role(self, name: str, *rules: dict[str, Any], namespace: str = "") -> None:
        await self._put("role", name, namespace, {"rules": list(rules)})

    async def bind(self, name: str, role: str, *subjects: dict[str, str], namespace: str = "", kind: str = "") -> None:
        role_kind = kind or ("Role" if namespace else "ClusterRole")
        await self._put(
            "rolebinding", name, namespace, {"subjects": list(subjects), "roleRef": {"kind": role_kind, "name": role}}
        )

    async def _put(self, kind: str, name: str, namespace: str, content: dict[str, Any]) -> None:
        key = f"/registry/{kind}s/{namespace}/{name}" if namespace else f"/registry/cluster{kind}s/{name}"
        meta = {"name": name, "namespace": namespace} if namespace else {"name": name}
        entry = self.cache.get(key)
        expected = ABSENT if entry is None else entry.revision
        await self.cache.put(key, json.encode({"metadata": meta, **content}), expected=expected)

    async def delete(self, key: str) -> None:
        entry = self.cache.get(key)
        assert entry is not None
        await self.cache.delete(key, expected=entry.revision)
