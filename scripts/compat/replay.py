"""Replay recorded cases against an API server and compare its responses with kube-apiserver's.

Each file cases/AREA/TOPIC.yaml has a list of `cases`, each with a `name` and `steps`. The recorded results are in
TOPIC.expect.json, by Kubernetes version. There are these types of step:

  - do: POST /api/v1/namespaces?dryRun=All
    body: {...}                            # sent as JSON; `raw: STRING` is sent verbatim
    type: application/json                 # the Content-Type header
    accept: application/json               # the Accept header
    headers: {Name: value}
    until: {path: status.phase, equals: Active}  # or {status: 404}: repeat the request for `seconds`, or 10
    save: {rv: metadata.resourceVersion}   # define ${rv} for later steps
    mask: {ip: spec.clusterIP}             # like save, and replace this random value with ${ip} in responses
    show: [spec, metadata.name]            # the fields to compare, or `all` (the default) or `none`
    headersShown: [Content-Type]           # the response headers to compare, in addition to warnings
    omit: [description]                    # keys to remove from the response, at any depth
    elide: REGEX                           # replace matches in the response's strings with <...>
  - watch: /api/v1/pods?watch=1            # bookmarks are skipped unless the URL contains expectBookmarks
    events: 2                              # stop after this many events
    seconds: 5                             # or after this long
  - kubectl: apply -f -
    stdin: STRING
    ignore: [stderr]                       # do not compare `exit`, `stdout` or `stderr`
  - sleep: 0.5
  - jwt: {iss: "${WEBHOOK}/issuer/a"}      # define ${JWT} as a token with these claims; see issuer.py
    sign: {algorithm: ES256}
  - legacy: {namespace: a, ...}            # define ${JWT} as a legacy ServiceAccount token
  - claims: ${token}                       # compare a token's lifetime and audiences
  - write: {a.yaml: CONTENT}               # replace files in ${DIR}

${ID} is a unique eight-character string for each run of a case, so that cases can run concurrently. A case that affects
the whole cluster needs `alone: true`. managedFields are compared only in the area `apply` and in cases with
`managedFields: true`. Descriptions are compared only if the case sent them. A case or a file with `since: "1.35"` is
not recorded for older versions, and a case with `before: "1.35"` only for those.
See webhooks.py for ${WEBHOOK} and the other variables.

In the area `flags`, each case starts a server of its own, so only `python -m scripts.compat` replays it. Its first
result says whether the server has started:

    server:
      flags: ["--token-auth-file=${DIR}/a.csv"]  # these follow the default flags in control_plane/processes.py
      without: [--token-auth-file]         # default flags to leave out
      files: {a.csv: CONTENT}              # files in ${DIR}; anything but a string is written as JSON
      error: REGEX                         # if the server exits, the part of its output that is compared
"""

import argparse
import json
import sys
from collections import Counter
from pathlib import Path

from crdkit.apimachinery.meta.version import DEFAULT
from scripts.compat.case_files import CASES, Case, load_cases
from scripts.compat.comparison import SERVER_LABELS, Mismatch
from scripts.compat.runner import Target, run_cases

MAX_LISTED_CASES = 40
MAX_DIFF_LINES = 60
MAX_DIFF_WIDTH = 600


def parse_arguments(arguments: list[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--server", required=True, help="the URL of the API server")
    parser.add_argument("--token", default="", help="an administrator's bearer token")
    parser.add_argument("--kubeconfig", default="", help="a kubeconfig for the same server; kubectl steps need it")
    parser.add_argument("--cases", type=Path, default=CASES, help="the directory that contains the areas")
    parser.add_argument("--area", default="", help="comma-separated areas to run")
    parser.add_argument("--only", default="", help="run only cases whose area/topic/name contains this string")
    parser.add_argument("--kube", default=str(DEFAULT), help="the Kubernetes version to compare with")
    parser.add_argument("--jobs", type=int, default=4, help="the number of concurrent cases")
    parser.add_argument("--settle", type=float, default=0.0, help="seconds to wait after a CRD changes")
    parser.add_argument("--json", type=Path, help="write whether each case matches to this file")
    parser.add_argument("-v", dest="verbose", action="store_true", help="show how the responses differ")
    return parser.parse_args(arguments)


def print_mismatch(case: Case, mismatch: Mismatch, labels: tuple[str, str] = SERVER_LABELS) -> None:
    """Print the step of a case at which two results differ, and their difference."""
    steps = [{"do": "start the server"}] * ("server" in case.spec) + case.spec["steps"]
    step = steps[mismatch.index] if mismatch.index < len(steps) else {}
    print(f"--- {case.key}: step {mismatch.index + 1} {step.get('do') or step.get('watch') or step.get('kubectl')}")
    for line in mismatch.diff(labels)[:MAX_DIFF_LINES]:
        print("   ", line[:MAX_DIFF_WIDTH])


def print_report(outcomes: dict[Case, Mismatch | None], *, verbose: bool) -> None:
    """Print a score for each area, and the cases that differ."""
    failed = [case for case, mismatch in outcomes.items() if mismatch]
    if verbose:
        for case in failed:
            print_mismatch(case, outcomes[case])
    failures = Counter(case.area for case in failed)
    for area, total in sorted(Counter(case.area for case in outcomes).items()):
        print(f"{area:24} {total - failures[area]:5} / {total:5}")
    if not verbose:
        for case in failed[:MAX_LISTED_CASES]:
            print("differs:", case.key)
        if len(failed) > MAX_LISTED_CASES:
            print(f"… and {len(failed) - MAX_LISTED_CASES} more (use -v, --area, --only)")
    print(f"{len(outcomes) - len(failed)} of {len(outcomes)} conversations match kube-apiserver")


def main(arguments: list[str]) -> int:
    """Replay the selected cases. Return 1 if any differs from its recording."""
    options = parse_arguments(arguments)
    target = Target(options.server, options.token, options.kubeconfig, options.settle)
    cases = [case for case in load_cases(options.cases, options.area, options.only) if "server" not in case.spec]
    if not cases:
        sys.exit("no cases match --cases, --area and --only")
    if not options.kubeconfig and any("kubectl" in step for case in cases for step in case.spec["steps"]):
        sys.exit("these cases need --kubeconfig; without it, kubectl would change the cluster of your current context")
    results = run_cases(target, cases, options.jobs)
    outcomes = {}
    for case, actual in results.items():
        if options.kube in case.recorded:
            outcomes[case] = case.mismatch(options.kube, actual)
        else:
            print("not recorded:", case.key)
    print_report(outcomes, verbose=options.verbose)
    if options.json:
        matches = {case.key: not mismatch for case, mismatch in outcomes.items()}
        options.json.write_text(json.dumps(matches, indent=1, sort_keys=True))
    return int(any(outcomes.values()))


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
