"""Compare crdkit with kube-apiserver, and exit with 1 if a status code or stored object differs.

The real server is the file that the variable KUBE_APISERVER names, or else the one on the PATH.
"""

import argparse
import sys
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from random import Random

from scripts.differential import builtin, custom
from scripts.differential.comparison import Outcome, play, shrink
from scripts.differential.servers import crdkit_server, kube_apiserver


def main() -> int:
    parser = argparse.ArgumentParser(prog="python -m scripts.differential", description=__doc__)
    parser.add_argument("--seed", type=int, default=Random().randrange(10**9), help="seed of the first history")
    parser.add_argument("--histories", type=int, default=1200, help="number of histories, with consecutive seeds")
    parser.add_argument("--shrink", type=float, default=60, help="seconds to spend on shortening each reproduction")
    options = parser.parse_args()
    # kube-apiserver delays creates by two seconds while their CRD is new, so histories run concurrently.
    with kube_apiserver() as real, crdkit_server(real.kube) as ours, ThreadPoolExecutor(8) as pool:
        print(f"Kubernetes {real.kube.release}, {options.histories} histories from seed {options.seed}")

        def run(seed: int) -> Outcome:
            history = builtin.history(Random(seed), real.kube) if seed % 4 else custom.history(Random(seed))
            outcome = play(history, real, ours)
            if outcome.difference:
                short = shrink(outcome, real, ours, options.shrink)
                repeat = f'Repeat with: make differential DIFFERENTIAL="--seed {seed} --histories 1"'
                print("\n".join([f"\n--- Different {short.difference}", *map(str, short.sent), short.details, repeat]))
            return outcome

        outcomes = list(pool.map(run, range(options.seed, options.seed + options.histories)))
    codes = Counter(code for outcome in outcomes for code in outcome.codes)
    found = [sum(each.difference == part for each in outcomes) for part in ("status", "stored", "returned")]
    print(f"\n{codes.total()} requests; status codes of kube-apiserver: {dict(sorted(codes.items()))}")
    print("Differences: {} in status, {} in the stored object, {} in the returned object".format(*found))
    return int(any(found))


if __name__ == "__main__":
    sys.exit(main())
