"""kube-apiserver's internal form of a CRD spec, in which fields that are equal in all versions move to the top level.

Error paths refer to this form. A CRD with one version, for example, reports ``spec.validation.openAPIV3Schema``.
"""

from typing import Final

from crdkit.apiextensions.crd.decoding import normalize
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import deep_equal
from crdkit.apimachinery.meta.version import KubeVersion

_SHAREABLE_FIELDS: Final = ("schema", "subresources", "additionalPrinterColumns", "selectableFields")


@record
class InternalSpec:
    """A CRD's ``spec.versions``, split into the settings that all versions share and those that differ.

    For example, if all versions have the same schema, it is in ``shared`` and not in ``versions``. kube-apiserver
    validates this form, so it reports an error in that schema once, under ``spec.validation``.
    """

    shared: JsonObject
    versions: list[JsonObject] | None
    first_version: str = ""

    @classmethod
    def of(cls, crd: JsonObject, *, kube: KubeVersion) -> InternalSpec:
        """Split a CRD's versions into the fields that are identical in all of them and the rest.

        An empty list or map counts as identical to a missing one.
        """
        versions = crd["spec"]["versions"]
        if not versions:
            return cls({}, versions)
        first, *others = versions if len(versions) == 1 else normalize(crd, kube=kube)["spec"]["versions"]
        shared = {
            field: versions[0].get(field)
            for field in _SHAREABLE_FIELDS
            if all(deep_equal(other.get(field), first.get(field)) for other in others)
        }
        stripped = [{field: value for field, value in version.items() if field not in shared} for version in versions]
        return cls(shared, stripped, first["name"])

    def has_status(self, version: JsonObject) -> bool:
        """Return whether a CRD version has the status subresource."""
        return (version.get("subresources") or self.shared.get("subresources") or {}).get("status") is not None
