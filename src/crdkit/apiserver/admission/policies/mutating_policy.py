"""Apply the ApplyConfiguration and JSONPatch mutations of one MutatingAdmissionPolicy."""

from collections.abc import Iterator
from functools import partial
from typing import Final, NamedTuple, override

from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.status import internal_error
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.values import deep_copy
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.patch import json_patch
from crdkit.apimachinery.patch.json_patch import PatchFailed, TestFailed
from crdkit.apiserver.admission.cel.compilation import CompiledExpression, Compiler
from crdkit.apiserver.admission.cel.evaluation import Activation, Evaluator, ExpressionFailed, OutOfBudget
from crdkit.apiserver.admission.cel.go_values import GoValueConverter, NonStringKey, to_struct_value
from crdkit.apiserver.admission.cel.mutation_types import (
    NotJson,
    ObjectValue,
    PatchOperation,
    to_patch_value,
    type_name_errors,
)
from crdkit.apiserver.admission.policies.policy import Policy
from crdkit.apiserver.managedfields.typed.list_items import InvalidListItem
from crdkit.apiserver.managedfields.typed.merge import merge
from crdkit.apiserver.managedfields.typed.schema import Type
from crdkit.apiserver.managedfields.typed.validate import ValidationErrors, find_errors, validate
from crdkit.cel.values import Value

_PATCH_FIELDS: Final = {"ApplyConfiguration": "applyConfiguration", "JSONPatch": "jsonPatch"}


class MutationFailed(Exception):
    """A mutation could not be applied. The policy's failurePolicy decides whether the request is rejected."""


class Mutation(NamedTuple):
    """A compiled item of a policy's ``mutations``."""

    patch_type: str
    expression: CompiledExpression


class MutatingPolicy(Policy):
    """A MutatingAdmissionPolicy whose mutations can be compiled and applied to objects."""

    @override
    def _compile_body(self, compiler: Compiler) -> None:
        self.mutations: list[Mutation] = []
        for item in self.spec.get("mutations") or ():
            patch_type = item["patchType"]
            source = item[_PATCH_FIELDS[patch_type]]["expression"]
            self.mutations.append(Mutation(patch_type, compiler.mutation(source, patch_type)))

    def apply(self, mutation: Mutation, merge_type: Type, activation: Activation) -> JsonObject:
        """Apply one of the policy's mutations to a copy of ``activation.obj`` and return it.

        ``merge_type`` is the object's server-side apply schema. Raises `MutationFailed`.
        """
        assert activation.obj is not None
        if mutation.expression.program is None:
            raise MutationFailed(mutation.expression.error)
        evaluator = Evaluator(activation, self.variables)
        try:
            value = evaluator.evaluate(mutation.expression)
        except (ExpressionFailed, OutOfBudget) as error:
            raise MutationFailed(str(error)) from error
        converter = GoValueConverter(evaluator.bindings.values())
        if mutation.patch_type == "JSONPatch":
            return _apply_json_patch(value, activation.obj, converter, self._kube)
        return _apply_configuration(value, activation.obj, merge_type, converter)


def _apply_json_patch(value: Value, obj: JsonObject, converter: GoValueConverter, kube: KubeVersion) -> JsonObject:
    """Return a copy of ``obj`` patched with ``value``, the JSON Patch that a policy's CEL expression returned.

    If a ``test`` operation fails, ``obj`` is returned unchanged. Other failures raise `MutationFailed`.
    """
    operations = [_encode_operation(operation, converter, kube) for operation in value]
    try:
        return json_patch.apply_patch(deep_copy(obj), operations, kube)
    except TestFailed:
        return obj
    except PatchFailed as error:
        raise MutationFailed(f"JSON Patch: {error}") from error


def _apply_configuration(value: Value, obj: JsonObject, type_: Type, converter: GoValueConverter) -> JsonObject:
    """Merge a partial object into a copy of ``obj`` by the rules of server-side apply."""
    if not isinstance(value, ObjectValue):
        raise MutationFailed(f"unsupported return type from ApplyConfiguration expression: {value}")
    _check_type_names(value)
    try:
        patch = {**converter.convert(value), "apiVersion": obj["apiVersion"], "kind": obj["kind"]}
    except NonStringKey as error:
        raise MutationFailed("invalid return type: *dynamic.ObjectVal") from error
    if errors := list(find_errors(type_, patch, duplicates=False)):
        reason = f"failed to convert patch object to typed object: {ValidationErrors(errors)}"
        raise MutationFailed(f"error applying patch: {reason}")
    if paths := list(_atomic_paths(type_, patch, "")):
        reason = f"may not mutate atomic arrays, maps or structs: {', '.join(paths)}"
        raise MutationFailed(f"error applying patch: invalid ApplyConfiguration: {reason}")
    try:
        validate(type_, obj, duplicates=True)
    except ValidationErrors as error:
        raise MutationFailed(
            f"error applying patch: failed to convert original object to typed object: {error}"
        ) from error
    try:
        merged: JsonObject = deep_copy(merge(type_, obj, patch))
    except InvalidListItem as error:
        raise MutationFailed(f"error applying patch: failed to merge patch: {error}") from error
    return merged


def _encode_operation(operation: Value, converter: GoValueConverter, kube: KubeVersion) -> JsonObject:
    if not isinstance(operation, PatchOperation):
        raise MutationFailed("type mismatch: JSONPatchType.expression should evaluate to array of JSONPatch")
    fields = operation.fields
    encoded = {"op": fields.get("op", ""), "path": fields.get("path", "")}
    if fields.get("from"):
        encoded["from"] = fields["from"]
    try:
        if isinstance(value := fields.get("value"), ObjectValue):
            _check_type_names(value)
            go_type = "*structpb.Value" if kube.has(Feature.OBJECTS_IN_PATCH_VALUES) else "*structpb.Struct"
            encoded["value"] = to_struct_value(converter.convert(value), go_type)
        elif "value" in fields:
            encoded["value"] = to_patch_value(value, partial(_encode_nested_object, converter, kube))
    except (NotJson, NonStringKey) as error:
        raise MutationFailed(
            f"JSONPath valueExpression evaluated to a type that could not marshal to JSON: {error}"
        ) from error
    return encoded


def _encode_nested_object(converter: GoValueConverter, kube: KubeVersion, value: ObjectValue) -> Json:
    """Convert an ``Object`` literal in a list or map. Raises `StatusError`, which no failurePolicy ignores."""
    encoded = to_struct_value(converter.convert(value), "*structpb.Value")
    if not kube.has(Feature.OBJECTS_IN_PATCH_VALUES):
        raise internal_error(f"kube-apiserver {kube.release} panics at an Object in a list or map of a JSONPatch")
    return encoded


def _check_type_names(value: ObjectValue) -> None:
    if errors := list(type_name_errors(value, value.type_name)):
        raise MutationFailed("type mismatch: " + "\n".join(errors))


def _atomic_paths(type_: Type, value: Json, path: str) -> Iterator[str]:
    """Yield the path of each list or map in a patch that its schema, ``type_``, marks as atomic.

    Server-side apply replaces such values as a whole, so an ApplyConfiguration mutation may not set them.
    """
    if isinstance(value, dict) and (map_ := type_.map) is not None:
        if map_.atomic:
            yield path
        for name, child in value.items():
            if (child_type := map_.fields.get(name)) is not None:
                yield from _atomic_paths(child_type, child, f"{path}.{name}")
    elif isinstance(value, list) and (list_ := type_.list) is not None:
        if list_.atomic:
            yield path
        for index, child in enumerate(value):
            yield from _atomic_paths(list_.items, child, f"{path}[{index}]")
