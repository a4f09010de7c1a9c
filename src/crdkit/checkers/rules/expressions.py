"""Evaluation of a single CEL expression, optionally type-checked against a CRD schema."""

from collections.abc import Iterator, Mapping
from typing import Final

from crdkit.apiextensions.crd.schemas import version_schema
from crdkit.apiextensions.schema.defaulting import Defaulter
from crdkit.apiextensions.schema.pruning import prune
from crdkit.apiextensions.schema.rules.cel_schema import as_resource, is_visible, to_cel_schema
from crdkit.apiextensions.schema.rules.compiler import OLD_SELF, SELF, RuleTypes
from crdkit.apiextensions.schema.structural import NotStructural, Structural, build
from crdkit.apimachinery.gocompat import fmt
from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.paths import ROOT, FieldPath, Key, Wildcard, format_path
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.types import ABSENT, Json, JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.cel import values
from crdkit.cel.environment import Expression, environment
from crdkit.cel.errors import CelError
from crdkit.cel.openapi.adapters import value_adapter
from crdkit.cel.time_values import format_seconds, format_timestamp
from crdkit.cel.types import DYN, optional_of
from crdkit.cel.values import LISTS, MAPS, NONE, Duration, Optional, Timestamp, Uint, Value

# Not an identifier, or the type checker could resolve a field selection as the name of a nested type.
_ROOT_TYPE: Final = "@self"


class FieldPathError(ValueError):
    """A field path cannot be resolved in a schema or object."""


@record
class SchemaField:
    """The field of a CRD that a CEL expression sees as ``self``: its schema, and that of the ``root``."""

    root: Structural
    node: Structural
    path: FieldPath = ROOT

    @property
    def is_root(self) -> bool:
        """Whether the selected field is the whole custom resource instead of a part of it."""
        return not self.path


def find_field(crd: JsonObject, path: FieldPath, version: str | None = None) -> SchemaField:
    """Find the schema of the field at ``path``, such as ``spec.size``, in a CRD. Raises `FieldPathError`.

    ``version`` defaults to the CRD's storage version.
    """
    spec = crd.get("spec") or {}
    for candidate in spec.get("versions") or ():
        if candidate.get("name") == version if version else candidate.get("storage"):
            try:
                return _resolve_path(version_schema(candidate) or {}, path)
            except NotStructural as error:
                raise FieldPathError(str(error)) from error
    msg = f"the CRD has no version {version}" if version else "the CRD has no storage version"
    raise FieldPathError(msg)


def _resolve_path(schema: JsonObject, path: FieldPath) -> SchemaField:
    """Resolve a path such as ``spec.jobs[*].name`` in a schema. Raises `FieldPathError` or `NotStructural`."""
    root = build(schema)
    node = root
    for step in path:
        child = node.items or node.values
        if isinstance(step, str) and not (isinstance(step, Key) and node.items):
            child = node.properties.get(step) or node.values
        if child is None:
            raise FieldPathError(f"the schema has no field {format_path(path)}")
        node = child
    return SchemaField(root, node, path)


def field_value(value: Json, field: SchemaField, *, is_resource: bool) -> Json:
    """Return the value that a CEL rule on ``field`` would get as ``self``, after pruning and defaulting.

    With ``is_resource``, ``value`` is a whole custom resource from which the field is extracted. Otherwise it is the
    field's own value. It is modified in place. Raises `FieldPathError`, or `StatusError` if the defaults are too
    large.
    """
    schema = field.root if is_resource else field.node
    prune(schema, value, is_resource=schema is field.root or schema.embedded_resource, nulls=True)
    Defaulter(schema).apply(value)
    if not is_resource:
        return value
    for step in field.path:
        if isinstance(step, Wildcard):
            raise FieldPathError(f"{step.value} does not select a single value of the object: use an index or a key")
        value = paths.get(value, ROOT / step)
        if value is ABSENT:
            raise FieldPathError(f"the object has no field or item {step!r}")
    return value


@record
class Variables:
    """The inputs of a CEL expression run by ``crdkit cel``. ``values`` maps variable names to JSON values.

    If the CRD field ``field`` is given, its schema determines the type of ``self`` and ``oldSelf``.
    ``optional_old_self`` makes ``oldSelf`` a CEL optional, as ``optionalOldSelf`` does in a validation rule.
    """

    values: Mapping[str, Json]
    field: SchemaField | None = None
    optional_old_self: bool = False


class CompiledExpression:
    """A CEL expression given to ``crdkit cel``, type-checked and ready to evaluate.

    The constructor raises `CelError` for an invalid expression. It raises `FieldPathError` if the CRD field chosen
    as ``self`` has a type that CEL cannot access.
    """

    def __init__(self, source: str, inputs: Variables, kube: KubeVersion) -> None:
        self._inputs = inputs
        self._kube = kube
        self._schema: JsonObject | None = None
        self._types: RuleTypes | None = None
        if inputs.field is not None:
            if not is_visible(inputs.field.node):
                raise FieldPathError("this field's type is not accessible from CEL")
            self._schema = to_cel_schema(as_resource(inputs.field.node, kube, is_root=inputs.field.is_root), kube)
            self._types = RuleTypes(self._schema, _ROOT_TYPE)
        self_type = self._types.declared.type if self._types else DYN
        old_type = optional_of(self_type) if inputs.optional_old_self else self_type
        variables = {**dict.fromkeys(inputs.values, DYN), SELF: self_type, OLD_SELF: old_type}
        provider = self._types.provider if self._types else None
        self.expression: Expression = environment(kube).compile(source, variables, provider)
        self._program = self.expression.program()

    @property
    def type(self) -> str:
        """The CEL type that the expression evaluates to, such as ``bool``."""
        return str(self.expression.type)

    @property
    def estimate(self) -> int | None:
        """The expression's worst-case CEL cost, or None if it reads a variable whose size no schema describes."""
        if self._types is None or self.expression.variables - {SELF, OLD_SELF}:
            return None
        return self.expression.estimate(self._types.provider).high

    def evaluate(self) -> tuple[Value, int]:
        """Evaluate the CEL expression, and return its value and the CEL cost incurred. Raises `CelError`."""
        bindings = {
            name: self._to_cel(raw) if name in (SELF, OLD_SELF) else raw for name, raw in self._inputs.values.items()
        }
        if self._inputs.optional_old_self:
            bindings[OLD_SELF] = Optional(bindings[OLD_SELF]) if OLD_SELF in bindings else NONE
        return self._program.evaluate(bindings)

    def _to_cel(self, raw: Json) -> Value:
        if self._schema is None:
            return raw
        try:
            return value_adapter(self._schema, self._kube)(raw)
        except CelError as error:
            return error


def format_value(value: Value) -> str:
    """Format a value as a CEL literal."""
    if isinstance(value, bool):
        return "true" if value else "false"
    if value is None:
        return "null"
    if isinstance(value, str):
        return fmt.quote(value)
    if isinstance(value, Uint):
        return f"{int(value)}u"
    if isinstance(value, int):
        return str(value)
    if isinstance(value, float):
        text = fmt.format_float(value)
        return f"{text}.0" if text.lstrip("-").isdigit() else text
    if isinstance(value, bytes):
        escaped = (fmt.quote(chr(byte))[1:-1] if byte < 0x80 else f"\\x{byte:02x}" for byte in value)
        return f'b"{"".join(escaped)}"'
    if isinstance(value, LISTS):
        return "[" + ", ".join(_format_elements(value)) + "]"
    if isinstance(value, MAPS):
        return (
            "{"
            + ", ".join(f"{format_value(key)}: {_format_entry(value, key)}" for key in value if key is not None)
            + "}"
        )
    return _format_non_json(value)


def _format_non_json(value: Value) -> str:
    if isinstance(value, Timestamp):
        return f"timestamp({fmt.quote(format_timestamp(value))})"
    if isinstance(value, Duration):
        return f"duration({fmt.quote(format_seconds(value))})"
    if isinstance(value, Optional):
        return "optional.none()" if value is NONE else f"optional.of({format_value(value.value)})"
    return f"error({value})" if isinstance(value, CelError) else str(value)


def _format_elements(elements: Value) -> Iterator[str]:
    yield from map(format_value, elements if isinstance(elements, list) else elements.each())


def _format_entry(container: Value, key: Value) -> str:
    try:
        return format_value(values.find(container, key))
    except CelError as error:
        return f"error({error})"
