"""Write the scores and the failing cases into docs/reference/compatibility.md."""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from typing import Final

from scripts.compat import recorded
from scripts.compat.known_failures import KNOWN_FAILURES, known_failures
from tests.support import ROOT

PAGE: Final = ROOT / "docs/reference/compatibility.md"
AREAS: Final = {
    "basics": "A first CRD and custom resource",
    "definitions": "CRD validation, names, conditions, updates and deletion",
    "schemas": "Which schemas a CRD may have",
    "values": "Decoding, pruning, defaulting and validation of custom resources",
    "rules": "CEL compilation, cost, evaluation, transition rules and ratcheting",
    "objects": "Verbs, generation, status, scale, tables, selectors, pagination, watch and deletion",
    "apply": "managedFields, server-side apply and patches",
    "versions": "Multiple versions, conversion webhooks, deprecation and stored versions",
    "admission": "Admission webhooks and policies",
    "protocol": "Discovery, OpenAPI, content negotiation, errors, authentication and RBAC",
    "kubectl": "kubectl's output",
    "controllers": "Namespaces, garbage collection, storage migration and built-in kinds",
    "kinds": "Workload, network, storage and policy kinds",
    "gates": "Feature gates and optional APIs",
    "plugins": "Admission plugins, APIServices and the status of policies",
}


def updated(page: str) -> str:
    """Return the text of the page with current tables."""
    scores = [
        (f"`{area}`", covers, *(_score(recorded.Run(kube, area)) for kube in recorded.KUBE_VERSIONS))
        for area, covers in AREAS.items()
    ]
    failures = [
        (", ".join(f"`{case}`" for case in failure.cases), ", ".join(failure.versions), failure.reason)
        for failure in KNOWN_FAILURES
    ]
    page = _replace_table(page, ("Area", "Covers", *recorded.KUBE_VERSIONS), scores)
    return _replace_table(page, ("Cases", "Versions", "Reason"), failures)


def _score(run: recorded.Run) -> str:
    cases = run.cases().keys()
    return f"{len(cases - known_failures(run.kube).keys())} of {len(cases)}" if cases else "not recorded"


def _replace_table(page: str, header: Sequence[str], rows: Iterable[Sequence[str]]) -> str:
    """Replace the only table that has the same first heading."""
    before, after = re.split(rf"(?m)^\| {header[0]} \|.*\n(?:\|.*\n)+", page)
    first, *others = (f"| {' | '.join(row)} |\n" for row in (header, *rows))
    return "".join([before, first, "|---" * len(header) + "|\n", *others, after])


if __name__ == "__main__":
    PAGE.write_text(updated(PAGE.read_text(encoding="utf-8")), encoding="utf-8")
