"""Input, progress and output handling shared by the commands."""

from __future__ import annotations

import gc
import sys
import time
from collections.abc import Iterator, Sequence
from contextlib import closing, contextmanager
from typing import TYPE_CHECKING, Final, NoReturn

import click

from crdkit.meta.version import KubeVersion
from crdkit.offline.manifests import documents, rendering, sources
from crdkit.offline.manifests.documents import Input
from crdkit.offline.report import formats
from crdkit.offline.report.findings import Report

if TYPE_CHECKING:
    from rich.progress import Progress as Bar

PROGRESS_DELAY_SECONDS: Final = 1.0
"""How long a command runs before its progress bar appears."""
EXIT_CANNOT_RUN: Final = 2


def fail(message: str) -> NoReturn:
    """Print an error and exit with status 2."""
    click.echo(f"crdkit: {message}", err=True)
    sys.exit(EXIT_CANNOT_RUN)


@contextmanager
def input_errors() -> Iterator[None]:
    """Report `NoInput` in one line and exit with status 2. Decorate each command that reads manifests with this."""
    try:
        yield
    except documents.NoInput as error:
        fail(str(error))


class Progress:
    """A progress bar that appears after a delay, and only if standard error is a terminal."""

    def __init__(self) -> None:
        self._is_terminal = sys.stderr.isatty()
        self._started = time.monotonic()
        self._description, self._done, self._total = "", 0, 0
        self._bar: Bar | None = None

    def begin(self, description: str, total: int = 0) -> None:
        """Start a new phase of ``total`` steps; 0 means that the number is unknown."""
        self._description, self._done, self._total = description, 0, total

    def advance(self) -> None:
        """Count one completed step."""
        self._done += 1
        if self._bar is not None:
            self._bar.update(self._task, description=self._description, completed=self._done, total=self._total or None)
        elif self._is_terminal and time.monotonic() - self._started > PROGRESS_DELAY_SECONDS:
            self._show()

    def _show(self) -> None:
        from rich.console import Console  # noqa: PLC0415 (most runs show no bar)
        from rich.progress import Progress as Bar  # noqa: PLC0415

        self._bar = Bar(console=Console(stderr=True), transient=True)
        self._task = self._bar.add_task(self._description, total=self._total or None, completed=self._done)
        self._bar.start()

    def close(self) -> None:
        """Remove the bar from the terminal."""
        if self._bar is not None:
            self._bar.stop()


def progress() -> closing[Progress]:
    """Provide a progress bar for the duration of a ``with`` block."""
    return closing(Progress())


def read(paths: Sequence[str], bar: Progress, exclude: Sequence[str] = ()) -> list[Input]:
    """Read all documents in files, directories, glob patterns and URLs. Raises `NoInput` if one is unreadable."""
    if not paths:
        fail("no files given")
    gc.disable()  # the documents live until exit, so scanning them for cycles is wasted time
    bar.begin("Reading")
    inputs = []
    for source in sources.expand(paths, exclude):
        inputs += sources.read_source(source)
        bar.advance()
    return inputs


def read_rendered(
    paths: Sequence[str], bar: Progress, kube: KubeVersion, exclude: Sequence[str] = (), *, render: bool
) -> tuple[list[Input], list[str]]:
    """Read the manifests in ``paths``, and return ``(parsed manifests, names of skipped files)``. Raises `NoInput`.

    With ``render``, Helm and kustomize are run on any charts and kustomizations, and their output is read instead. A
    file is then skipped if it is in a kustomization's directory but nothing refers to it, like a disabled patch.
    """
    files = sources.expand(paths, exclude)
    layout = rendering.classify(files, paths) if render else rendering.Layout(files, [], [])
    inputs = read(layout.manifests, bar) if layout.manifests else []
    bar.begin("Rendering", len(layout.roots))
    for root in layout.roots:
        inputs += [item for item in rendering.render(root, kube) if not documents.is_excluded(item.file, exclude)]
        bar.advance()
    return inputs, layout.unused


def finish(report: Report, output: str, *, failed: bool, hint: str = "the input contains no CRDs") -> NoReturn:
    """Print the report and exit with 1 if ``failed``, with 2 if nothing was checked, and otherwise with 0."""
    if rendered := formats.render(report, formats.Output(output)):
        click.echo(rendered)
    if output in ("text", "github", "sarif"):
        click.echo(formats.summary(report), err=True)
    if not (failed or report.checked):
        fail(f"nothing was checked: {hint}")
    sys.exit(1 if failed else 0)
