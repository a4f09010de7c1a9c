"""Names the likely cause of a failure in a reference. The advice is only shown, and decides nothing."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import groupby, pairwise
from typing import Final

from crdkit.explore.traces.output import describe_line, is_network_error, logged_errors
from crdkit.explore.traces.trace import Exploration, StepTrace
from crdkit.explore.verdicts.soundness import lacks_rule

_OUTPUT_LINES: Final = 30
_LINES_BEFORE_EXIT: Final = 5
_POD_FILES: Final = ("kubernetes.io/serviceaccount", "kubernetes.default.svc")
_ABSENT_VALUES: Final = ("KeyError", "NoneType", "read properties of", "nil pointer", "NullPointer", "NullReference")


def advice_for(error: str, exploration: Exploration) -> str:
    """Return the likely cause of an error and its remedy, or "" if none is known that the user has not yet tried."""
    return next(_advice(error, exploration), "")


def _advice(error: str, exploration: Exploration) -> Iterator[str]:
    options = list(pairwise(exploration.options))
    if lacks_rule(error):
        yield "Add a rule with the command's output to rules in a scenario, or to --simulation-rules."
    if "address already in use" in error.lower() and ("--jobs", "1") not in options:
        yield "Several copies run at once: turn off its metrics and health ports, or pass --jobs 1."
    if any(text in error for text in _POD_FILES):
        if exploration.command and not exploration.settings.get("inCluster"):
            yield "It expects to run in a pod: use --exec, or set inCluster: true in a scenario."
    elif "failed calling webhook" in error:
        if exploration.command:
            yield "Webhooks need --exec. Use that, or leave their configuration out."
    elif is_network_error(error):
        hosts = [value.partition(":")[0] for option, value in options if option == "--exec-allow"]
        if not any(host in error for host in hosts):
            yield (
                "It cannot reach a host. Allow a server outside the cluster with --exec-allow HOST:PORT. Simulated "
                "pods run no application, so keep them unready with the rule {behavior: unready, container: NAME}."
            )
    if " is forbidden: User " in error:
        yield "The operator's role lacks that permission."
    if any(text in error for text in _ABSENT_VALUES):
        yield "The code probably reads a field, a label, an annotation or a variable that is not set."


def explain(message: str, steps: Sequence[StepTrace], exploration: Exploration) -> str:
    """Return an error message with a remedy, if one is known, and the end of the operator's output."""
    output = [line for step in steps for line in step.output]
    causes = sorted((lines[-1] for lines in logged_errors(output).values()), reverse=True)[:1]
    if steps[-1].failure:
        causes += output[-_LINES_BEFORE_EXIT:]
    errors = [message, *(line.text + line.exception for line in causes)]
    remedies = [remedy for error in errors if (remedy := advice_for(error, exploration))]
    lines = [text for text, _ in groupby(map(describe_line, output))][-_OUTPUT_LINES:]
    return "\n  ".join(["\n".join([message, *remedies[:1], "The operator's output:"]), *(lines or ["(none)"])])
