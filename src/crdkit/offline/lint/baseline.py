"""Suppression of known findings, listed in the JSON report of an earlier run."""

from __future__ import annotations

import json
from pathlib import Path

from crdkit.offline.manifests.documents import NoInput
from crdkit.offline.report.findings import Finding


class Baseline:
    """Known findings, identified by CRD, rule and message so that they survive changes of file and line."""

    def __init__(self, path: Path) -> None:
        """Read a JSON report. Raises `NoInput` if it is unreadable or malformed."""
        try:
            findings = json.loads(path.read_bytes())["findings"]
            self._known = {(item["object"], item.get("rule"), item["message"]) for item in findings}
        except OSError as error:
            raise NoInput(f"{path}: {error.strerror}") from error
        except (ValueError, KeyError, TypeError) as error:
            raise NoInput(f"{path}: expected the output of crdkit lint -o json") from error

    def suppresses(self, finding: Finding) -> bool:
        """Return whether a finding is known. The API server's own errors and warnings are never suppressed."""
        return bool(finding.rule) and (finding.subject.name, finding.rule, finding.message) in self._known
