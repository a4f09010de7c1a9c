"""The token controller, which fills in Secrets of type ``kubernetes.io/service-account-token``.

See https://kubernetes.io/docs/reference/access-authn-authz/service-accounts-admin/#token-controller.
"""

from base64 import b64encode
from typing import Final, override

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.scheme.kinds import SECRET, SERVICE_ACCOUNT
from crdkit.apiserver.auth.user import AUTHENTICATED, User
from crdkit.apiserver.controllers.client import ignore_concurrent_changes
from crdkit.apiserver.controllers.controller import Controller
from crdkit.apiserver.resources.registry import Registry
from crdkit.apiserver.storage.types import Event, EventKind
from crdkit.apiserver.trace.decisions import because

_TYPE: Final = "kubernetes.io/service-account-token"
_ACCOUNT_NAME: Final = "kubernetes.io/service-account.name"
_ACCOUNT_UID: Final = "kubernetes.io/service-account.uid"
_USER: Final = User("system:kube-controller-manager", (AUTHENTICATED,))


class TokenSecretController(Controller):
    """Gives each token Secret a token, and deletes the Secret if its ServiceAccount does not exist.

    ``root_ca`` is the PEM bundle for the key ``ca.crt``, which is left out if the bundle is None or empty.
    """

    prefix = SECRET.prefix

    def __init__(self, registry: Registry, root_ca: str | None) -> None:
        super().__init__(registry)
        self._root_ca = root_ca
        self._accounts: dict[str, str] = {}
        """The storage key of each token Secret's ServiceAccount, by the storage key of the Secret."""
        self.subscribe(SERVICE_ACCOUNT.prefix, self._on_account_event)

    @override
    def on_event(self, event: Event) -> None:
        if _TYPE.encode() in event.value or event.key in self._accounts:
            self.queue.add(event.key)

    def _on_account_event(self, event: Event) -> None:
        if event.kind is EventKind.DELETE:
            self.queue.add(*(secret for secret, account in self._accounts.items() if account == event.key))

    @override
    async def reconcile(self, key: str) -> None:
        self._accounts.pop(key, None)
        resource = self.registry.resource_of(SECRET)
        if (entry := self.cache.get(key)) is None or (secret := await resource.read(entry)).get("type") != _TYPE:
            return
        metadata = secret["metadata"]
        name = metadata["annotations"][_ACCOUNT_NAME]
        self._accounts[key] = f"{SERVICE_ACCOUNT.prefix}{metadata['namespace']}/{name}"
        stored = self.cache.get(self._accounts[key])
        account = json.decode(stored.value)["metadata"] if stored else None
        with ignore_concurrent_changes():
            if account is None or metadata["annotations"].get(_ACCOUNT_UID) not in (None, "", account["uid"]):
                with because("its ServiceAccount does not exist"):
                    await self.client.delete(resource, key, {"preconditions": {"uid": metadata["uid"]}}, _USER)
            elif missing := await self._missing_data(secret, account):
                secret["data"] = secret.get("data", {}) | missing
                metadata["annotations"][_ACCOUNT_UID] = account["uid"]
                await self.client.write("update", SECRET, secret, _USER)

    async def _missing_data(self, secret: JsonObject, account: JsonObject) -> dict[str, str]:
        """Return the base64 values to set in a token Secret's ``data``, given its ServiceAccount's metadata."""
        data, tokens = secret.get("data", {}), self.registry.access_control.authenticator.service_accounts
        wanted = {"ca.crt": self._root_ca} if self._root_ca else {}
        if not data.get("namespace"):
            wanted["namespace"] = account["namespace"]
        if not data.get("token") and tokens is not None:
            wanted["token"] = await tokens.issue_legacy(account, secret["metadata"]["name"])
        encoded = {name: b64encode(value.encode()).decode() for name, value in wanted.items()}
        return {name: value for name, value in encoded.items() if data.get(name) != value}
