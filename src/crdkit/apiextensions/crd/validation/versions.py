"""Validation of ``spec.versions``."""

from collections.abc import Iterator

from crdkit.apiextensions.crd.schemas import version_schema
from crdkit.apiextensions.crd.validation.columns import check_columns
from crdkit.apiextensions.crd.validation.go_structs import versions_struct
from crdkit.apiextensions.crd.validation.internal_spec import InternalSpec
from crdkit.apiextensions.crd.validation.names import check_label
from crdkit.apiextensions.crd.validation.options import ValidationOptions
from crdkit.apiextensions.crd.validation.scale import check_subresources
from crdkit.apiextensions.crd.validation.selectable import check_selectable_fields
from crdkit.apiextensions.schema.checks import RuleChecks, check_schema
from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import deep_equal


def check_schemas_present(spec: JsonObject, at: FieldPath, options: ValidationOptions) -> Iterator[FieldError]:
    """Require an openAPIV3Schema in every version of a CRD.

    A legacy CRD that was stored without one is exempt as long as it keeps ``preserveUnknownFields: true``.
    """
    for index, version in enumerate(spec["versions"] or ()):
        if version_schema(version) is not None:
            continue
        path = (at / "versions").index(index) / "schema" / "openAPIV3Schema"
        if options.require_schemas:
            yield errors.required(path, "" if options.kube.has(Feature.SHORT_ERROR_DETAILS) else "schemas are required")
        elif not spec.get("preserveUnknownFields") and (version["served"] or version["storage"]):
            yield errors.required(path, "because otherwise all fields are pruned")


def check_versions(spec: InternalSpec, at: FieldPath, options: ValidationOptions) -> Iterator[FieldError]:
    """Validate each version's own fields, and require unique names and exactly one storage version."""
    versions, path = spec.versions or [], at / "versions"
    for index, version in enumerate(versions):
        yield from _check_version(version, path.index(index), options, status=spec.has_status(version))
    schemas = [version.get("schema") for version in versions]
    if any(schemas) and all(deep_equal(schema, schemas[0]) for schema in schemas[1:]):
        # The schemas differed until their validation normalized the metadata in their defaults.
        detail = "per-version schemas may not all be set to identical values"
        detail += " (top-level validation should be used instead)"
        yield errors.invalid(path, versions_struct(spec.versions), detail)
    if len({version["name"] for version in versions}) < len(versions):
        yield errors.invalid(path, versions_struct(spec.versions), "must contain unique version names")
    if sum(version["storage"] for version in versions) != 1:
        detail = "must have exactly one version marked as storage version"
        yield errors.invalid(path, versions_struct(spec.versions), detail)
    if spec.first_version:
        yield from check_label(spec.first_version, at / "version")


def _check_version(
    version: JsonObject, at: FieldPath, options: ValidationOptions, *, status: bool
) -> Iterator[FieldError]:
    yield from check_label(version["name"], at / "name")
    if (warning := version.get("deprecationWarning")) is not None:
        for detail in _deprecation_warning_errors(warning, deprecated=bool(version.get("deprecated"))):
            yield errors.invalid(at / "deprecationWarning", fmt.Typed(warning, fmt.quote(warning)), detail)
    yield from _check_schema(version_schema(version), at / "schema", options, version=version["name"], status=status)
    yield from _check_features(version, at, options)
    if version.get("selectableFields") and version_schema(version) is None:
        detail = "selectableFields may only be set when version.schema.openAPIV3Schema is not included"
        if options.kube.has(Feature.SHORT_ERROR_DETAILS):
            detail = "may only be set when `version.schema.openAPIV3Schema` is not included"
        yield errors.invalid(at / "selectableFields", "", detail)


def check_shared_fields(spec: InternalSpec, at: FieldPath, options: ValidationOptions) -> Iterator[FieldError]:
    """Validate the schema, subresources, printer columns and selectable fields that all CRD versions share.

    As in kube-apiserver, their errors are reported once, directly under ``spec``.
    """
    schema, status = version_schema(spec.shared), any(map(spec.has_status, spec.versions or ()))
    yield from _check_schema(schema, at / "validation", options, version=spec.first_version, status=status)
    yield from _check_features(spec.shared, at, options)
    if spec.shared.get("selectableFields") and spec.shared.get("schema") is None:
        prefix = "" if options.kube.has(Feature.SHORT_ERROR_DETAILS) else "selectableFields "
        detail = f"{prefix}may only be set when validations.schema is included"
        yield errors.invalid(at / "selectableFields", "", detail)


def _check_features(fields: JsonObject, at: FieldPath, options: ValidationOptions) -> Iterator[FieldError]:
    """Validate the subresources, printer columns and selectable fields of a CRD version.

    ``fields`` holds these settings, either for one version or for all versions if they are identical.
    """
    yield from check_subresources(fields.get("subresources"), at / "subresources")
    yield from check_columns(fields.get("additionalPrinterColumns"), at / "additionalPrinterColumns")
    if fields.get("selectableFields") and (schema := version_schema(fields)) is not None:
        yield from check_selectable_fields(fields["selectableFields"], schema, at, options.kube)


def _check_schema(
    schema: JsonObject | None, at: FieldPath, options: ValidationOptions, *, version: str, status: bool
) -> list[FieldError]:
    if schema is None:
        return []

    def rule_checker() -> RuleChecks:
        from crdkit.apiextensions.schema.rules.checks import RuleChecker  # noqa: PLC0415 (CEL is slow to import)

        changed = version not in options.unchanged_versions
        return RuleChecker(options.kube, options.existing_rules, enforce_expression_limit=changed)

    return check_schema(
        schema,
        at / "openAPIV3Schema",
        kube=options.kube,
        status_subresource=status,
        rule_checker=rule_checker,
        require_structural=options.require_structural,
    )


def _deprecation_warning_errors(warning: str, *, deprecated: bool) -> Iterator[str]:
    if not deprecated:
        yield "can only be set for deprecated versions"
        return
    if len(warning.encode()) > 256:  # The limit is in bytes, despite the message.
        yield "must be <= 256 characters long"
    if not warning:
        yield "must not be an empty string"
    index = next((index for index, char in enumerate(warning) if not char.isprintable()), None)
    if index is not None:
        offset = len(warning[:index].encode())
        yield f"must only contain printable UTF-8 characters; non-printable character found at index {offset}"
