"""Runs ``crdkit explore`` on the Kite operator, with short periods, since it has no timers."""

from __future__ import annotations

import json
import shlex
import subprocess
import sys
from collections.abc import Sequence
from pathlib import Path
from typing import NamedTuple

HURRIED = """
from crdkit.cli.main import main
from crdkit.explore import explorer
from crdkit.explore.runs.setup import Timing
from crdkit.explore.verdicts import waiting

Timing.__new__.__defaults__ = Timing(edit_quiet=0.5, reference_quiet=0.5, busy=3, stagger=0)
explorer.REFERENCE_RUNS = 2
waiting._GRACE_SECONDS = 1
main(prog_name="crdkit")
"""
CRDKIT = (sys.executable, "-c", HURRIED)
KITE_OPERATOR = (sys.executable, "-S", str(Path(__file__).with_name("kite_operator.py")))
PROGRAM = shlex.join(KITE_OPERATOR)
RECORDINGS = Path(__file__).with_name("recordings")
CRD = """\
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: kites.example.com}
spec:
  group: example.com
  scope: Namespaced
  names: {plural: kites, kind: Kite}
  versions:
  - name: v1
    served: true
    storage: true
    subresources: {status: {}}
    schema:
      openAPIV3Schema:
        type: object
        properties:
          status: {type: object, x-kubernetes-preserve-unknown-fields: true}
          spec:
            type: object
            required: [lines]
            properties:
              lines: {type: integer}
              color: {type: string}
              tail: {type: string}
              annotations: {type: object, additionalProperties: {type: string}}
              nodeSelector: {type: object, additionalProperties: {type: string}}
"""
_WITHOUT_STATUS = CRD.replace("    subresources: {status: {}}\n", "")
_GROWING = 'required: [lines]\n            x-kubernetes-validations: [{rule: "self.lines > oldSelf.lines"}]'
DEPLOYMENT = {
    "apiVersion": "apps/v1",
    "kind": "Deployment",
    "metadata": {"name": "operator"},
    "spec": {
        "selector": {"matchLabels": {"app": "operator"}},
        "template": {
            "metadata": {"labels": {"app": "operator"}},
            "spec": {"containers": [{"name": "main", "image": "operator:latest", "args": ["lease", "port"]}]},
        },
    },
}
_BINDING = {
    "apiVersion": "rbac.authorization.k8s.io/v1",
    "kind": "ClusterRoleBinding",
    "metadata": {"name": "operator"},
    "roleRef": {"kind": "ClusterRole", "name": "cluster-admin"},
    "subjects": [{"kind": "ServiceAccount", "name": "default", "namespace": "default"}],
}
_POLICY = """\
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: kites}
spec:
  matchConstraints:
    resourceRules: [{apiGroups: [example.com], apiVersions: [v1], resources: [kites], operations: [UPDATE]}]
  validations: [{expression: "EXPRESSION"}]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: kites}
spec: {policyName: kites, validationActions: [Deny]}
"""
FILES = {
    "immutable.yaml": _POLICY.replace("EXPRESSION", "object.spec == oldObject.spec"),
    "no-updates.yaml": _POLICY.replace("EXPRESSION", "false"),
    "crd.yaml": CRD,
    "kite.yaml": "{apiVersion: example.com/v1, kind: Kite, metadata: {name: a}, spec: {lines: 1, color: red}}",
    "scenario.yaml": "{setup: [crd.yaml], steps: [apply: kite.yaml]}",
    "again.yaml": "{setup: [crd.yaml], steps: [apply: kite.yaml, delete: kite.yaml, apply: kite.yaml]}",
    "old-crd.yaml": _WITHOUT_STATUS,
    "growing-crd.yaml": _WITHOUT_STATUS.replace("required: [lines]", _GROWING),
    "growing.yaml": "{setup: [growing-crd.yaml], steps: [apply: kite.yaml]}",
    "install.yaml": "\n---\n".join([CRD, json.dumps(DEPLOYMENT), json.dumps(_BINDING)]),
}
LINES = "edits:Kite/a:set:spec.lines"


class Case(NamedTuple):
    """An exploration of the Kite operator with some ``bugs``, and its findings and the outcomes of its histories."""

    bugs: str
    only: str
    findings: Sequence[str]
    outcomes: str
    arguments: Sequence[str] = ("scenario.yaml",)


CASES = {
    "correct": Case(
        "", "edits drift faults:kill", [], "edits: 4 passed, 1 inconclusive; drift: 2 passed; faults: 3 passed"
    ),
    "merges": Case(
        "merges one-namespace",
        "edits:Kite/a:set:spec.annotations",
        ["bug: ConfigMap default/a keeps the edit in metadata.annotations after it is undone"],
        "edits: 1 failed",
    ),
    "ignores": Case(
        "ignores",
        "edits",
        [
            "bug: ConfigMap default/a does not follow the edit in metadata.annotations",
            "bug: StatefulSet default/a does not follow the edit in spec.template.spec.nodeSelector",
            "bug: ConfigMap default/a does not follow the edit in data.lines",
        ],
        "edits: 3 failed, 2 passed",
    ),
    "echoes": Case(
        "ignores echoes", LINES, ["bug: ConfigMap default/a does not follow the edit in data.lines"], "edits: 1 failed"
    ),
    "polls": Case(
        "ignores polls", LINES, ["bug: ConfigMap default/a does not follow the edit in data.lines"], "edits: 1 failed"
    ),
    "leftover": Case(
        "leftover", "edits:Kite/a:remove:spec.color", ["bug: Service default/a is left behind"], "edits: 1 failed"
    ),
    "regenerates": Case(
        "regenerates", LINES, ["bug: Secret default/a loses the value of data.encryption-key"], "edits: 1 failed"
    ),
    "token": Case("token", LINES, [], "edits: 1 passed"),
    "selector": Case(
        "selector", LINES, ["bug: The server rejects the operator's write to StatefulSet default/a"], "edits: 1 failed"
    ),
    # Its Job is deleted as soon as it has finished, so the edit meets it only if it is kept running.
    "job": Case(
        "job",
        LINES,
        ["bug: The server rejects the operator's write to Job default/a"],
        "edits: 1 failed, 1 passed",
    ),
    "immutable": Case(
        "",
        LINES,
        [],
        "edits: 1 passed (1 passed because the change was rejected)",
        ["crd.yaml", "immutable.yaml", "kite.yaml"],
    ),
    # The rejection has nothing to do with the edit, so it proves nothing.
    "no-updates": Case("", LINES, [], "edits: 1 inconclusive", ["crd.yaml", "no-updates.yaml", "kite.yaml"]),
    "crashes": Case(
        "crashes", f"{LINES} edits:Kite/a:set:spec.color", ["bug: The operator crashes"], "edits: 1 failed, 1 passed"
    ),
    "leaks": Case(
        "leaks",
        f"{LINES} edits:Kite/a:set:spec.color",
        ["bug: Namespace leak is left behind"],
        "edits: 1 failed, 1 passed",
    ),
    "loops": Case("loops", LINES, ["bug: The operator never stops writing ConfigMap default/a"], "edits: 1 failed"),
    "refuses": Case("refuses", LINES, [], "edits: 1 inconclusive"),
    "destroys": Case("destroys", LINES, ["bug: StatefulSet default/a is missing"], "edits: 1 failed"),
    "waits": Case(
        "waits",
        "edits:Kite/a:set:spec.nodeSelector",
        ["bug: StatefulSet default/a keeps the edit in spec.template.spec.nodeSelector after it is undone"],
        "edits: 1 failed",
    ),
    "old-generation": Case(
        "old-generation",
        LINES,
        ["bug: Kite.example.com default/a has the wrong status.observedGeneration"],
        "edits: 1 failed",
    ),
    "no-drift": Case(
        "no-drift",
        "drift",
        [f"warning: {kind} default/a is not restored after its deletion" for kind in ("ConfigMap", "StatefulSet")],
        "drift: 2 failed",
    ),
    "cache": Case(
        "cache", "faults:lag:1:watch:configmaps", ["bug: ConfigMap default/a-* is created twice"], "faults: 1 failed"
    ),
    "discovery": Case("discovery", "faults:discovery", ["bug: ConfigMap default/a is missing"], "faults: 1 failed"),
    "rewind": Case(
        "informer",
        "faults:rewind",
        ["bug: PersistentVolumeClaim default/a is deleted and created again"],
        "faults: 1 failed",
        ["again.yaml"],
    ),
    "upgrade-selector": Case(
        "selector",
        "upgrade",
        ["bug: The server rejects the operator's write to StatefulSet default/a"],
        "upgrade: 1 failed",
        ["scenario.yaml", f"--against-program={PROGRAM}"],
    ),
    "upgrade-crd": Case(
        "no-status",
        "upgrade",
        ["bug: Kite.example.com default/a can no longer be used"],
        "upgrade: 1 failed",
        ["growing.yaml", f"--against-program={PROGRAM} no-status", "--against=old-crd.yaml"],
    ),
    # Its Lease never expires and its port is fixed. The new release changes the template of the Kite's pods.
    "in-pod": Case(
        "",
        "upgrade faults:kill:1:patch:configmaps faults:down:1:patch:configmaps",
        ["warning: The pods of StatefulSet default/a are restarted"],
        "upgrade: 1 failed; faults: 2 passed",
        [
            "install.yaml",
            "kite.yaml",
            f"--exec=operator:*={PROGRAM} restarts",
            f"--against-program=operator:*={PROGRAM}",
        ],
    ),
}


def run_explore(*arguments: str, directory: Path | None = None) -> subprocess.CompletedProcess[str]:
    return subprocess.run([*CRDKIT, "explore", *arguments], cwd=directory, capture_output=True, text=True, check=False)


def write_files(directory: Path) -> None:
    for name, content in FILES.items():
        (directory / name).write_text(content)


def record(case: Case, directory: Path) -> Path:
    """Explore a case in an empty directory, and return the file with its traces."""
    write_files(directory)
    arguments = [*case.arguments, "--recovery-timeout=3s", "--save=traces.gz"]
    arguments += [f"--only={selector}" for selector in case.only.split()]
    if not any(argument.startswith("--exec") for argument in case.arguments):
        arguments += ["--", *KITE_OPERATOR, *case.bugs.split()]
    result = run_explore(*arguments, directory=directory)
    assert (directory / "traces.gz").exists(), result.stderr
    assert "internal error" not in result.stderr, result.stderr
    return directory / "traces.gz"
