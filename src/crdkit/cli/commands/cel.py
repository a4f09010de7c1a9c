"""``crdkit cel``: evaluate a CEL expression."""

import os
import re
import sys
from pathlib import Path
from typing import Any, Final

import click

from crdkit.apiextensions.crd import decoding
from crdkit.apiextensions.crd.decoding import DecodeError
from crdkit.apimachinery.gocompat import yaml
from crdkit.apimachinery.meta.paths import ROOT, FieldPath
from crdkit.apimachinery.meta.status import StatusError
from crdkit.apimachinery.meta.types import Json, JsonObject
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.cel.errors import CelError, EvaluationError
from crdkit.checkers.cel_terms import parse_term, subterms
from crdkit.checkers.manifests.parse import documents
from crdkit.checkers.report import escaping
from crdkit.checkers.rules import expressions
from crdkit.checkers.rules.expressions import FieldPathError, SchemaField, field_value
from crdkit.cli import options, reporting

_ADMISSION_VARIABLES: Final = ("object", "oldObject", "params", "request", "namespaceObject", "variables")
_INLINE_VALUE: Final = re.compile(r"""\s*[{\["']|(true|false|null|-?\d+(\.\d+)?([eE][-+]?\d+)?)$""")


@click.command(
    cls=options.Command,
    common="--self --old-self --var --schema --field",
    epilog=options.examples(
        "cel '[1, 2].map(x, x * 2)'", "cel 'self.replicas > 0' --schema crd.yaml --field spec --self object.yaml"
    ),
)
@click.argument("expression", metavar="EXPR")
@click.option("--self", "new", type=options.SOURCE, metavar="VALUE", help="Value of self.")
@click.option("--old-self", "old", type=options.SOURCE, metavar="VALUE", help="Value of oldSelf.")
@click.option(
    "--optional-old-self", is_flag=True, help="Give oldSelf an optional type, as a rule's optionalOldSelf does."
)
@click.option(
    "--var",
    "assignments",
    metavar="NAME=VALUE",
    multiple=True,
    help="Set another variable, such as object. Repeatable.",
)
@click.option("--schema", type=options.SOURCE, metavar="FILE", help="CRD file that defines the type of self.")
@click.option(
    "--field",
    "path",
    type=options.FIELD_PATH,
    metavar="FIELD",
    help="Field of the CRD, such as spec.jobs[0].  [default: the root]",
)
@click.option("--crd-version", "version", metavar="VERSION", help="CRD version to use.  [default: the storage version]")
@options.kube_version
@options.output("json")
def cel(*, expression: str, kube_version: KubeVersion, output: str, **inputs: Any) -> None:
    """Evaluate the CEL expression EXPR like a CRD validation rule, and print its value, type and cost.

    A VALUE is a YAML or JSON file, - for standard input, or inline JSON.

    With --schema, the expression is type-checked, its maximum cost is estimated, and --self and --old-self also
    accept complete custom resources. Values are pruned and defaulted. If you pass no values, only the type and
    the estimated cost are printed.

    Exits with 0 on success, 1 if compilation or evaluation fails, and 2 if the input could not be read.
    """
    variables = _read_variables(kube_version, **inputs)
    try:
        result = _run(expression, variables, kube_version)
    except FieldPathError as error:
        reporting.fail(str(error))
    except CelError as error:
        reporting.warn(str(error))
        for name, option in _missing_variables(expression, variables, error):
            reporting.warn(f"hint: set {name} with {option}")
        sys.exit(1)
    reporting.write(escaping.json(result, whole=["value"]) if output == "json" else _as_text(result))


def _run(expression: str, variables: expressions.Variables, kube: KubeVersion) -> JsonObject:
    """Compile and evaluate a CEL expression, and return its ``value``, ``type``, ``cost`` and cost ``estimate``.

    If the user gave a schema but none of the values that the expression needs, ``value`` and ``cost`` are None.
    """
    compiled = expressions.CompiledExpression(expression, variables, kube)
    result: JsonObject = {"value": None, "type": compiled.type, "cost": None, "estimate": compiled.estimate}
    if variables.field is None or variables.values or not compiled.expression.variables:
        value, cost = compiled.evaluate()
        result.update(value=expressions.format_value(value), cost=cost)
    return result


def _missing_variables(expression: str, variables: expressions.Variables, error: CelError) -> list[tuple[str, str]]:
    """Return each variable that a failed expression reads and that has no value, with the option that sets it."""
    setters = {name: f"--var {name}=VALUE" for name in _ADMISSION_VARIABLES}
    if isinstance(error, EvaluationError):  # These two are always declared, so only the evaluation can miss them.
        setters = {"self": "--self VALUE", "oldSelf": "--old-self VALUE"}
    try:
        terms = list(subterms(parse_term(expression)))
    except CelError:
        return []
    return [
        (name, option) for name, option in setters.items() if ("var", name) in terms and name not in variables.values
    ]


def _as_text(result: JsonObject) -> str:
    type_line = escaping.terminal(f"type:  {result['type']}")
    if result["value"] is None:
        return f"{type_line}\ncost:  at most {result['estimate']:,}"
    value_line = escaping.terminal(f"value: {result['value']}", whole=True)
    estimate = "" if result["estimate"] is None else f" (at most {result['estimate']:,})"
    return f"{value_line}\n{type_line}\ncost:  {result['cost']:,}{estimate}"


def _read_variables(  # noqa: PLR0913 (one parameter per option)
    kube: KubeVersion,
    *,
    new: str | None,
    old: str | None,
    optional_old_self: bool,
    assignments: tuple[str, ...],
    schema: str | None,
    path: FieldPath | None,
    version: str | None,
) -> expressions.Variables:
    """Return the values and types that the options give ``self``, ``oldSelf`` and other variables."""
    if schema is None and (path or version):
        reporting.fail("--field and --crd-version require --schema")
    field, kind = (None, "") if schema is None else _read_field(schema, path or ROOT, version, kube)
    values = dict(map(_read_assignment, assignments))
    for name, source in (("self", new), ("oldSelf", old)):
        if source is not None:
            values[name] = _read_value(source)
        if field is not None and name in values:
            values[name] = _select_field(name, values[name], field, kind)
    return expressions.Variables(values, field, optional_old_self)


def _read_field(file: str, path: FieldPath, version: str | None, kube: KubeVersion) -> tuple[SchemaField, str]:
    """Read the CRD in ``file``, and return the schema of its field at ``path`` and its ``spec.names.kind``."""
    from crdkit.checkers.dry_run.crd import read_single_crd  # noqa: PLC0415 (start-up time)

    try:
        manifest = read_single_crd(Path(file))
    except OSError as error:
        reporting.fail(f"cannot read {file}: {error.strerror}")
    except ValueError as error:
        reporting.fail(str(error))
    try:
        crd = decoding.decode(manifest, kube=kube).value
        return expressions.find_field(crd, path, version), crd["spec"]["names"]["kind"]
    except (DecodeError, FieldPathError) as error:
        reporting.fail(f"{file}: {error}")


def _read_assignment(assignment: str) -> tuple[str, Json]:
    name, _, source = assignment.partition("=")
    if not name.isidentifier() or not source:
        reporting.fail(f"--var: expected NAME=VALUE, got {assignment!r}")
    return name, _read_value(source)


def _read_value(source: str) -> Json:
    """Decode a command-line value that is either inline JSON or the name of a YAML or JSON file.

    An unquoted word is taken for a file name, not a string, so that a misspelled file name is an error.
    """
    try:
        return yaml.decode(os.fsencode(source) if _INLINE_VALUE.match(source) else documents.read_bytes(source))[0]
    except OSError as error:
        reporting.fail(f"cannot read {source}: {error.strerror}")
    except yaml.YamlError as error:
        reporting.fail(f"cannot read {source}: {error}")


def _select_field(name: str, value: Json, field: SchemaField, kind: str) -> Json:
    try:
        return field_value(value, field, is_resource=_is_object(value, kind))
    except (FieldPathError, StatusError) as error:
        reporting.fail(f"{name}: {error}")


def _is_object(value: Json, kind: str) -> bool:
    obj: JsonObject = value if isinstance(value, dict) else {}
    return "apiVersion" in obj and obj.get("kind") == kind
