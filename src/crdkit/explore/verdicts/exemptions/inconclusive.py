"""The exemptions that make a step inconclusive, since something keeps it from being compared.

Each function returns the evidence, or an empty string if the exemption does not apply.
"""

from __future__ import annotations

import json
from datetime import UTC, datetime
from typing import Final

from crdkit.apimachinery.meta.paths import format_path
from crdkit.explore.traces.output import describe_line, is_network_error, logged_errors
from crdkit.explore.traces.requests import STREAMS, rejections
from crdkit.explore.traces.trace import Phase
from crdkit.explore.verdicts.activity import persistent_errors
from crdkit.explore.verdicts.differences import Rule
from crdkit.explore.verdicts.exemptions.context import Context

_ALWAYS_COUNTED: Final = (Rule.CRASH, Rule.WEBHOOK_FAILED)


def needed_application(context: Context) -> str:
    """Return the operator's failure to reach a pod, of a sort that no fresh install has in the same time."""
    comparison = context.comparison
    if not comparison.is_change or context.has(*_ALWAYS_COUNTED, Rule.REJECTED_WRITE, Rule.NOT_RESTORED):
        return ""
    for request in rejections(comparison.step.requests):
        if request.target.subresource in STREAMS and request.target not in comparison.reference.rejected:
            return f'"{request.target}" fails: {request.message}'
    if comparison.step.index not in comparison.reference.timeout_steps:  # It may log this in time anyway.
        return ""
    usual = set(comparison.reference.errors)
    for step in comparison.trace.fresh:
        usual.update(logged_errors(step.output))
    errors = persistent_errors(comparison.step, usual)
    # kopf retries only once a minute, and an operator that throws may never retry.
    if context.has(Rule.UNFINISHED) or any(line.exception for line in comparison.step.output):
        logged = logged_errors(comparison.step.output)
        errors = [lines[-1] for signature, lines in logged.items() if signature not in usual]
    for error in errors:
        if is_network_error(error.text + error.exception):
            return describe_line(error)
    return ""


def pending_retry(context: Context) -> str:
    """Return a kopf handler that has failed after a fault, and whose first retry is due after the recovery timeout."""
    comparison = context.comparison
    step = comparison.step
    if step.phase is not Phase.FAULT or not step.timed_out:
        return ""
    has_duplicate = any(
        found.rule is Rule.EXTRA and found.key in comparison.expected.objects for found in context.remaining
    )
    if has_duplicate or context.has(*_ALWAYS_COUNTED, Rule.RECREATED, Rule.REGENERATED):
        return ""  # A retry would not undo these.
    for (_, handler), record in comparison.actual.unfinished_handlers().items():
        due = _first_retry_time(record)
        if due > comparison.trace.start_time + step.ended:
            return f"the kopf handler {handler} has not been retried yet; raise --recovery-timeout"
    return ""


def _first_retry_time(progress: str) -> float:
    """Return the Unix time in kopf's record of a handler that has failed once, or 0 for any other annotation."""
    try:
        record = json.loads(progress)
        due = datetime.fromisoformat(record["delayed"])
        has_failed_once = record["retries"] == 1
    except (ValueError, LookupError, TypeError):  # Without a time that can be read, the differences count.
        return 0
    if not has_failed_once:
        return 0
    return due.replace(tzinfo=due.tzinfo or UTC).timestamp()


def rewritten_spec(context: Context) -> str:
    """Return a field of the sample's spec that the operator or a webhook has written differently in the two runs."""
    if context.has(*_ALWAYS_COUNTED, Rule.REJECTED_WRITE):
        return ""
    for difference in context.remaining:
        if difference.key == context.comparison.sample and difference.path[:1] == ("spec",):
            return f"{format_path(difference.path)}: {difference.detail}"
    return ""
