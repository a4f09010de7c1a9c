"""``crdkit cel``: evaluate a CEL expression."""

from __future__ import annotations

import sys
from typing import Final

import click

from crdkit.cel.errors import CelError
from crdkit.cli import options, reporting
from crdkit.gocompat import json, yaml
from crdkit.meta.types import Json, JsonObject
from crdkit.meta.version import KubeVersion
from crdkit.offline.dry_run.crd import is_crd
from crdkit.offline.manifests import documents
from crdkit.offline.rules import expressions
from crdkit.offline.rules.expressions import FieldPathError, SchemaField, field_value

_HINTS: Final = {
    "no such attribute(s): self": " (set it with --self FILE)",
    "no such attribute(s): oldSelf": " (set it with --old FILE)",
}


@click.command(
    epilog=options.examples(
        "cel '[1, 2].map(x, x * 2)'", "cel 'self.replicas > 0' --schema crd.yaml spec --self object.yaml"
    )
)
@click.argument("expression", metavar="EXPR")
@click.option("--self", "self_file", metavar="FILE", help="YAML or JSON file with the value of self; - for stdin.")
@click.option("--old", "old_file", metavar="FILE", help="YAML or JSON file with the value of oldSelf.")
@click.option(
    "--schema",
    nargs=2,
    metavar="FILE PATH",
    help="CRD file and field path (such as spec.jobs[*]) that define the type of self.",
)
@click.option("--version", help="CRD version to use.  [default: the storage version]")
@options.kube_version
@options.output("json")
def cel(
    *,
    expression: str,
    self_file: str | None,
    old_file: str | None,
    schema: tuple[str, str] | None,
    version: str | None,
    kube_version: KubeVersion,
    output: str,
) -> None:
    """Evaluate the CEL expression EXPR like a CRD validation rule, and print its value, type and cost.

    With --schema, the expression is type-checked, its maximum cost is estimated, and --self and --old also accept
    complete custom resources.

    Exits with 0 on success, 1 if compilation or evaluation fails, and 2 if the input could not be read.
    """
    field, kind = (None, "") if schema is None else _read_field(schema, version)
    new, old = _read_value(self_file, field, kind), _read_value(old_file, field, kind)
    variables = expressions.Variables(
        new, old, has_new=self_file is not None, has_old=old_file is not None, field=field
    )
    try:
        compiled = expressions.CompiledExpression(expression, variables, kube_version)
        value, cost = compiled.evaluate()
    except expressions.FieldPathError as error:
        reporting.fail(str(error))
    except CelError as error:
        click.echo(f"{error}{_HINTS.get(str(error), '')}", err=True)
        sys.exit(1)
    result = {
        "value": expressions.format_value(value),
        "type": compiled.type,
        "cost": cost,
        "estimate": compiled.estimate,
    }
    if output == "json":
        click.echo(json.encode(result))
        return
    estimate = "" if compiled.estimate is None else f" (at most {compiled.estimate:,})"
    click.echo(f"value: {result['value']}\ntype:  {result['type']}\ncost:  {cost:,}{estimate}")


def _read_field(schema: tuple[str, str], version: str | None) -> tuple[SchemaField, str]:
    """Return the schema field selected by --schema, and the kind that the CRD defines."""
    file, path = schema
    try:
        crds = [document.value for document in documents.read_file(file) if is_crd(document.value)]
    except OSError as error:
        reporting.fail(f"cannot read {file}: {error.strerror}")
    except documents.DocumentError as error:
        reporting.fail(str(error))
    if len(crds) != 1:
        reporting.fail(f"{file} contains {len(crds)} CRDs, expected one")
    try:
        return expressions.find_field(crds[0], path, version), crds[0]["spec"]["names"]["kind"]
    except expressions.FieldPathError as error:
        reporting.fail(f"{file}: {error}")


def _read_value(file: str | None, field: SchemaField | None, kind: str) -> Json:
    """Read a value from a file. If it is a complete custom resource, return only ``field``."""
    if file is None:
        return None
    try:
        value: Json = yaml.decode(documents.read_bytes(file))[0]
    except OSError as error:
        reporting.fail(f"cannot read {file}: {error.strerror}")
    except yaml.YamlError as error:
        reporting.fail(f"cannot read {file}: {error}")
    if field is None or not _is_object(value, kind):
        return value
    try:
        return field_value(value, field)
    except FieldPathError as error:
        reporting.fail(f"{file}: {error}")


def _is_object(value: Json, kind: str) -> bool:
    obj: JsonObject = value if isinstance(value, dict) else {}
    return "apiVersion" in obj and obj.get("kind") == kind
