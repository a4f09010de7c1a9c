"""``crdkit generate schema``: export JSON Schemas for editors."""

import json
from pathlib import Path

import click

from crdkit.apiextensions.crd.model import CRDVersion
from crdkit.checkers import editor_schemas
from crdkit.checkers.crd_tests import file_format
from crdkit.checkers.dry_run.cluster import without_metadata
from crdkit.checkers.dry_run.crd import InternalCRD, InvalidCRD
from crdkit.checkers.manifests.find.files import Checkout
from crdkit.checkers.manifests.options import ReadOptions
from crdkit.checkers.manifests.parse.documents import NoInput, parsed
from crdkit.checkers.manifests.parse.identity import is_crd
from crdkit.checkers.report.formats import counted
from crdkit.cli import config, inputs, options, reporting
from crdkit.system import own_files


@click.command(
    cls=options.Command,
    common="--output-dir --kube-version",
    epilog=options.examples("generate schema config/crd", "generate schema cluster: --output-dir ~/.cache/schemas"),
)
@options.inputs
@click.option(
    "--output-dir",
    type=click.Path(file_okay=False, path_type=Path),
    default=".schemas",
    show_default=True,
    help="Directory to write to.",
)
@options.kube_version
@inputs.read_options
@reporting.input_errors()
def schema(*, paths: tuple[str, ...], reading: ReadOptions, output_dir: Path, **_: object) -> None:
    """Write JSON Schemas that give an editor completion and validation, through yaml-language-server.

    Each served version of the CRDs in PATH gets GROUP/KIND_VERSION.json, and all.json selects one of these by
    apiVersion and kind. crdkit-test.json describes *.test.yaml files, and crdkit-config.json describes .crdkit.yaml.

    Exits with 0 on success, and 2 if the input could not be read or has an invalid CRD or none.
    """
    if not paths:
        options.reject_unused("needs a PATH", "kube_version", *inputs.PARAMETERS)
    schemas = dict(editor_schemas.resource_schemas(_served_versions(paths, reading) if paths else ()))
    schemas["crdkit-test.json"] = editor_schemas.HEADER | file_format.json_schema()
    schemas["crdkit-config.json"] = editor_schemas.HEADER | config.json_schema(click.get_current_context())
    Checkout.around(output_dir).check(output_dir)
    try:
        for name, content in schemas.items():
            data = f"{json.dumps(content, indent=2)}\n".encode()
            own_files.write_output(own_files.below(output_dir, name), data, editor_schemas.SIGNATURE, own_files.PUBLIC)
    except OSError as error:
        reporting.fail(f"cannot write {error.filename}: {error.strerror}")
    reporting.echo(f"Wrote {counted(len(schemas), 'schema')} to {output_dir}")


def _served_versions(paths: tuple[str, ...], reading: ReadOptions) -> list[CRDVersion]:
    with reporting.progress() as progress:
        manifests = inputs.load(paths, reading, progress)
    reporting.warn_about(manifests)
    crds = {}
    for document in (item for item in parsed(manifests.distinct()) if is_crd(item.value)):
        try:
            crd = InternalCRD.from_manifest(without_metadata(document.value, "resourceVersion"), reading.kube)
        except InvalidCRD as error:
            raise NoInput(f"{document.file}:{document.line()}: {error}") from error
        crds[crd.name] = crd.stored
    if not crds:
        raise NoInput("no CRDs found")
    return [version for crd in crds.values() for version in crd.served_versions]
