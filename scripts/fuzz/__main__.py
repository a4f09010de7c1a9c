"""Fuzz a server for a bounded time. Exit with 1 on a traceback, a stall or a memory leak."""

import argparse
import random
import sys
import time

from scripts.fuzz.fuzzer import Fuzzer, load_conversations
from scripts.fuzz.target import running_target

MAX_STALL_SECONDS = 0.25
MAX_FAILURES = 100
WARM_UP_REQUESTS = 20_000
MAX_GROWTH_MIB = 64
"""Growth allowed after the warm-up, while the bounded caches are still filling."""


def main() -> int:
    parser = argparse.ArgumentParser(prog="python -m scripts.fuzz", description=__doc__)
    parser.add_argument("--seconds", type=float, default=300, help="time limit")
    parser.add_argument("--requests", type=int, default=200_000, help="limit on mutated requests")
    parser.add_argument("--seed", type=int, default=random.randrange(10**6))
    parser.add_argument("--cases", default="*/*.yaml", help="glob pattern below tests/compat/cases")
    options = parser.parse_args()
    sys.setrecursionlimit(10_000)  # Some recorded objects are nested 1,000 levels deep.
    if not (conversations := load_conversations(options.cases)):
        parser.error(f"no cases match {options.cases}")
    print(f"seed {options.seed}, {len(conversations)} conversations", flush=True)
    deadline, warm_memory = time.monotonic() + options.seconds, None
    with running_target(MAX_STALL_SECONDS) as target:
        fuzzer, reported = Fuzzer(target, options.seed), 0
        while time.monotonic() < deadline and fuzzer.codes.total() < options.requests and reported < MAX_FAILURES:
            fuzzer.play(conversations)
            for failure in target.failures[reported:]:
                print(f"--- FAILURE\n{failure}", flush=True)
                reported += 1
            if warm_memory is None and fuzzer.codes.total() >= WARM_UP_REQUESTS:
                warm_memory = target.memory()
        memory = target.memory()
    print(f"{fuzzer.codes.total()} mutated requests; status codes: {dict(sorted(fuzzer.codes.items()))}")
    print(f"{len(target.failures)} failures; longest stall: {target.longest_stall:.2f} s of CPU time")
    if warm_memory is None:
        print(f"memory was not checked: the run ended before {WARM_UP_REQUESTS} requests")
        return int(bool(target.failures))
    print(f"memory: {warm_memory:.0f} MiB after the warm-up, {memory:.0f} MiB at the end (limit: +{MAX_GROWTH_MIB})")
    return int(bool(target.failures) or memory - warm_memory > MAX_GROWTH_MIB)


if __name__ == "__main__":
    sys.exit(main())
