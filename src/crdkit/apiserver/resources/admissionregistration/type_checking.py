"""Type-checks the expressions of a ValidatingAdmissionPolicy against the schemas of the kinds that it matches.

See https://kubernetes.io/docs/reference/access-authn-authz/validating-admission-policy/#type-checking.
"""

import re
from collections.abc import Iterator, Sequence
from typing import Final, NamedTuple

from crdkit.apiextensions.crd.model import CRD
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import SPEC, FieldPath
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme import types
from crdkit.apimachinery.scheme.kinds import BuiltinKind
from crdkit.apimachinery.scheme.openapi import META, REF_PREFIX, openapi_schema, reference
from crdkit.apiserver.admission.cel.compilation import Compiler
from crdkit.cel.openapi.decl_types import DeclType, schema_decl_type

_MAX_KINDS_PER_RULE: Final = 10
_MAX_REPORT_LENGTH: Final = 1 << 20
"""Beyond this, a warning has only its first line. Each error quotes its expression, so the status might not fit."""
_DYN: Final = {"x-kubernetes-int-or-string": True}
_STRING: Final = {"type": "string"}
_RESOURCE_FIELDS: Final = {"apiVersion": _STRING, "kind": _STRING, "metadata": reference(f"{META}ObjectMeta")}
_SAME_KIND: Final = ("", "status", "ephemeralcontainers", "resize", "approval", "finalize")
"""The subresources whose requests carry an object of the resource's own kind."""
_MISTAKE: Final = re.compile(
    r"^ERROR: <input>:\d++:\d++: (undefined field '[^'\n]*+'"
    r"|found no matching overload for '[^'\n]++' applied to '\((?:int|string|bool), (?:int|string|bool)\)')",
    re.MULTILINE,
)
"""The type errors that also occur at run time, where an object is a map and ``object['spec']`` is valid."""


class _Kind(NamedTuple):
    group: str
    version: str
    name: str
    resource_names: tuple[str, str]
    schema: JsonObject


class TypeChecker:
    """Checks policies against the built-in ``kinds`` and the established ``crds``. It may run in a worker thread."""

    def __init__(self, kinds: Sequence[BuiltinKind], crds: Sequence[CRD], kube: KubeVersion) -> None:
        self._kube = kube
        self._builtin_groups = {kind.group for kind in kinds}
        self._kinds = [
            _Kind(kind.group, kind.version, kind.kind, (kind.plural, kind.singular), _builtin_schema(kind))
            for kind in kinds
        ]
        for crd in crds:
            for version in crd.served_versions if crd.established else ():
                schema = version.schema | {"x-kubernetes-embedded-resource": True}
                self._kinds.append(
                    _Kind(crd.group, version.name, crd.names.kind, (crd.names.plural, crd.names.singular), schema)
                )

    def expression_warnings(self, spec: JsonObject) -> list[JsonObject]:
        """Return a policy's ``status.typeChecking.expressionWarnings`` as kube-controller-manager computes them.

        Each kind is checked alone, and quantities and free-form fields are invisible, so valid expressions get
        warnings too.
        """
        found = self._params(spec)
        params = self._type(found, self._expand(found.schema)) if found else None
        has_params = "paramKind" in spec and bool(found or self._kube.has(Feature.TYPE_CHECK_UNKNOWN_PARAMS))
        warnings: dict[FieldPath, list[str]] = {path: [] for path, _ in _expressions(spec)}
        budget = _MAX_REPORT_LENGTH
        for kind in self._checked_kinds(spec):
            compiler = self._compiler(spec, self._type(kind, self._expand(kind.schema)), params, has_params=has_params)
            for path, source in _expressions(spec):
                if error := compiler.type_errors(source):
                    budget -= len(error)
                    error = error if budget >= 0 else error.partition("\n")[0]
                    warnings[path].append(f"{kind.group}/{kind.version}, Kind={kind.name}: {error}\n")
        return [{"fieldRef": str(path), "warning": "\n".join(texts)} for path, texts in warnings.items() if texts]

    def mistakes(self, spec: JsonObject) -> list[tuple[FieldPath, str]]:
        """Return the field path and message of each type error that holds for every kind that a policy matches."""
        matched, found = self._all_matched_kinds(spec), self._params(spec)
        obj = self._type(matched[0], _union([self._expand(kind.schema) for kind in matched])) if matched else None
        params = self._type(found, _union([self._expand(found.schema)])) if found else None
        compiler = self._compiler(spec, obj, params, has_params=True)
        return [
            (path, message)
            for path, source in _expressions(spec, everywhere=True)
            for message in dict.fromkeys(_MISTAKE.findall(compiler.type_errors(source)))
        ]

    def _checked_kinds(self, spec: JsonObject) -> list[_Kind]:
        """Return the kinds that rules without wildcards name. Here the empty API group stands for any group."""
        checked: dict[tuple[str, str, str], _Kind] = {}
        for rule in spec["matchConstraints"]["resourceRules"]:
            groups, versions, resources = (set(rule[key]) for key in ("apiGroups", "apiVersions", "resources"))
            if "*" in groups | versions:
                continue
            matches = sorted(
                (group, kind.version, name, kind.group, index)
                for index, kind in enumerate(self._kinds)
                if kind.version in versions
                for group in groups & {"", kind.group}
                for name in resources.intersection(kind.resource_names)
            )
            for *_, index in matches[:_MAX_KINDS_PER_RULE]:
                checked[self._kinds[index][:3]] = self._kinds[index]
            if len(matches) >= _MAX_KINDS_PER_RULE:
                break
        return [checked[key] for key in sorted(checked)]

    def _all_matched_kinds(self, spec: JsonObject) -> list[_Kind]:
        """Return every kind that a policy matches, or nothing if it may also match one whose schema is unknown."""
        matched = []
        for rule in spec["matchConstraints"]["resourceRules"]:
            groups, versions = set(rule["apiGroups"]), set(rule["apiVersions"])
            paths = [resource.partition("/") for resource in rule["resources"]]
            plurals = {plural for plural, _, _ in paths}
            kinds = [
                kind
                for kind in self._kinds
                if kind.group in groups and kind.resource_names[0] in plurals and versions & {"*", kind.version}
            ]
            known = {(kind.group, kind.resource_names[0]) for kind in kinds}
            lacks_crd = any((group, name) not in known for group in groups - self._builtin_groups for name in plurals)
            if lacks_crd or "*" in plurals or any(subresource not in _SAME_KIND for _, _, subresource in paths):
                return []
            matched += kinds
        return list({kind[:3]: kind for kind in matched}.values())

    def _params(self, spec: JsonObject) -> _Kind | None:
        wanted = spec.get("paramKind", {})
        group, _, version = wanted.get("apiVersion", "").rpartition("/")
        return next((kind for kind in self._kinds if kind[:3] == (group, version, wanted.get("kind"))), None)

    def _type(self, kind: _Kind, schema: JsonObject) -> DeclType | None:
        # The number keeps the types of the object and the parameters apart, and from the names in expressions.
        return schema_decl_type(schema, f"{kind.name}{id(schema) % 10**9}")

    def _compiler(
        self, spec: JsonObject, obj: DeclType | None, params: DeclType | None, *, has_params: bool
    ) -> Compiler:
        compiler = Compiler(self._kube, has_params=has_params, has_variables=True)
        compiler.declare({"object": obj, "oldObject": obj, "params": params})
        for variable in spec.get("variables") or ():
            compiler.add_variable(variable["name"], variable["expression"])
        return compiler

    def _expand(self, schema: JsonObject, ancestors: tuple[str, ...] = ()) -> JsonObject:
        """Replace the references in a schema. A type that contains itself becomes an object without fields there."""
        if name := (schema if "type" in schema else schema.get("allOf", [schema])[0]).get("$ref"):
            if name in ancestors:
                return {"type": "object"}
            schema, ancestors = openapi_schema(name.removeprefix(REF_PREFIX), self._kube), (*ancestors, name)
        if schema.get("format") == "int-or-string" and "type" not in schema:
            return _DYN
        properties = schema.get("properties", {})
        if schema.get("x-kubernetes-embedded-resource"):
            properties = properties | _RESOURCE_FIELDS
        nested = [key for key in ("items", "additionalProperties") if isinstance(schema.get(key), dict)]
        return {
            **schema,
            **{key: self._expand(schema[key], ancestors) for key in nested},
            "properties": {key: self._expand(child, ancestors) for key, child in properties.items()},
        }


def _builtin_schema(kind: BuiltinKind) -> JsonObject:
    return reference(types.to_openapi_name(types.type_name_for_kind(kind.api_version, kind.kind)))


def _expressions(spec: JsonObject, *, everywhere: bool = False) -> Iterator[tuple[FieldPath, str]]:
    """Yield the field path and source of the expressions in ``spec.validations``, or in the whole policy."""
    for section in ("validations", "variables", "matchConditions", "auditAnnotations")[: None if everywhere else 1]:
        for index, item in enumerate(spec.get(section) or ()):
            for key in ("expression", "messageExpression", "valueExpression"):
                if item.get(key):
                    yield (SPEC / section).index(index) / key, item[key]


def _union(schemas: Sequence[JsonObject]) -> JsonObject:
    """Return a schema with the fields of all ``schemas``, which is ``dyn`` wherever they leave a value's type open."""
    first = schemas[0]
    if any(
        schema.get("type") != first.get("type") or schema.get("x-kubernetes-preserve-unknown-fields")
        for schema in schemas
    ):
        return _DYN
    if first.get("type") in ("string", "integer", "boolean"):
        return {"type": first["type"]}  # Timestamps and bytes are strings at run time.
    for key in ("items", "additionalProperties"):
        if all(isinstance(schema.get(key), dict) for schema in schemas):
            return {"type": first["type"], key: _union([schema[key] for schema in schemas])}
    if not all(schema.get("properties") and not schema.get("additionalProperties") for schema in schemas):
        return _DYN
    fields: dict[str, list[JsonObject]] = {}
    for schema in schemas:
        for name, child in schema["properties"].items():
            fields.setdefault(name, []).append(child)
    return {"type": "object", "properties": {name: _union(children) for name, children in fields.items()}}
