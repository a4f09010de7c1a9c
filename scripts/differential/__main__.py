"""Compare crdkit with kube-apiserver, and exit with 1 if a status code or an object differs, or too many messages do.

The real server is the release that the variable KUBE_RELEASE names, or else the one on the PATH.
"""

import argparse
import sys
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from itertools import islice
from random import Random

from scripts.differential import builtin, custom, messages
from scripts.differential.comparison import Outcome, play, shrink
from scripts.differential.servers import RELEASE, crdkit_server, kube_apiserver

MESSAGE_LIMIT = 0.005
"""The share of rejections with another message at which the comparison fails."""


def report(outcomes: dict[int, Outcome], examples: int) -> bool:
    """Print a summary of the outcomes, which are keyed by seed, and return whether the comparison has passed."""
    differences = [(seed, each) for seed, outcome in outcomes.items() for each in outcome.message_differences]
    for example in islice(messages.examples(differences), examples):
        print(f"\n{example}")
    codes = Counter(code for outcome in outcomes.values() for code in outcome.codes)
    found = [sum(each.difference == part for each in outcomes.values()) for part in ("status", "stored", "returned")]
    rejections = sum(count for code, count in codes.items() if code >= 300)
    share = len(differences) / max(rejections, 1)
    print(f"\n{codes.total()} requests; status codes of kube-apiserver: {dict(sorted(codes.items()))}")
    print("Differences: {} in status, {} in the stored object, {} in the returned object".format(*found))
    print(
        f"Different messages: {len(differences)}, or {share:.2%} of {rejections} rejections "
        f"and {len(differences) / codes.total():.2%} of all requests"
    )
    return not any(found) and share < MESSAGE_LIMIT


def main() -> int:
    parser = argparse.ArgumentParser(prog="python -m scripts.differential", description=__doc__)
    parser.add_argument("--seed", type=int, default=Random().randrange(10**9), help="seed of the first history")
    parser.add_argument("--histories", type=int, default=1200, help="number of histories, with consecutive seeds")
    parser.add_argument("--shrink", type=float, default=60, help="seconds to spend on shortening each reproduction")
    parser.add_argument("--examples", type=int, default=10, help="number of different messages to show")
    options = parser.parse_args()
    # kube-apiserver delays creates by two seconds while their CRD is new, so histories run concurrently.
    with kube_apiserver() as real, crdkit_server(real.kube) as ours, ThreadPoolExecutor(8) as pool:
        print(f"Kubernetes {real.kube.release}, {options.histories} histories from seed {options.seed}")

        def run(seed: int) -> Outcome:
            history = builtin.history(Random(seed), real.kube) if seed % 4 else custom.history(Random(seed))
            outcome = play(history, real, ours)
            if outcome.difference:
                short = shrink(outcome, real, ours, options.shrink)
                variables = f'KUBE={RELEASE or ""} DIFFERENTIAL="--seed {seed} --histories 1"'
                repeat = f"Repeat with: make differential {variables}"
                print("\n".join([f"\n--- Different {short.difference}", *map(str, short.sent), short.details, repeat]))
            return outcome

        seeds = range(options.seed, options.seed + options.histories)
        outcomes = dict(zip(seeds, pool.map(run, seeds), strict=True))
    return 0 if report(outcomes, options.examples) else 1


if __name__ == "__main__":
    sys.exit(main())
