"""``crdkit cel``: evaluate a CEL expression."""

from __future__ import annotations

import sys
from typing import TYPE_CHECKING, Final

import click

from crdkit.cli import options
from crdkit.meta.types import Json, JsonObject
from crdkit.meta.version import KubeVersion

if TYPE_CHECKING:
    from crdkit.offline.rules.expressions import Place

_HINTS: Final = {
    "no such attribute(s): self": " (--self names a file with its value)",
    "no such attribute(s): oldSelf": " (--old names a file with its value)",
}


@click.command(short_help="Evaluate an expression as a rule of a schema.")
@click.argument("expression", metavar="EXPR")
@click.option("--self", "self_file", metavar="FILE", help="What self is: a YAML or JSON file; - is standard input.")
@click.option("--old", "old_file", metavar="FILE", help="What oldSelf is.")
@click.option(
    "--schema",
    nargs=2,
    metavar="FILE PATH",
    help="The definition, and the field (spec.jobs[*]), that the types are taken from.",
)
@click.option("--version", help="The version of the definition; by default the one that is stored.")
@options.kube_version
@click.option(
    "-o",
    "--output",
    type=click.Choice(("text", "json")),
    default="text",
    show_default=True,
    help="The form of the answer.",
)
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
    from crdkit.cel.errors import CelError  # noqa: PLC0415 (--help loads no language)
    from crdkit.cli import reporting  # noqa: PLC0415
    from crdkit.gocompat import json  # noqa: PLC0415
    from crdkit.offline.rules import expressions  # noqa: PLC0415

    place, kind = (None, "") if schema is None else _read_field(schema, version)
    new, old = _read_value(self_file, place, kind), _read_value(old_file, place, kind)
    variables = expressions.Given(new, old, has_new=self_file is not None, has_old=old_file is not None, place=place)
    try:
        compiled = expressions.Asked(expression, variables, kube_version)
        value, cost = compiled.evaluate()
    except expressions.NoSuchPlace as error:
        reporting.fail(str(error))
    except CelError as error:
        click.echo(f"{error}{_HINTS.get(str(error), '')}", err=True)
        sys.exit(1)
    result = {"value": expressions.printed(value), "type": compiled.type, "cost": cost, "estimate": compiled.estimate}
    if output == "json":
        click.echo(json.encode(result))
        return
    estimate = "" if compiled.estimate is None else f" (at most {compiled.estimate:,})"
    click.echo(f"value: {result['value']}\ntype:  {result['type']}\ncost:  {cost:,}{estimate}")


def _read_field(schema: tuple[str, str], version: str | None) -> tuple[Place, str]:
    """Return the schema field selected by --schema, and the kind that the CRD defines."""
    from crdkit.cli import reporting  # noqa: PLC0415
    from crdkit.offline.dry_run.crd import is_definition  # noqa: PLC0415
    from crdkit.offline.manifests import documents  # noqa: PLC0415
    from crdkit.offline.rules import expressions  # noqa: PLC0415

    file, path = schema
    try:
        crds = [document.value for document in documents.read_file(file) if is_definition(document.value)]
    except OSError as error:
        reporting.fail(f"cannot read {file}: {error.strerror}")
    except documents.Unreadable as error:
        reporting.fail(str(error))
    if len(crds) != 1:
        reporting.fail(f"{file} holds {len(crds)} definitions, not one")
    try:
        return expressions.place_in(crds[0], path, version), crds[0]["spec"]["names"]["kind"]
    except expressions.NoSuchPlace as error:
        reporting.fail(f"{file}: {error}")


def _read_value(file: str | None, place: Place | None, kind: str) -> Json:
    """Read a value from a file. If it is a complete custom resource, return only ``field``."""
    from crdkit.cli import reporting  # noqa: PLC0415
    from crdkit.gocompat import yaml  # noqa: PLC0415
    from crdkit.offline.manifests import documents  # noqa: PLC0415
    from crdkit.offline.rules.expressions import NoSuchPlace, part_of  # noqa: PLC0415

    if file is None:
        return None
    try:
        value: Json = yaml.decode(documents.read_bytes(file))[0]
    except OSError as error:
        reporting.fail(f"cannot read {file}: {error.strerror}")
    except yaml.YamlError as error:
        reporting.fail(f"cannot read {file}: {error}")
    if place is None or not _is_object(value, kind):
        return value
    try:
        return part_of(value, place)
    except NoSuchPlace as error:
        reporting.fail(f"{file}: {error}")


def _is_object(value: Json, kind: str) -> bool:
    obj: JsonObject = value if isinstance(value, dict) else {}
    return "apiVersion" in obj and obj.get("kind") == kind
