"""Input, progress and output handling shared by the commands."""

import shutil
import sys
import time
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import closing, contextmanager
from functools import wraps
from pathlib import Path
from typing import Any, Final, NoReturn, override

import click

from crdkit.apimachinery.meta.records import record
from crdkit.apiserver.trace import secrets
from crdkit.checkers import limits
from crdkit.checkers.manifests.find import files
from crdkit.checkers.manifests.parse import documents
from crdkit.checkers.manifests.render.result import Manifests
from crdkit.checkers.report import baseline, escaping, formats
from crdkit.checkers.report.findings import FailOn, Finding, Report, Severity
from crdkit.checkers.report.progress import Progress
from crdkit.checkers.report.unchecked import Reason, Unchecked
from crdkit.cli import options, standard_streams
from crdkit.system import SYSTEM, own_files, streams

PROGRESS_DELAY_SECONDS: Final = 1.0
"""How long a command runs before it shows its progress."""
_REFRESH_SECONDS: Final = 0.1
LOG_SECONDS: Final = 15.0
"""The time between two lines of progress in a log."""
EXIT_CANNOT_RUN: Final = standard_streams.EXIT_CANNOT_RUN
_UNCHECKED: Final = "unchecked"


def fail(message: str) -> NoReturn:
    """Print an error and exit with status 2."""
    warn(f"crdkit: {message}")
    sys.exit(EXIT_CANNOT_RUN)


def require_unix(feature: str) -> None:
    """Exit with status 2 on Windows, after saying which systems a command or option needs."""
    if not SYSTEM.is_unix:
        fail(f"{feature} needs Linux, macOS or WSL")


def warn(message: str) -> None:
    """Print a message that may quote untrusted text on standard error."""
    write(printable(message, multiline=True), err=True)


def announce(output: str) -> None:
    """Print output that has been escaped already on standard error. It may quote a server's objects and logs."""
    write(_without_secrets(output), err=True)


def printable(message: str, *, multiline: bool = False) -> str:
    """Return a message as `escaping.terminal` does, without the secrets of this process's servers."""
    return escaping.terminal(_without_secrets(message), multiline=multiline)


def _without_secrets(text: str) -> str:
    return secrets.redactor_for_process().text(text) if secrets.published() else text


def echo(line: str) -> None:
    """Print a line that may quote untrusted text on standard output."""
    write(escaping.terminal(line))


def write(output: str, *, err: bool = False, newline: bool = True) -> None:
    """Print output as it is. It must come from a function in `escaping`, or be the data that a command produces."""
    click.echo(output, err=err, nl=newline)  # noqa: TID251 (the one place that prints)


def exit_with(status: int) -> NoReturn:
    """Exit with the status of the user's command, even if standard error cannot be written."""
    raise standard_streams.CommandExit(status)


@contextmanager
def input_errors() -> Iterator[None]:
    """Report `NoInput` in one line and exit with status 2. Decorate each command that reads manifests with this."""
    try:
        yield
    except documents.NoInput as error:
        fail(str(error))


@contextmanager
def within_limits(subject: str) -> Iterator[None]:
    """Exit with status 2 if the work on ``subject`` reaches the time or memory limit, as a search for values can."""
    try:
        with limits.enforce(time.monotonic() + limits.TIME_LIMIT_SECONDS):
            yield
    except limits.LimitReached as limit:
        fail(f"{subject}: not checked: reached {limit}")


class ProgressBar(Progress):
    """A line of progress that appears after a delay, if standard error is a terminal.

    Otherwise, and only with ``in_log``, a line is printed from time to time. click's bar has neither the delay
    nor those lines, and importing tqdm adds 37 ms to the start of every command that may show progress.
    """

    def __init__(self, *, in_log: bool = False) -> None:
        self._is_terminal = sys.stderr.isatty()
        self._is_shown = self._is_terminal or in_log
        self._started = time.monotonic()
        self._next_refresh = self._started + (PROGRESS_DELAY_SECONDS if self._is_terminal else LOG_SECONDS)
        self._description, self._done, self._total = "", 0, 0
        self._width = 0
        """The length of the line that is on the terminal."""

    @override
    def begin(self, description: str, total: int = 0) -> None:
        self._description, self._done, self._total = description, 0, total

    @override
    def advance(self, steps: int = 1) -> None:
        self._done += steps
        now = time.monotonic()
        if not self._is_shown or now < self._next_refresh:
            return
        count = f"{min(self._done, self._total)} of {self._total}" if self._total else self._done
        line = f"crdkit: {self._description}: {count} after {now - self._started:.0f} s"
        if self._is_terminal:
            self._next_refresh = now + _REFRESH_SECONDS
            self._replace_line(escaping.terminal(line)[: shutil.get_terminal_size().columns - 1])
        else:
            self._next_refresh = now + LOG_SECONDS
            warn(line)

    def _replace_line(self, line: str) -> None:
        sys.stderr.write(f"\r{line.ljust(self._width)}\r")
        sys.stderr.flush()
        self._width = len(line)

    def close(self) -> None:
        """Remove the line from the terminal."""
        if self._width:
            self._replace_line("")


def progress(*, in_log: bool = False) -> closing[ProgressBar]:
    """Provide a `ProgressBar` for the duration of a ``with`` block."""
    return closing(ProgressBar(in_log=in_log))


def warn_about(manifests: Manifests, *, includes_patches: bool = True) -> None:
    """Print the warnings about objects that are missing from the input, for a command that has no report.

    ``includes_patches`` says whether to warn about the patches that no kustomization uses.
    """
    for finding in manifests.warnings:
        warn(f"{finding.file}: warning: {finding.message}")
    for file, cause in manifests.skipped.items():
        if cause == files.OUTSIDE or (includes_patches and cause == files.UNUSED_PATCH):
            warn(f"{file}: warning: skipped: {cause}")


@record
class BaselineFiles:
    """The values of ``--baseline`` and ``--write-baseline``."""

    read: Path | None
    write: Path | None

    def load(
        self, findings: Sequence[Finding], is_kept: Callable[[baseline.BaselineEntry], bool] | None = None
    ) -> baseline.Baseline | None:
        """Return the baseline, if there is one, after writing a new one with some findings if that was requested.

        ``is_kept`` selects the entries of the earlier file that the new one has too.
        """
        path = self.write or self.read
        if path is None:
            return None
        try:
            if files.has_link(path) and streams.named_descriptor(path) is None:
                files.Checkout.around(path).check(path)
            if not self.write:
                return baseline.Baseline(documents.read_bytes(str(path)))
            baseline.check_replaceable(path)
            data = baseline.encode(findings, baseline.kept_entries(path, is_kept) if is_kept else ())
            own_files.write_output(path, data, own_files.ANY, own_files.PUBLIC)
            return baseline.Baseline(data)
        except OSError as error:
            fail(f"{path}: {error.strerror}")
        except ValueError as error:
            fail(f"{path}: {error}")
        except documents.NoInput as error:
            fail(str(error))

    def accepted(self, findings: Iterable[Finding]) -> list[bool]:
        """Return whether the baseline accepts each finding, and print how many it has accepted."""
        findings = list(findings)
        known = self.load(findings)
        if known is None:
            return [False] * len(findings)
        path = self.write or self.read
        result = [known.accepts(finding) for finding in findings]
        warn(f"{known.accepted} suppressed by {path}" + (f", {known.unused} no longer found" if known.unused else ""))
        return result

    def apply(self, report: Report, *, eligible: Callable[[Finding], object] = lambda _: True) -> None:
        """Remove the accepted findings from a report. Only those that are ``eligible`` can be accepted."""
        accepted = iter(self.accepted(filter(eligible, report.findings)))
        findings, report.findings, checked = report.findings, [], set(report.checked)
        for finding in findings:
            if not (eligible(finding) and next(accepted)):
                report.findings.append(finding)
            elif finding.severity is Severity.ERROR and not finding.rule and finding.subject in checked:
                report.add_partial(finding.subject, Unchecked(Reason.OTHER_FINDING, "an error in the baseline"))


def _baseline_options(command: Callable[..., Any]) -> Callable[..., Any]:
    """Add ``--baseline`` and ``--write-baseline`` to a command, which receives them as ``baseline``."""

    @click.option("--baseline", type=options.FILE, help="Hide the known findings that are listed in this file.")
    @click.option(
        "--write-baseline", type=options.OUTPUT_FILE, help="Write all current findings to this file, for --baseline."
    )
    @wraps(command)
    def wrapper(*, baseline: Path | None, write_baseline: Path | None, **values: Any) -> Any:
        if write_baseline:
            options.reject_unused("cannot be used with --write-baseline", "baseline")
        return command(baseline=BaselineFiles(baseline, write_baseline), **values)

    return wrapper


def report_options(*, fail_on: Severity) -> Callable[..., Any]:
    """Return a decorator that adds ``--fail-on``, ``--output``, ``--baseline`` and ``--write-baseline``.

    ``fail_on`` is the default severity. The command receives a `FailOn`, the name of a format, and `BaselineFiles`.
    """

    def combine(ctx: click.Context, option: click.Parameter, given: tuple[str, ...]) -> FailOn:
        # Asking for one of the two settings on the command line must not turn off the other in the configuration file.
        configured = option.type_cast_value(ctx, (ctx.default_map or {}).get("fail_on", ()))
        return FailOn(_mildest(given) or _mildest(configured) or fail_on, _UNCHECKED in (*given, *configured))

    fail_on_option = click.option(
        "--fail-on",
        type=click.Choice([*(severity.value for severity in Severity), _UNCHECKED]),
        multiple=True,
        callback=combine,
        help=f"Exit with 1 on a finding of this severity or worse. With {_UNCHECKED}, anything that was not checked is "
        f"an error. Repeatable.  [default: {fail_on}]",
    )
    output = options.output(*(output.value for output in formats.Output if output is not formats.Output.TEXT))
    return lambda command: fail_on_option(_baseline_options(output(command)))


def _mildest(values: tuple[str, ...]) -> Severity | None:
    return next((severity for severity in reversed(Severity) if severity in values), None)


def finish(
    report: Report,
    output: str,
    fail_on: FailOn,
    *,
    verbose: bool = False,
    is_brief: bool = False,
    hint: str = "the input contains no CRDs",
) -> NoReturn:
    """Print the report and its summary, and `exit_for` it.

    With ``is_brief``, the text leaves out warnings that are like earlier ones.
    """
    shown = formats.without_repeats(report) if is_brief and output == "text" else report
    if rendered := formats.render(shown, formats.Output(output), fail_on.severity):
        write(rendered)
    if hidden := len(report.grouped()) - len(shown.grouped()):
        echo(f"and {hidden} more like these warnings; --verbose lists them")
    if output in ("text", "github", "sarif"):
        if verbose and (listing := formats.unchecked_text(report)):
            write(listing, err=True)
        write(formats.summary(report), err=True)
    else:
        options.warn_unused(f"with --output {output}", "verbose")
    exit_for(report, fail_on, hint)


def exit_for(report: Report, fail_on: FailOn, hint: str) -> NoReturn:
    """Exit with 1 if a finding reaches ``--fail-on``, with 2 and a ``hint`` if nothing was checked, or else with 0."""
    if report.fails_at(fail_on.severity):
        sys.exit(1)
    if not report.checked:
        fail(f"nothing was checked: {hint}")
    sys.exit(0)
