"""Checks the subschemas in a CRD's allOf, anyOf, oneOf and not, which Kubernetes calls junctors.

They may restrict values, as ``minimum`` does, but may not use keywords such as ``type`` or ``default``.
"""

import dataclasses
from collections.abc import Iterator, Sequence

from crdkit.apiextensions.schema.checks.documentation import without_ignored_documentation
from crdkit.apiextensions.schema.structural import INT_OR_STRING, Structural
from crdkit.apimachinery.gocompat.regexp import compile_error
from crdkit.apimachinery.meta.errors import FieldError, forbidden, invalid
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.version import KubeVersion


def check_value_validation(node: Structural, at: FieldPath, *, kube: KubeVersion) -> Iterator[FieldError]:
    """Validate the junctors (allOf, anyOf, oneOf and not) and the pattern of a schema node.

    Branches may not set a type, except for ``anyOf: [{type: integer}, {type: string}]`` on the node or in its first
    allOf branch.
    """
    in_first_branch = bool(node.all_of) and _is_int_or_string(node.all_of[0].any_of, kube)
    yield from _check_junctors(node, at, kube, skip=_is_int_or_string(node.any_of, kube), skip_in_first=in_first_branch)


def _check_junctors(
    node: Structural, at: FieldPath, kube: KubeVersion, *, skip: bool, skip_in_first: bool = False
) -> Iterator[FieldError]:
    """Validate the pattern of a schema node and the branches of its allOf, anyOf, oneOf and not.

    The flags exempt the permitted form ``anyOf: [{type: integer}, {type: string}]``. ``skip`` leaves out the node's
    own anyOf, and ``skip_in_first`` the anyOf inside its first allOf branch.
    """
    for keyword, branches in (("anyOf", () if skip else node.any_of), ("allOf", node.all_of), ("oneOf", node.one_of)):
        for index, branch in enumerate(branches):
            exempt = skip_in_first and keyword == "allOf" and index == 0
            yield from _check_branch(branch, (at / keyword).index(index), kube, skip=exempt)
    if node.not_ is not None:
        yield from _check_branch(node.not_, at / "not", kube)
    if node.pattern and (error := compile_error(node.pattern)):
        yield invalid(at / "pattern", node.pattern, f"must be a valid regular expression, but isn't: {error}")


def _is_int_or_string(branches: Sequence[Structural], kube: KubeVersion) -> bool:
    return (
        len(branches) == len(INT_OR_STRING) and tuple(_normalize(branch, kube) for branch in branches) == INT_OR_STRING
    )


def _normalize(branch: Structural, kube: KubeVersion) -> Structural:
    branch = without_ignored_documentation(branch, kube)
    # kube-apiserver treats additionalProperties: false as unset here.
    return dataclasses.replace(branch, additional_properties=None) if branch.additional_properties is False else branch


def _check_branch(branch: Structural, at: FieldPath, kube: KubeVersion, *, skip: bool = False) -> Iterator[FieldError]:
    yield from _check_junctors(branch, at, kube, skip=skip)
    if branch.items is not None:
        yield from _check_branch(branch.items, at / "items", kube)
    for name, child in branch.properties.items():
        yield from _check_branch(child, (at / "properties").key(name), kube)
    yield from _check_forbidden_keywords(branch, at)
    if "metadata" in branch.properties:
        yield forbidden((at / "properties").key("metadata"), "must not be specified in a nested context")


def _check_forbidden_keywords(branch: Structural, at: FieldPath) -> Iterator[FieldError]:
    for keyword, is_set, expected in (
        ("type", branch.type, "empty"),
        ("title", branch.title, "empty"),
        ("description", branch.has_description, "empty"),
        ("default", branch.has_default, "undefined"),
        ("nullable", branch.nullable, "false"),
        # kube-apiserver treats additionalProperties: false as unset here.
        ("additionalProperties", branch.additional_properties not in (None, False), "undefined"),
        ("x-kubernetes-preserve-unknown-fields", branch.preserve_unknown_fields, "false"),
        ("x-kubernetes-embedded-resource", branch.embedded_resource, "false"),
        ("x-kubernetes-int-or-string", branch.int_or_string, "false"),
        ("x-kubernetes-list-map-keys", branch.list_map_keys, "empty"),
        ("x-kubernetes-list-type", branch.list_type is not None, "undefined"),
        ("x-kubernetes-map-type", branch.map_type is not None, "undefined"),
        ("x-kubernetes-validations", branch.validations, "empty"),
    ):
        if is_set:
            yield forbidden(at / keyword, f"must be {expected} to be structural")
