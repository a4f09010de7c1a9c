"""Makes the API server forget the objects that it has converted earlier.

A write starts from the server's cached copy of an object, whereas a dry run in the old version calls the webhook again.
If the webhook has been corrected since the copy was made, the dry run passes and the write stores the faulty copy.
"""

import time
from typing import Final

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import value_at
from crdkit.apiserver.registry.encoding.patch_types import MERGE_PATCH
from crdkit.checkers.remote.client import Client
from crdkit.checkers.versions.migration.crds import CRDS

_CATEGORY: Final = "crdkit-migrate-storage"
_SECONDS: Final = 30.0
_POLL_SECONDS: Final = 0.1


def restart_watch_cache(client: Client, crd: JsonObject) -> bool:
    """Make the server fill a CRD's watch cache again, and return whether it has reacted in time. Raises `ApiError`.

    The server does that when the CRD's spec or its accepted names change. It restores the names by itself, so changing
    those leaves nothing behind, even if this process is killed.
    """
    path = f"{CRDS}/{crd['metadata']['name']}"
    categories = [*crd["spec"]["names"].get("categories", ()), _CATEGORY]
    patch = {"status": {"acceptedNames": {"categories": categories}}}
    client.call("PATCH", f"{path}/status", patch, content_type=MERGE_PATCH)
    deadline = time.monotonic() + _SECONDS
    while time.monotonic() < deadline:
        time.sleep(_POLL_SECONDS)
        if _CATEGORY not in (value_at(client.call("GET", path), "status", "acceptedNames", "categories") or ()):
            return True
    return False
