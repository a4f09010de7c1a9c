"""Take CRDs through the four releases that replace a version, and report what is lost or stops working.

It runs the crdkit that this interpreter imports, and exits with 1 if a history has any problem.
"""

import argparse
import sys
from itertools import batched

from scripts.control_plane import modules
from scripts.version_life import releases
from scripts.version_life.histories import History


def main() -> int:
    """Run the histories in batches, and print each problem and the totals."""
    parser = argparse.ArgumentParser(prog="python -m scripts.version_life", description=__doc__)
    parser.add_argument("--release", help="a Kubernetes release such as 1.33.4; by default, the programs on the PATH")
    parser.add_argument("--seed", type=int, default=1, help="the seed of the first history")
    parser.add_argument("--histories", type=int, default=25)
    parser.add_argument("--batch", type=int, default=25, help="how many histories share a control plane")
    arguments = parser.parse_args()
    release = arguments.release and modules.resolve(arguments.release)
    results: dict[History, releases.Result] = {}
    for seeds in batched(range(arguments.seed, arguments.seed + arguments.histories), arguments.batch, strict=False):
        batch = releases.run(release, [History(seed) for seed in seeds])
        for history, result in batch.items():
            for kind, problems in vars(result).items():
                if problems:
                    print(f"{history}: {kind}: {'; '.join(problems)}", flush=True)
        results |= batch
    totals = {kind: sum(bool(vars(each)[kind]) for each in results.values()) for kind in ("lost", "broken", "forced")}
    faulty = sum(history.fault is not None for history in results)
    print(
        f"{len(results)} histories, {faulty} of them with a faulty webhook at first: {totals['lost']} lost a value,"
        f" {totals['broken']} broke a client, {totals['forced']} needed --force with a correct webhook"
    )
    return int(any(totals.values()))


sys.exit(main())
