"""Sends TokenReviews and SubjectAccessReviews to the webhook that a kubeconfig names."""

import asyncio
from pathlib import Path
from typing import Final

from crdkit.apimachinery.gocompat import json
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver import config_files
from crdkit.apiserver.webhooks.caller import Caller, CallFailed, ErrorResponse
from crdkit.apiserver.webhooks.documents import REVIEW_VERSIONS, check_kind, decode_document
from crdkit.apiserver.webhooks.kubeconfigs import Kubeconfig
from crdkit.apiserver.webhooks.responses import call_webhook

DEFAULT_TIMEOUT_SECONDS: Final = 30.0
_RETRY_SECONDS: Final = (0.5, 0.75, 1.125, 1.6875)
_GROUPS: Final = {"TokenReview": "authentication.k8s.io", "SubjectAccessReview": "authorization.k8s.io"}
_KNOWN_KINDS: Final = frozenset(
    (f"{group}/{version}", kind) for kind, group in _GROUPS.items() for version in REVIEW_VERSIONS
)


class ReviewWebhook:
    """Sends reviews of one kind and version. The constructor raises `OSError` or `ValueError` for a bad kubeconfig."""

    def __init__(
        self,
        caller: Caller,
        kubeconfig: Path,
        kind: str,
        version: str,
        kube: KubeVersion,
        timeout_seconds: float = DEFAULT_TIMEOUT_SECONDS,
    ) -> None:
        self._caller, self._config = caller, Kubeconfig(kubeconfig).client_config()
        self._kind, self.version, self._kube, self._timeout_seconds = kind, version, kube, timeout_seconds

    async def send[T](self, fields: JsonObject, status_type: type[T]) -> T:
        """Send a review with a ``spec`` and an empty ``status``, and return the new status. Raises `CallFailed`."""
        group = _GROUPS[self._kind]
        review = {"kind": self._kind, "apiVersion": f"{group}/{self.version}", "metadata": {}, **fields}
        response = await self._call(json.encode(review))
        try:
            document = decode_document(response)
            check_kind(document, group, self.version, self._kind, known_kinds=_KNOWN_KINDS, kube=self._kube)
            return config_files.convert(document.value.get("status") or {}, status_type)
        except ValueError as error:
            raise CallFailed(str(error)) from error

    async def _call(self, body: bytes) -> bytes:
        delays = iter(_RETRY_SECONDS)
        while True:
            try:
                return await call_webhook(self._caller, self._config, body, timeout_seconds=self._timeout_seconds)
            except CallFailed as error:
                if not _is_transient(error) or (delay := next(delays, None)) is None:
                    raise
            await asyncio.sleep(delay)


def _is_transient(error: CallFailed) -> bool:
    """Return whether kube-apiserver tries again after an error. It does not if the webhook is down or unavailable."""
    if isinstance(error, ErrorResponse):
        return error.code == 429 or (error.code >= 500 and error.code != 503)
    return "connection reset by peer" in str(error)
