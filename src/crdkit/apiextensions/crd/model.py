"""Read-only views of a stored CRD and its versions. Costly values are computed on first use."""

from __future__ import annotations

from functools import cached_property
from typing import TYPE_CHECKING, Final, NamedTuple

from crdkit.apiextensions.crd import versions
from crdkit.apiextensions.crd.schemas import version_schema
from crdkit.apimachinery.meta.conditions import is_true
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import deep_equal
from crdkit.apimachinery.meta.version import KubeVersion

if TYPE_CHECKING:
    from crdkit.apiextensions.schema.compiled import CompiledSchema


class Names(NamedTuple):
    """The names of a CRD's resource and kind."""

    plural: str
    singular: str
    kind: str
    list_kind: str
    short_names: tuple[str, ...]
    categories: tuple[str, ...]

    @classmethod
    def of(cls, raw: JsonObject) -> Names:
        """Read ``spec.names`` or ``status.acceptedNames``. Missing names are empty."""
        return cls(
            raw.get("plural", ""),
            raw.get("singular", ""),
            raw.get("kind", ""),
            raw.get("listKind", ""),
            tuple(raw.get("shortNames") or ()),
            tuple(raw.get("categories") or ()),
        )


class Scale(NamedTuple):
    """The JSON paths of the scale subresource, such as ``.spec.replicas``."""

    spec_path: str
    status_path: str
    label_selector_path: str | None


class PrinterColumn(NamedTuple):
    """An entry of additionalPrinterColumns."""

    name: str
    type: str
    json_path: str
    format: str = ""
    description: str = ""
    priority: int = 0


AGE_COLUMN: Final = PrinterColumn(
    "Age", "date", ".metadata.creationTimestamp", description="When the object was created."
)
"""The default column for versions without additionalPrinterColumns."""


def empty_schema(kube: KubeVersion) -> CompiledSchema:
    """Return a schema without fields, for decoding a custom resource whose version is not listed in its CRD."""
    from crdkit.apiextensions.schema.compiled import CompiledSchema  # noqa: PLC0415 (keeps start-up fast)

    return CompiledSchema({}, kube=kube)


class CRDVersion:
    """One version of a CRD. ``raw`` is its entry in ``spec.versions`` and must not be modified."""

    def __init__(self, crd: CRD, raw: JsonObject) -> None:
        self.crd, self.raw = crd, raw
        self.name: str = raw["name"]
        """The version's name, such as ``v1``."""
        self.served = bool(raw.get("served"))
        """Whether the version is served."""
        self.storage = bool(raw.get("storage"))
        """Whether this is the storage version."""
        self.deprecated = bool(raw.get("deprecated"))
        """Whether the version is deprecated."""
        self.api_version = f"{crd.group}/{self.name}"
        """The apiVersion of custom resources in this version."""
        self.schema: JsonObject = version_schema(raw) or {}
        """The version's openAPIV3Schema, which is empty if a legacy CRD has none."""
        self._preserve_unknown_fields = bool(crd.spec.get("preserveUnknownFields"))
        self._subresources: JsonObject = raw.get("subresources") or {}
        self.has_status = self._subresources.get("status") is not None
        """Whether the status subresource is enabled."""

    @cached_property
    def deprecation_warning(self) -> str | None:
        """The warning for every request to this version, or None if it is not deprecated."""
        if not self.deprecated:
            return None
        custom: str | None = self.raw.get("deprecationWarning")
        return self._default_warning() if custom is None else custom

    def _default_warning(self) -> str:
        group, kind = self.crd.group, self.crd.spec_names.kind
        warning = f"{group}/{self.name} {kind} is deprecated"
        alternatives = [
            version.name
            for version in self.crd.versions
            if version.served and not version.deprecated and versions.outranks(version.name, self.name)
        ]
        return (
            f"{warning}; use {group}/{versions.sort_by_priority(alternatives)[0]} {kind}" if alternatives else warning
        )

    @cached_property
    def compiled(self) -> CompiledSchema:
        """The schema, compiled for pruning, defaulting and validation."""
        from crdkit.apiextensions.schema.compiled import CompiledSchema  # noqa: PLC0415 (keeps start-up fast)

        return CompiledSchema(self.schema, kube=self.crd.kube, preserve_unknown_fields=self._preserve_unknown_fields)

    def reuse_compiled(self, previous: CRDVersion) -> None:
        """Reuse the compiled schema of ``previous``, this version before a CRD update, if the schema is unchanged."""
        compiled = previous.__dict__.get("compiled")
        if compiled is None or self._preserve_unknown_fields != previous._preserve_unknown_fields:
            return
        if deep_equal(self.schema, previous.schema):
            self.__dict__["compiled"] = compiled

    @cached_property
    def scale(self) -> Scale | None:
        """The scale subresource, or None if it is not enabled."""
        raw = self._subresources.get("scale")
        if raw is None:
            return None
        return Scale(raw.get("specReplicasPath", ""), raw.get("statusReplicasPath", ""), raw.get("labelSelectorPath"))

    @cached_property
    def columns(self) -> tuple[PrinterColumn, ...]:
        """The columns that ``kubectl get`` shows after NAME: the additionalPrinterColumns, or else Age."""
        return tuple(_column(raw) for raw in self.raw.get("additionalPrinterColumns") or ()) or (AGE_COLUMN,)

    @cached_property
    def selectable_fields(self) -> tuple[str, ...]:
        """The JSON paths, such as ``.spec.color``, that field selectors may use."""
        return tuple(raw["jsonPath"] for raw in self.raw.get("selectableFields") or ())


def _column(raw: JsonObject) -> PrinterColumn:
    return PrinterColumn(
        raw.get("name", ""),
        raw.get("type", ""),
        raw.get("jsonPath", ""),
        raw.get("format", ""),
        raw.get("description", ""),
        raw.get("priority", 0),
    )


class CRD:
    """One revision of a stored CustomResourceDefinition. ``raw`` is the stored object and must not be modified."""

    def __init__(self, raw: JsonObject, revision: int, kube: KubeVersion) -> None:
        self.raw, self.revision, self.kube = raw, revision, kube
        self.name: str = raw["metadata"]["name"]
        """The CRD's name, ``<plural>.<group>``."""
        self.uid: str = raw["metadata"].get("uid", "")
        """The CRD's UID, which is empty if it was never stored."""
        self.spec: JsonObject = raw["spec"]
        """The CRD's spec."""
        self.status: JsonObject = raw.get("status") or {}
        """The CRD's status, which may be empty."""
        self.group: str = self.spec["group"]
        """The API group of the custom resources."""
        self.scope: str = self.spec["scope"]
        """Either ``Namespaced`` or ``Cluster``."""
        self.namespaced: bool = self.scope == "Namespaced"
        """Whether the custom resources are namespaced."""
        self.names = Names.of(self.status.get("acceptedNames") or {})
        """The names in ``status.acceptedNames``, which URL routing and discovery use."""
        self.spec_names = Names.of(self.spec.get("names") or {})
        """The names requested in ``spec.names``, which may not have been accepted yet."""
        self.established = is_true(raw, "Established")
        """Whether the CRD is established, so that discovery lists its resource."""
        self.names_accepted = is_true(raw, "NamesAccepted")
        """Whether the NamesAccepted condition is true: no other CRD in the group uses this CRD's names."""
        self.served = self.established or self.names_accepted
        """Whether the CRD's API endpoints are active, which requires the Established or NamesAccepted condition."""
        self.terminating = is_true(raw, "Terminating")
        """Whether the CRD is being deleted, so that no custom resources may be created."""
        self.conversion: JsonObject = self.spec.get("conversion") or {"strategy": "None"}
        """The conversion strategy and its webhook, if any."""

    @cached_property
    def fully_named(self) -> bool:
        """Whether the CRD's plural, singular, kind and listKind are all set in ``status.acceptedNames``."""
        names = self.names
        return bool(names.plural and names.singular and names.kind and names.list_kind)

    @cached_property
    def versions(self) -> tuple[CRDVersion, ...]:
        """All versions, in the order of the spec."""
        return tuple(CRDVersion(self, raw) for raw in self.spec.get("versions") or ())

    @cached_property
    def _by_name(self) -> dict[str, CRDVersion]:
        return {version.name: version for version in self.versions}

    def version(self, name: str) -> CRDVersion | None:
        """Return the version with the given name, whether or not it is served."""
        return self._by_name.get(name)

    def require_version(self, name: str) -> CRDVersion:
        """Return a version, served or not, by a name like ``v1`` or ``group/v1``. Raises `ValueError` if missing."""
        group, _, short_name = name.rpartition("/")
        found = self.version(short_name) if group in ("", self.group) else None
        if found is None:
            known = ", ".join(version.name for version in self.versions)
            raise ValueError(f"{self.name} has the versions {known}, not {name!r}")
        return found

    def reuse_compiled(self, previous: CRD) -> None:
        """Reuse the unchanged compiled schemas of ``previous``, this CRD before an update, to avoid recompiling."""
        for version in self.versions:
            if (old_version := previous.version(version.name)) is not None:
                version.reuse_compiled(old_version)

    @cached_property
    def storage_version(self) -> CRDVersion:
        """The version in which custom resources are stored."""
        return next(version for version in self.versions if version.storage)

    @cached_property
    def served_versions(self) -> tuple[CRDVersion, ...]:
        """The served versions, in the order in which discovery lists them."""
        names = versions.sort_by_priority([version.name for version in self.versions if version.served])
        return tuple(self._by_name[name] for name in names)
