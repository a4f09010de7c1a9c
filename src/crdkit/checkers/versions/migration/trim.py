"""The last stage: removes the old versions from a CRD's ``status.storedVersions``, so that the CRD can drop them."""

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.registry.encoding.patch_types import MERGE_PATCH
from crdkit.checkers.remote.client import ApiError, Client
from crdkit.checkers.versions.migration.crds import CRDS, checked, require, storage_version, stored_versions


def trim_stored_versions(client: Client, crd: JsonObject) -> str:
    """Leave only the storage version in the list, unless the CRD has changed. Return "", or the error message."""
    path = f"{CRDS}/{crd['metadata']['name']}"
    status = {"storedVersions": [storage_version(crd)]}
    try:
        latest = client.call("GET", path)
        require(latest, "metadata.resourceVersion")
        current = latest["metadata"]
        # A CRD that was deleted and created again can have the same generation.
        if any(current.get(key) != crd["metadata"].get(key) for key in ("uid", "generation")):
            return "the CRD was modified during the migration; storedVersions is unchanged"
        patch = {"metadata": {"resourceVersion": current["resourceVersion"]}, "status": status}
        stored = stored_versions(checked(client.call("PATCH", f"{path}/status", patch, content_type=MERGE_PATCH)))
    except ApiError as error:
        return str(error)
    return "" if stored == status["storedVersions"] else f"the server has kept storedVersions as {', '.join(stored)}"
