"""Suppression of known findings, listed in the JSON report of an earlier run."""

from __future__ import annotations

import json
from pathlib import Path

from crdkit.offline.manifests.documents import NoInput
from crdkit.offline.report.findings import Finding


class Baseline:
    """The lint findings of an earlier run, which are not reported again.

    They are matched by CRD, rule and message, so moving a CRD to another file or line does not bring them back.
    """

    def __init__(self, path: Path) -> None:
        """Load the saved output of ``crdkit lint -o json``. Raises `NoInput` if it is unreadable or malformed."""
        try:
            findings = json.loads(path.read_bytes())["findings"]
            self._known = {(item["object"], item.get("rule"), item["message"]) for item in findings}
        except OSError as error:
            raise NoInput(f"{path}: {error.strerror}") from error
        except (ValueError, KeyError, TypeError) as error:
            raise NoInput(f"{path}: expected the output of crdkit lint -o json") from error

    def suppresses(self, finding: Finding) -> bool:
        """Return whether to hide a lint finding because an earlier run (the baseline) already reported it.

        Errors and warnings that the API server itself would return are never hidden.
        """
        return bool(finding.rule) and (finding.subject.name, finding.rule, finding.message) in self._known
