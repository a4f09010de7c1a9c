"""Provides the definitions of Kubernetes' built-in Go types, loaded from ``scheme/data`` on first use.

A type's ``name`` includes its package, as in ``core.v1.Pod``. A parameter called ``expression`` also accepts
primitives, slices and maps, such as ``string`` or ``[]core.v1.Pod``.
"""

from collections.abc import Iterator, Mapping
from dataclasses import replace
from functools import cache
from typing import Final

from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apimachinery.scheme.table_files import DATA_DIRECTORY, Row, parse_entries

PRIMITIVES: Final = frozenset({"string", "bool", "int32", "int64", "float64", "[]byte", "raw"})
"""``raw`` is a protobuf bytes field that contains JSON."""
STRUCT: Final = "struct"
CUSTOM: Final = "custom"
OBJECT_META: Final = "meta.v1.ObjectMeta"

_OPENAPI_PREFIXES: Final = {
    "apiextensions.v1": "io.k8s.apiextensions-apiserver.pkg.apis.",
    "apiregistration.v1": "io.k8s.kube-aggregator.pkg.apis.",
    "intstr": "io.k8s.apimachinery.pkg.util.",
    "meta.v1": "io.k8s.apimachinery.pkg.apis.",
    "resource": "io.k8s.apimachinery.pkg.api.",
    "runtime": "io.k8s.apimachinery.pkg.",
}


@record(kw_only=True)
class Field:
    """A field of a built-in Kubernetes type, with the details of its JSON and protobuf encodings."""

    name: str
    """The JSON name, or the type's name for an embedded struct."""
    type: str
    """The field's Go type without any leading ``*``, such as ``[]core.v1.Container``."""
    number: int
    """The protobuf field number, or 0 if the message lacks this field."""
    pointer: bool
    omitempty: bool
    omitzero: bool
    required: bool
    inline: bool
    """Whether this is an embedded struct: flattened in JSON, but a message of its own in protobuf."""
    options: Mapping[str, str]
    embedded_in: tuple[str, ...] = ()
    """In the result of `json_fields`, the embedded structs that the field was promoted from."""

    @property
    def go_name(self) -> str:
        """The field's name in the Go struct, such as ``NodeName`` for the JSON field ``nodeName``."""
        return self.options.get("go") or self.name[0].upper() + self.name[1:]

    @property
    def element_type(self) -> str:
        """The Go type ``T`` for a field whose type is ``[]T``, ``map[K]T`` or just ``T``."""
        return split_container(self.type)[1]

    @property
    def patch_strategies(self) -> tuple[str, ...]:
        """The strategic merge patch strategies: any of ``merge``, ``replace`` and ``retainKeys``."""
        return tuple(self.options["patchStrategy"].split(",")) if "patchStrategy" in self.options else ()

    @property
    def patch_merge_key(self) -> str:
        """The field that identifies list items in a strategic merge patch, or an empty string."""
        return self.options.get("patchMergeKey", "")


@record
class GoType:
    """The definition of one of Kubernetes' Go types, such as the struct ``core.v1.Pod`` with its fields."""

    underlying: str
    """`STRUCT`, `CUSTOM` for a struct with its own JSON representation, or a type expression."""
    fields: tuple[Field, ...]
    wrapped: bool
    """Whether this is a slice that protobuf wraps in a message."""
    options: Mapping[str, str]


@cache
def get_type(name: str, kube: KubeVersion) -> GoType:
    """Return the definition of a type such as ``core.v1.Pod``. Raises `KeyError` if the version ``kube`` lacks it."""
    package, _, local_name = name.rpartition(".")
    block = _read_blocks("supplement").get(name)
    if block is None and package in _packages():
        block = _read_blocks(f"types/{package}").get(local_name)
    entries = parse_entries(block or "", kube)
    if not entries:
        raise KeyError(name)
    header, rows = entries[0]
    _, underlying, *flags = header.words
    if underlying not in (STRUCT, CUSTOM):
        underlying = _qualify(underlying, package)
    return GoType(underlying, tuple(_parse_field(row, package) for row in rows), "wrapped" in flags, header.options)


@cache
def json_fields(name: str, kube: KubeVersion) -> Mapping[str, Field]:
    """Return the fields of the Go struct ``name``, such as ``core.v1.Pod``, by JSON name and in declaration order.

    The fields of embedded structs, such as TypeMeta's ``kind``, are included. The result is empty for other types,
    and for structs with a special JSON form, such as ``meta.v1.Time``.
    """
    if name in PRIMITIVES or split_container(name)[0] or get_type(name, kube).underlying != STRUCT:
        return {}
    return {field.name: field for field in _flatten(get_type(name, kube), kube)}


def type_names() -> list[str]:
    """Return the sorted names of the types in the generated tables. Each Kubernetes version has only some of them."""
    return sorted(f"{package}.{name}" for package in _packages() for name in _read_blocks(f"types/{package}"))


def split_container(expression: str) -> tuple[str, str]:
    """Split ``[]T`` into ``("[]", "T")`` and ``map[K]T`` into ``("map[K]", "T")``. Others give ``("", expression)``."""
    if expression in PRIMITIVES or "]" not in expression:
        return "", expression
    container, _, element = expression.partition("]")
    return f"{container}]", element


def go_type_name(expression: str) -> str:
    """Shorten a type to the form in Go's error messages: ``[]core.v1.Container`` gives ``[]v1.Container``."""
    container, element = split_container(expression)
    if container == "[]":
        return f"[]{go_type_name(element)}"
    if container:
        return f"map[{go_type_name(container[4:-1])}]{go_type_name(element)}"
    return "[]uint8" if expression == "[]byte" else ".".join(expression.split(".")[-2:])


def type_name_for_kind(api_version: str, kind: str) -> str:
    """Return the Go type name for a kind, such as ``apps.v1.Deployment``, without checking that the type exists."""
    group, _, version = api_version.rpartition("/")
    return f"{group.partition('.')[0] or 'core'}.{version}.{kind}"


def find_type_name(api_version: str, kind: str, kube: KubeVersion) -> str | None:
    """Return the Go type name, such as ``core.v1.Pod``, for an apiVersion and kind, or None if it is not built in.

    Status, DeleteOptions and the discovery documents are recognized under every apiVersion.
    """
    for name, declared in ((type_name_for_kind(api_version, kind), api_version), (f"meta.v1.{kind}", "v1")):
        try:
            if get_type(name, kube).options.get("apiVersion") == declared:
                return name
        except KeyError:
            continue
    return None


def to_openapi_name(name: str) -> str:
    """Convert ``core.v1.Pod`` to ``io.k8s.api.core.v1.Pod``."""
    return _OPENAPI_PREFIXES.get(name.rpartition(".")[0], "io.k8s.api.") + name


def from_openapi_name(name: str) -> str:
    """Convert ``io.k8s.api.core.v1.Pod`` to ``core.v1.Pod``."""
    parts = name.split(".")
    return ".".join(parts[-2:] if parts[-2] in _OPENAPI_PREFIXES else parts[-3:])


@cache
def _packages() -> frozenset[str]:
    return frozenset(path.stem for path in (DATA_DIRECTORY / "types").iterdir())


@cache
def _read_blocks(stem: str) -> Mapping[str, str]:
    """Read ``data/<stem>.txt`` and return the unparsed definition of each Go type in it, by type name."""
    blocks = (DATA_DIRECTORY / f"{stem}.txt").read_text(encoding="utf-8").split("\n\n")
    return {block.partition(" ")[0]: block for block in blocks}


def _parse_field(row: Row, package: str) -> Field:
    name, expression, number, *flags = row.words
    return Field(
        name=name,
        type=_qualify(expression.strip("*?!"), package),
        number=int(number),
        pointer=expression.startswith("*"),
        omitempty=expression.endswith("?"),
        omitzero=expression.endswith("!"),
        required="required" in flags,
        inline="inline" in flags,
        options=row.options,
    )


def _qualify(expression: str, package: str) -> str:
    """Add a package to the unqualified names in a Go type: ``[]Container`` becomes ``[]core.v1.Container``."""
    container, element = split_container(expression)
    if container == "[]":
        return f"[]{_qualify(element, package)}"
    if container:
        return f"map[{_qualify(container[4:-1], package)}]{_qualify(element, package)}"
    return expression if expression in PRIMITIVES or "." in expression else f"{package}.{expression}"


def _flatten(struct: GoType, kube: KubeVersion) -> Iterator[Field]:
    for field in struct.fields:
        if field.inline:
            for promoted in json_fields(field.type, kube).values():
                yield replace(promoted, embedded_in=(field.name, *promoted.embedded_in))
        else:
            yield field
