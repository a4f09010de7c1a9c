"""``crdkit versions upgrade-v1beta1``: upgrade v1beta1 CRDs to v1."""

from __future__ import annotations

import sys
from pathlib import Path
from typing import TYPE_CHECKING

import click

from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.checkers.manifests.find import files
from crdkit.checkers.manifests.parse import documents
from crdkit.cli import options, reporting, rewritten_files

if TYPE_CHECKING:
    from crdkit.checkers.versions.upgrade.manifests import Upgraded


@click.command(
    cls=options.Command,
    common="--in-place --check --prune",
    epilog=options.examples("versions upgrade-v1beta1 --in-place config/crd"),
)
@options.inputs
@rewritten_files.in_place_option
@click.option(
    "--check", "check_only", is_flag=True, help="Only list the v1beta1 CRDs, and exit with 1 if there are any."
)
@click.option("--prune", is_flag=True, help="Prune the unknown fields that v1beta1 preserved.")
@options.kube_version
@reporting.input_errors()
def upgrade_v1beta1(
    *,
    paths: tuple[str, ...],
    in_place: bool,
    check_only: bool,
    prune: bool,
    kube_version: KubeVersion,
) -> None:
    """Upgrade CRDs from apiextensions.k8s.io/v1beta1, removed in Kubernetes 1.22, to v1.

    Comments, field order and other documents are preserved. Important changes, and problems that you must fix by hand,
    are reported on standard error.

    Exits with 0 on success, 1 if a CRD is still invalid or a document is malformed (or, with --check, a CRD needs
    upgrading), and 2 if a file could not be read, rewritten or written.
    """
    try:
        from crdkit.checkers.versions.upgrade import manifests  # noqa: PLC0415 (needs an extra)
    except ModuleNotFoundError:
        reporting.fail("this command needs ruamel.yaml: in a clone of crdkit, install '.[upgrade]' in place of '.'")
    if not paths:
        reporting.fail("no files given")
    if check_only:
        options.reject_unused("cannot be used with --check", "in_place", "prune", "kube_version")
    failed, is_first = False, True
    try:
        for file in files.expand_paths(paths):
            data = documents.read_bytes(file)
            result = manifests.upgrade(data, kube=kube_version, prune=prune)
            failed = _report_syntax_errors(file, result) or failed
            if check_only:
                _report_v1beta1(file, result)
                failed = failed or bool(result.rewritten)
                continue
            failed = _report_notes(file, result) or failed
            if not in_place or file == documents.STDIN:
                rewritten_files.print_data(result.data, is_first=is_first)
                is_first = False
            elif result.rewritten:
                rewritten_files.write(Path(file), result.data, paths)
    except manifests.NotUpgradable as error:
        reporting.fail(f"{file}: {error}")
    except OSError as error:
        reporting.fail(f"cannot read or write {error.filename}: {error.strerror}")
    sys.exit(1 if failed else 0)


def _report_syntax_errors(file: str, result: Upgraded) -> bool:
    """Print a file's syntax errors and return whether there are any."""
    for error in result.malformed:
        reporting.warn(f"{file}:{error.line}: error: {error}")
    return bool(result.malformed)


def _report_v1beta1(file: str, result: Upgraded) -> None:
    for crd in result.rewritten:
        reporting.echo(f"{file}:{crd.line}: {crd.name} uses apiextensions.k8s.io/v1beta1")


def _report_notes(file: str, result: Upgraded) -> bool:
    """Print the messages about a file's upgraded CRDs, and return whether any problem must be fixed by hand."""
    for crd in result.rewritten:
        for note in crd.notes:
            label = "action required" if note.needs_action else "note"
            reporting.warn(f"{file}: {crd.name}: {label}: {note.message}")
    return any(note.needs_action for crd in result.rewritten for note in crd.notes)
