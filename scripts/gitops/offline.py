"""What crdkit makes of a case."""

import json
from contextlib import chdir
from pathlib import Path
from typing import Any

from click.testing import CliRunner

from crdkit.checkers.manifests import documents, loading
from crdkit.checkers.manifests.options import ReadOptions
from crdkit.cli.main import main
from scripts.gitops.repositories import Case, commit
from scripts.gitops.results import Result

KUBE_VERSION = "1.34.3"
VERDICTS = {0: "accepted", 1: "rejected"}


def validate(case: Case, directory: Path) -> Result:
    """Create the repository of a case in a directory, and run ``crdkit validate`` on it."""
    for files in case.commits:
        commit(directory, files)
    arguments = ["validate", ".", "--output=json", "--jobs=1", f"--kube-version={KUBE_VERSION}"]
    if len(case.commits) > 1:
        arguments.append("--against=HEAD~1")
    with chdir(directory):
        if case.lenient_option:
            if CliRunner().invoke(main, arguments, catch_exceptions=False).exit_code != 1:
                return Result(f"not rejected without {case.lenient_option}")
            arguments.append(case.lenient_option)
        run = CliRunner().invoke(main, arguments, catch_exceptions=False)
        if run.exit_code not in VERDICTS:
            return Result(f"exit status {run.exit_code}", run.output)
        findings = json.loads(run.stdout)["findings"]
        result = Result(VERDICTS[run.exit_code], "; ".join(finding["message"] for finding in findings))
        if result.verdict == "accepted" and case.tool in {"argo", "flux"}:
            for manifest in rendered_objects():
                result.add(manifest)
    return result


def rendered_objects() -> list[dict[str, Any]]:
    """Return the objects that Argo CD or Flux would deploy from the working directory."""
    manifests = loading.load(["."], ReadOptions(follow_releases=True))
    tools = {"ARGO_CD", "HELM_CONTROLLER", "KUSTOMIZE_CONTROLLER"}
    return [document.value for document in documents.parsed(manifests.inputs) if document.origin.tool.name in tools]
