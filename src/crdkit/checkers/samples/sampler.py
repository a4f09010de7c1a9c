"""Generates sample custom resources for a CRD, and checks that the API server would accept them."""

from dataclasses import replace
from functools import cached_property
from typing import Final

from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.paths import ROOT, SPEC, FieldPath, format_path
from crdkit.apimachinery.meta.types import ABSENT, Json, JsonObject
from crdkit.apimachinery.meta.values import deep_copy
from crdkit.checkers.dry_run.crd import InternalCRD
from crdkit.checkers.dry_run.result import ValidationError, ValidationResult, says_rules_were_skipped
from crdkit.checkers.dry_run.write import FieldValidation
from crdkit.checkers.samples.generator import Choices, Generator
from crdkit.checkers.samples.nodes import Node
from crdkit.checkers.samples.obstacles import without_obstacles


class SampleError(ValueError):
    """No valid custom resource could be generated. The message gives the reason."""


def sample(crd: InternalCRD, version: str | None = None, *, full: bool = False) -> JsonObject:
    """Generate a valid custom resource for a CRD, or raise `SampleError` if none is found.

    ``version`` defaults to the CRD's preferred version. Only the fields needed to pass the schema and its CEL rules
    are set. With ``full``, other fields are set too, as far as the object stays valid.
    """
    if not crd.versions:
        raise SampleError(f"{crd.name} serves no version")
    version = (version or crd.stored.served_versions[0].name).removeprefix(f"{crd.group}/")
    if version not in crd.versions:
        raise SampleError(f"{crd.name} serves {', '.join(crd.versions)}, not {version!r}")
    return Sampler(crd, version).sample(full=full)


def omitted_fields(crd: InternalCRD, obj: JsonObject) -> list[str]:
    """Return the paths of the fields that a CRD declares but the sample object ``obj`` does not set.

    If ``spec.tls`` is missing, its children are not listed separately. ``status`` is not listed if it is a
    subresource, since a manifest cannot set it.
    """
    sampler = Sampler(crd, obj["apiVersion"])
    return [
        format_path(path)
        for path, _ in sampler.root.descendants()
        if paths.get(obj, path) is ABSENT and paths.get(obj, path[:-1]) is not ABSENT
        if not (path == ("status",) and sampler.version.has_status)
    ]


class Sampler:
    """Generates and validates custom resources of one version of a CRD."""

    def __init__(self, crd: InternalCRD, version: str) -> None:
        self.crd: Final = crd
        self.version: Final = crd.stored.require_version(version)
        schema = self.version.compiled.structural
        resource = replace(schema, embedded_resource=True, required=("metadata", *schema.required))
        self.root: Final = Node(resource, crd.kube)
        self.generator: Final = self.generator_with(Choices())

    def generator_with(self, choices: Choices) -> Generator:
        """Return a generator for this version whose smallest values follow ``choices``."""
        return Generator(self.root, self.version.api_version, self.crd.kind, choices)

    def sample(self, *, full: bool = False) -> JsonObject:
        """Generate a valid custom resource with only its required fields, or with ``full`` as many as possible.

        Raises `SampleError` if no valid object is found.
        """
        if self.root.is_oversized:
            candidates = []
        elif full:
            candidates = [self.embed(ROOT, self.generator.full(self.root))]
        else:
            # An object without a spec is often valid, but shows nothing.
            fields = [SPEC, ROOT] if "spec" in self.root.properties else [ROOT]
            candidates = [self.with_field(path) for path in fields]
        for obj in candidates:
            if self.version.has_status:
                obj.pop("status", None)
            if self.write(obj).accepted:
                return obj
        raise SampleError(self.failure())

    def failure(self) -> str:
        """Return the message that no valid custom resource was found, with the reason if that is known."""
        message = f"cannot generate a valid {self.crd.kind} in {self.version.api_version}"
        return ": ".join(filter(None, (message, self.obstacles(ROOT))))

    def obstacles(self, path: FieldPath) -> str:
        """Return the errors that the generator cannot avoid in an object that sets the field at ``path``, or ""."""
        if self.root.is_oversized:
            return "the smallest one is too large"
        root = self._relaxed_root
        node = root.find(path)
        assert node is not None
        generator = Generator(root, self.version.api_version, self.crd.kind, Choices())
        errors = self.errors(deep_copy(generator.embed(root, path, generator.minimal(node))))
        return "; ".join(str(error) for error in errors if not says_rules_were_skipped(error))

    @cached_property
    def _relaxed_root(self) -> Node:
        return without_obstacles(self.root, self.version.api_version, self.crd.kind)

    def errors(self, obj: JsonObject) -> list[ValidationError]:
        """Return the errors for creating an object, or else for writing its status if that is a subresource."""
        created = self.write(obj)
        if created.object is None or "status" not in obj or not self.version.has_status:
            return created.errors
        return self.write(obj, created.object, "status").errors

    def embed(self, path: FieldPath, value: Json) -> JsonObject:
        """Generate a small custom resource that has ``value`` at the field ``path``. It may be invalid."""
        obj: JsonObject = deep_copy(self.generator.embed(self.root, path, value))
        return obj

    def with_field(self, path: FieldPath) -> JsonObject:
        """Generate a small custom resource in which the field at ``path`` is set. It may be invalid."""
        node = self.root.find(path)
        assert node is not None
        return self.embed(path, self.generator.minimal(node))

    def write(self, obj: JsonObject, old: JsonObject | None = None, subresource: str = "") -> ValidationResult:
        """Return how the API server would respond to creating ``obj``, or to an update from ``old`` to ``obj``.

        Both objects are treated as being in this sampler's CRD version, whatever their apiVersion says.
        """
        version = {"apiVersion": self.version.api_version}
        return self.crd.admit(
            obj | version, old and old | version, subresource=subresource, field_validation=FieldValidation.WARN
        )
