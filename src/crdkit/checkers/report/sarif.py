"""Formats a report as SARIF 2.1.0 (https://docs.oasis-open.org/sarif/sarif/v2.1.0/), for code scanning services."""

from __future__ import annotations

import os
from pathlib import Path
from typing import Final
from urllib.parse import quote

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.checkers.report import escaping
from crdkit.checkers.report.findings import Finding, Report

_DEFAULT_RULE: Final = "validation"


def render(report: Report) -> str:
    """Return a report's findings as SARIF, the JSON format that code scanning services read."""
    rules = {finding.rule: _rule(finding) for finding in report.findings}
    run = {
        "tool": {"driver": {"name": "crdkit", "rules": list(rules.values())}},
        "results": [_result(finding) for finding in report.grouped()],
        "properties": {"checked": len(report.checked), "skipped": dict(report.skipped)},
    }
    schema = "https://json.schemastore.org/sarif-2.1.0.json"
    return escaping.json({"$schema": schema, "version": "2.1.0", "runs": [run]}, whole=["message"])


def _rule(finding: Finding) -> JsonObject:
    return {
        "id": finding.rule or _DEFAULT_RULE,
        "shortDescription": {"text": finding.rule or "Kubernetes API validation"},
        "fullDescription": {"text": finding.why or "The API server would reject or warn about this manifest."},
        "help": {"text": finding.fix or "Correct the manifest as the message describes."},
    }


def _result(finding: Finding) -> JsonObject:
    location = {"artifactLocation": {"uri": _uri(finding.file)}, "region": {"startLine": finding.line}}
    title = ": ".join(filter(None, (finding.subject.name, finding.text)))
    return {
        "ruleId": finding.rule or _DEFAULT_RULE,
        "level": finding.severity.value,
        "message": {"text": escaping.sarif("\n".join([title, *finding.detail_lines]))},
        "locations": [{"physicalLocation": location}],
    }


def _uri(file: str) -> str:
    if file.startswith(("https://", "http://")):
        return file
    path = Path(file)
    return path.as_uri() if path.is_absolute() else quote(os.fsencode(path.as_posix()))
