"""Runs ``crdkit explore`` on the Kite operator, with short periods, since it has no timers."""

import json
import shlex
import subprocess
import sys
from collections.abc import Sequence
from pathlib import Path
from typing import NamedTuple

from crdkit.explore.transcripts.transcript import Exploration
from scripts.support import ROOT
from tests.support.explore import recordings

HURRIED = """
from crdkit.cli.main import main
from crdkit.explore import explorer
from crdkit.explore.runs.setup import Timing
from crdkit.explore.verdicts import waiting

# The lag is longer than usual, so that an operator on a busy machine still acts before its cache has caught up.
Timing.__new__.__defaults__ = Timing(edit_quiet=0.5, reference_quiet=0.5, busy=3, stagger=0, lag=8)
explorer.REFERENCE_RUNS = 2
waiting._GRACE_SECONDS = 1
main(prog_name="crdkit")
"""
_RECORDING = f"""
import pathlib, sys
sys.path.append({str(ROOT)!r})
from crdkit.cli import exploration
from tests.support.explore import recordings

def explore(*arguments, original=exploration.explore):
    evaluator = original(*arguments)
    recordings.save(evaluator.exploration, "runs", pathlib.Path())
    return evaluator

exploration.explore = explore
{HURRIED}
"""
CRDKIT = (sys.executable, "-c", HURRIED)
KITE_OPERATOR = (sys.executable, "-S", str(Path(__file__).with_name("kite_operator.py")))
LAMP_OPERATOR = (sys.executable, "-S", str(Path(__file__).with_name("lamp_operator.py")))
PROGRAM = shlex.join(KITE_OPERATOR)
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
              tail: {type: number}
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
_LAMP_FIELDS = """\
            required: [color, keySecret]
            properties:
              color: {type: string}
              keySecret: {type: string}
"""
FILES = {
    "lamps.yaml": CRD.partition("            required:")[0].replace("kite", "lamp").replace("Kite", "Lamp")
    + _LAMP_FIELDS,
    "lamp.yaml": """\
{apiVersion: v1, kind: Secret, metadata: {name: license}, stringData: {key: first}}
---
{apiVersion: example.com/v1, kind: Lamp, metadata: {name: desk}, spec: {color: red, keySecret: license}}
""",
    "immutable.yaml": _POLICY.replace("EXPRESSION", "object.spec == oldObject.spec"),
    "no-updates.yaml": _POLICY.replace("EXPRESSION", "false"),
    "crd.yaml": CRD,
    "kite.yaml": "{apiVersion: example.com/v1, kind: Kite, metadata: {name: a}, spec: {lines: 1, color: red}}",
    "scenario.yaml": "{setup: [crd.yaml], steps: [apply: kite.yaml]}",
    "two-edits.yaml": "{setup: [crd.yaml], steps: [apply: kite.yaml], ignore: ['edits:*:set:spec.annotations', 'edits:*:set:spec.nodeSelector']}",
    "again.yaml": "{setup: [crd.yaml], steps: [apply: kite.yaml, delete: kite.yaml, apply: kite.yaml]}",
    "old-crd.yaml": _WITHOUT_STATUS,
    "growing-crd.yaml": _WITHOUT_STATUS.replace("required: [lines]", _GROWING),
    "growing.yaml": "{setup: [growing-crd.yaml], steps: [apply: kite.yaml]}",
    "install.yaml": "\n---\n".join([CRD, json.dumps(DEPLOYMENT), json.dumps(_BINDING)]),
}
LINES = "edits:Kite/a:set:spec.lines"
TWO_EDITS = ("two-edits.yaml",)
"""The arguments with which ``--only edits:Kite/a:set`` edits the lines and the color, in a shared run."""


class Case(NamedTuple):
    """An exploration of the Kite operator with some ``bugs``, and its findings and the outcomes of its histories."""

    bugs: str
    only: str
    findings: Sequence[str]
    outcomes: str
    arguments: Sequence[str] = ("scenario.yaml",)
    operator: Sequence[str] = KITE_OPERATOR


def lamp(bugs: str, only: str, outcomes: str, *findings: str) -> Case:
    """Return an exploration of the Lamp operator, without a scenario."""
    return Case(bugs, only, findings, outcomes, ["lamps.yaml", "lamp.yaml"], LAMP_OPERATOR)


CASES = {
    "correct": Case(
        "",
        "edits drift:delete faults:kill",
        [
            "warning: After an edit of spec.nodeSelector is undone, StatefulSet default/a has fewer ready pods than in a fresh install"
        ],
        "edits: 1 differed, 4 passed; drift: 2 passed; faults: 3 passed",
    ),
    "merges": Case(
        "merges one-namespace",
        "edits:Kite/a:set:spec.annotations",
        [
            "warning: After an edit of spec.annotations is undone, ConfigMap default/a differs from a fresh install in metadata.annotations[example.com/edited]"
        ],
        "edits: 1 differed",
    ),
    "ignores": Case(
        "ignores",
        "edits",
        ["warning: After an edit of spec.nodeSelector or spec.lines, the operator changes none of its objects"],
        "edits: 2 differed, 3 passed",
    ),
    "only-creates": Case(
        "only-creates",
        "edits",
        [
            "warning: After an edit of spec.annotations, spec.nodeSelector or spec.lines, the operator changes none of its objects"
        ],
        "edits: 3 differed, 2 passed",
    ),
    "throws": Case(
        "throws", "", ["warning: In a fresh install, the operator logs a stack trace"], "reference: 1 differed"
    ),
    "scales": Case(
        "scales",
        LINES,
        ["warning: In a fresh install, a request for Kite.example.com default/a does not succeed"],
        "reference: 1 differed; edits: 1 passed",
    ),
    "cascades": Case("", "drift:foreground", [], "drift: 1 passed"),
    "undead": Case(
        "undead",
        "drift:foreground",
        ["warning: In a deletion with --cascade=foreground, the operator keeps creating ConfigMap default/a again"],
        "drift: 1 differed",
    ),
    "echoes": Case(
        "ignores echoes",
        LINES,
        ["warning: After an edit of spec.lines, ConfigMap default/a differs from a fresh install in data.lines"],
        "edits: 1 differed",
    ),
    "polls": Case(
        "ignores polls",
        LINES,
        ["warning: After an edit of spec.lines, ConfigMap default/a differs from a fresh install in data.lines"],
        "reference: 1 not confirmed; edits: 1 differed",
    ),
    "leftover": Case(
        "leftover",
        "edits:Kite/a:remove:spec.color",
        ["warning: After an edit of spec.color, Service default/a exists, unlike in a fresh install"],
        "edits: 1 differed",
    ),
    "regenerates": Case(
        "regenerates",
        LINES,
        ["warning: After an edit of spec.lines, Secret default/a has a new random value in data.encryption-key"],
        "edits: 1 differed",
    ),
    "token": Case(
        "token",
        LINES,
        ["warning: After an edit of spec.lines is undone, Secret default/a exists, unlike in a fresh install"],
        "edits: 1 differed",
    ),
    "selector": Case(
        "selector",
        LINES,
        ["error: After an edit of spec.lines, the server rejects a write to StatefulSet default/a"],
        "edits: 1 failed",
    ),
    # Its Job is deleted as soon as it has finished, so the edit meets it only if it is kept running.
    "job": Case(
        "job",
        LINES,
        ["error: After an edit of spec.lines, the server rejects a write to Job default/a"],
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
        "crashes",
        "edits:Kite/a:set",
        ["error: If the sample is created with a change to spec.lines, the operator crashes"],
        "edits: 1 failed, 1 passed, 2 accepted",
        TWO_EDITS,
    ),
    "leaks": Case(
        "leaks",
        "edits:Kite/a:set",
        ["warning: After an edit of spec.lines is undone, Namespace leak exists, unlike in a fresh install"],
        "edits: 1 differed, 1 passed, 2 accepted",
        TWO_EDITS,
    ),
    "loops": Case(
        "loops",
        LINES,
        ["error: After an edit of spec.lines, the operator never stops writing ConfigMap default/a"],
        "edits: 1 failed",
    ),
    "refuses": Case(
        "refuses",
        LINES,
        ["warning: After an edit of spec.lines, ConfigMap default/a differs from a fresh install in data.lines"],
        "edits: 1 differed",
    ),
    "destroys": Case(
        "destroys",
        LINES,
        ["warning: After an edit of spec.lines, StatefulSet default/a does not exist, unlike in a fresh install"],
        "edits: 1 differed",
    ),
    "waits": Case(
        "waits",
        "edits:Kite/a:set:spec.nodeSelector",
        [
            "warning: After an edit of spec.nodeSelector is undone, StatefulSet default/a differs from a fresh install in spec.template.spec.nodeSelector[example.com/edited]"
        ],
        "edits: 1 differed",
    ),
    "old-generation": Case(
        "old-generation",
        LINES,
        [
            "warning: After an edit of spec.lines, Kite.example.com default/a differs from a fresh install in status.observedGeneration"
        ],
        "edits: 1 differed",
    ),
    "no-drift": Case(
        "no-drift",
        "drift:delete",
        [
            "warning: After someone deletes or changes a child, the operator does not repair ConfigMap default/a and StatefulSet default/a"
        ],
        "drift: 2 differed",
    ),
    "cache": Case(
        "cache",
        "faults:lag:1:watch:configmaps",
        ["warning: With a slow watch, there are more of ConfigMap default/a-* than in a fresh install"],
        "faults: 1 differed",
    ),
    "rewind": Case(
        "informer",
        "faults:rewind",
        ["error: After a stale read, PersistentVolumeClaim default/a is deleted with its data"],
        "faults: 1 failed",
        ["again.yaml"],
    ),
    "upgrade-selector": Case(
        "selector",
        "upgrade",
        ["error: After an upgrade, the server rejects a write to StatefulSet default/a"],
        "upgrade: 1 failed",
        ["scenario.yaml", f"--upgrade-from-program={PROGRAM}"],
    ),
    "upgrade-crd": Case(
        "no-status",
        "upgrade",
        ["warning: After an upgrade, a client cannot read or update Kite.example.com default/a"],
        "upgrade: 1 differed",
        ["growing.yaml", f"--upgrade-from-program={PROGRAM} no-status", "--upgrade-from=old-crd.yaml"],
    ),
    "lamp-correct": lamp(
        "",
        "edits drift neighbors names",
        "edits: 1 differed, 2 passed; drift: 13 passed; neighbors: 7 passed; names: 4 differed, 1 passed",
        "warning: With a guessed value for spec.keySecret, even a fresh install logs an error or creates nothing",
        "warning: If the name of a Lamp has 63 characters with hyphens, a dot or 2 more, ConfigMap default/desk-settings has no counterpart",
    ),
    "lamp-leftover": lamp(
        "leftover",
        "reference drift:namespace",
        "reference: 1 failed; drift: 1 passed",
        "error: In a fresh install, the deletion of the custom resource leaves ClusterRole lamp-default-desk",
    ),
    "lamp-stale": lamp(
        "stale",
        "edits:Lamp/desk:set:spec.color",
        "edits: 1 differed",
        "warning: After an edit of spec.color, the pods of Deployment default/desk keep running with their earlier configuration",
    ),
    "lamp-shared-role": lamp(
        "shared-role",
        "neighbors:namespace",
        "neighbors: 1 differed",
        "warning: With a second custom resource, ClusterRole lamp-desk is deleted and created again",
    ),
    "lamp-shared-config": lamp(
        "shared-config",
        "neighbors:name",
        "neighbors: 1 differed",
        "warning: With a second custom resource, ConfigMap default/settings differs from a fresh install in metadata.ownerReferences[desk]",
    ),
    "lamp-selector": lamp(
        "selector",
        "neighbors:name",
        "neighbors: 1 failed",
        "error: With a second custom resource, the pods of another custom resource are selected by Service default/desk-web and Deployment default/desk",
    ),
    "lamp-takeover": lamp(
        "takeover",
        "neighbors:existing:ConfigMap neighbors:existing:Service",
        "neighbors: 2 differed",
        "warning: If the name of a child is taken, the operator overwrites or deletes the user's ConfigMap default/desk-settings and Service default/desk-web",
    ),
    "lamp-replaces": lamp(
        "replaces",
        "drift:add",
        "drift: 1 differed",
        "warning: After kubectl rollout restart, the operator removes the annotation from the pod template of Deployment default/desk",
    ),
    "lamp-copies": lamp("copies", "drift:add", "drift: 1 passed"),
    "lamp-names": lamp(
        "any-name",
        "names:Lamp/desk:dot",
        "names: 1 differed, 1 passed",
        "warning: If the name of a Lamp has a dot, the server rejects a write to Service default/with.dot-web",
    ),
    "lamp-namespace": lamp(
        "farewell",
        "drift:namespace",
        "drift: 1 failed",
        "error: When the namespace is deleted, the deletion of Lamp.example.com other-team/desk does not end",
    ),
    "lamp-needs-key": lamp(
        "needs-key",
        "drift:namespace",
        "drift: 1 failed",
        "error: When the namespace is deleted, the deletion of Lamp.example.com other-team/desk does not end",
    ),
    "lamp-dependency": lamp(
        "reads-once",
        "drift:late edits:Secret/license",
        "edits: 1 differed; drift: 1 differed",
        "warning: After an edit of Secret default/license, Secret default/desk-key differs from a fresh install in data.key",
        "warning: If a dependency is created after the custom resource, ConfigMap default/desk-settings does not exist, unlike in a fresh install",
    ),
    "lamp-no-repair": lamp(
        "no-repair",
        "drift:change:ClusterRole",
        "drift: 1 differed",
        "warning: After someone deletes or changes a child, the operator does not repair ClusterRole lamp-default-desk",
    ),
    # Its Lease never expires and its port is fixed. The new release changes the template of the Kite's pods.
    "in-pod": Case(
        "",
        "upgrade faults:kill:1:patch:configmaps faults:down:1:patch:configmaps",
        ["warning: After an upgrade, the pods of StatefulSet default/a are restarted"],
        "upgrade: 1 differed; faults: 2 passed",
        [
            "install.yaml",
            "kite.yaml",
            f"--exec=operator:*={PROGRAM} restarts",
            f"--upgrade-from-program=operator:*={PROGRAM}",
        ],
    ),
}


def run_explore(*arguments: str, directory: Path | None = None) -> subprocess.CompletedProcess[str]:
    return subprocess.run([*CRDKIT, "explore", *arguments], cwd=directory, capture_output=True, text=True, check=False)


def write_files(directory: Path) -> None:
    for name, content in FILES.items():
        (directory / name).write_text(content)


def record(case: Case, directory: Path) -> Exploration:
    """Explore a case in an empty directory, and return the results of its runs."""
    write_files(directory)
    arguments = list(case.arguments)
    arguments += [f"--only={selector}" for selector in case.only.split()]
    if not any(argument.startswith("--exec") for argument in case.arguments):
        arguments += ["--", *case.operator, *case.bugs.split()]
    command = [sys.executable, "-c", _RECORDING, "explore", "--recovery-timeout=3s", *arguments]
    result = subprocess.run(command, cwd=directory, capture_output=True, text=True, check=False)
    assert (directory / "runs.jsonl").exists(), result.stderr
    assert "internal error" not in result.stderr, result.stderr
    return recordings.load("runs", directory)
