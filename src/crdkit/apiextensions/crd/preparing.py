"""The fields of a CRD that the server sets on a write: its status and generation."""

from crdkit.apiextensions.crd.decoding import normalize
from crdkit.apiextensions.crd.defaulting import storage_versions
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import deep_copy, deep_equal
from crdkit.apimachinery.meta.version import KubeVersion


def prepare_create(crd: JsonObject) -> None:
    """Reset the status and generation of a decoded and defaulted CRD, in place."""
    crd["metadata"]["generation"] = 1
    stored = storage_versions(crd["spec"])[:1] or None
    crd["status"] = {"conditions": None, "acceptedNames": {"plural": "", "kind": ""}, "storedVersions": stored}


def prepare_update(new: JsonObject, old: JsonObject, *, kube: KubeVersion) -> None:
    """Set the server-managed fields of an updated CRD, in place.

    The status is copied from ``old``, and the storage version is added to its storedVersions. The generation is
    incremented if the spec changed.
    """
    new["status"] = deep_copy(old["status"])
    metadata = new["metadata"]
    generation = old["metadata"].get("generation", 0)
    unchanged = deep_equal(new["spec"], old["spec"]) or deep_equal(
        normalize(new, kube=kube)["spec"], normalize(old, kube=kube)["spec"]
    )
    metadata["generation"] = generation if unchanged else generation + 1
    stored = new["status"]["storedVersions"]
    for version in storage_versions(new["spec"])[:1]:
        if version not in (stored or ()):
            new["status"]["storedVersions"] = [*(stored or ()), version]


def prepare_status_update(new: JsonObject, old: JsonObject) -> None:
    """Discard any changes that a write to a CRD's /status makes to its spec or ``metadata.generation``, in place."""
    new["spec"] = deep_copy(old["spec"])
    new["metadata"]["generation"] = old["metadata"].get("generation", 0)


def drop_observed_generation(new: JsonObject, old: JsonObject) -> None:
    """Remove observedGeneration from the status and conditions of the CRD ``new``, for releases that disable it.

    Nothing is removed if the stored CRD ``old`` already has an observedGeneration.
    """
    if not any(part.get("observedGeneration") for part in (old["status"], *(old["status"].get("conditions") or ()))):
        for part in (new["status"], *(new["status"].get("conditions") or ())):
            part.pop("observedGeneration", None)
