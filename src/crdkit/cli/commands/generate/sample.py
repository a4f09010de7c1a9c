"""``crdkit generate sample``: generate valid custom resources from CRDs."""

import json
import sys

import click

from crdkit.apimachinery.gocompat import yaml
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import string_at
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.checkers.dry_run.crd import InternalCRD, InvalidCRD
from crdkit.checkers.manifests.options import ReadOptions
from crdkit.checkers.manifests.parse.documents import Document, Input, parsed
from crdkit.checkers.manifests.parse.identity import defined_kind, is_crd
from crdkit.checkers.samples import sampler
from crdkit.cli import inputs, options, reporting


@click.command(
    cls=options.Command,
    common="--full --kind --crd-version --output",
    epilog=options.examples(
        "generate sample crd.yaml", "generate sample config/crd --kind CronTab --crd-version v1 --full"
    ),
)
@options.inputs
@click.option("--full", is_flag=True, help="Set every field that the rules allow together, not only required ones.")
@click.option("--kind", metavar="KIND", help="Use only the CRD of this kind.")
@click.option(
    "--crd-version", "version", metavar="VERSION", help="CRD version to use.  [default: the preferred version]"
)
@click.option(
    "-o", "--output", type=click.Choice(("yaml", "json")), default="yaml", show_default=True, help="Output format."
)
@options.kube_version
@inputs.read_options
@reporting.input_errors()
def sample(
    *,
    paths: tuple[str, ...],
    reading: ReadOptions,
    full: bool,
    kind: str | None,
    version: str | None,
    output: str,
    kube_version: KubeVersion,
) -> None:
    """Print a valid custom resource for each CRD: one that passes its schema and CEL rules.

    Each PATH is read as by crdkit validate, which renders kustomizations and Helm charts. If
    --full finds no valid value for a field, it omits the field and prints a warning.

    Exits with 0 on success, 1 if no valid object was found for a CRD, and 2 if the input could not be read or
    contains no CRD.
    """
    objects, warnings, errors = [], list[str](), []
    with reporting.progress() as progress:
        manifests = inputs.load(paths, reading, progress)
        reporting.warn_about(manifests)
        crds = _select_crds(manifests.distinct(), kind)
        progress.begin("Generating", len(crds))
        for document in crds:
            try:
                with reporting.within_limits(string_at(document.value, "metadata", "name")):
                    crd = InternalCRD.from_manifest(document.value, kube_version)
                    objects.append(sampler.sample(crd, version, full=full))
                    warnings += (
                        f"warning: {crd.name}: omitted {path}: found no value that keeps the object valid"
                        for path in (sampler.omitted_fields(crd, objects[-1]) if full else ())
                    )
            except (InvalidCRD, sampler.SampleError) as error:
                errors.append(f"{document.file}:{document.line()}: {error}")
            progress.advance()
    reporting.write(_render(objects, output), newline=False)
    for message in (*warnings, *errors):
        reporting.warn(message)
    sys.exit(1 if errors else 0)


def _select_crds(found: list[Input], kind: str | None) -> list[Document]:
    crds = [document for document in parsed(found) if is_crd(document.value)]
    if kind is not None:
        crds = [document for document in crds if defined_kind(document.value).kind.lower() == kind.lower()]
    if not crds:
        reporting.fail(f"no CRD of kind {kind} found" if kind else "no CRDs found")
    return crds


def _render(objects: list[JsonObject], output: str) -> str:
    if output == "json":
        return "".join(json.dumps(obj, indent=2) + "\n" for obj in objects)
    return "---\n".join(yaml.encode(obj).decode() for obj in objects)
