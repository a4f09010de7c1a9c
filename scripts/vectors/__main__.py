"""Run the test vectors in a directory: ``python -m scripts.vectors DIR [--kube 1.33] [--only ID] [-v]``."""

import argparse
from collections import Counter
from pathlib import Path

from crdkit.apimachinery.meta.version import DEFAULT, KubeVersion
from scripts.vectors.expressions import differences
from scripts.vectors.files import expected_result, load, recorded_versions


def main() -> None:
    """Print the differences and the number of passing vectors for each file."""
    parser = argparse.ArgumentParser(prog="python -m scripts.vectors")
    parser.add_argument("folder", type=Path)
    parser.add_argument("--kube", type=KubeVersion.parse, default=DEFAULT)
    parser.add_argument("--only", default="", help="only vectors whose id contains this string")
    parser.add_argument("-v", action="store_true", dest="verbose", help="show every difference")
    options = parser.parse_args()
    if str(options.kube) not in recorded_versions():
        parser.error(f"the vectors were recorded only from {', '.join(recorded_versions())}")
    passed = total = 0
    for path in sorted(options.folder.glob("*.jsonl")):
        differing, count = _run(path, options.kube, options.only, verbose=options.verbose)
        if count:
            total, passed = total + count, passed + count - sum(differing.values())
            print(f"{path.stem}: {count - sum(differing.values())} of {count}", dict(differing) or "")
    print(f"{passed} of {total} vectors")


def _run(path: Path, kube: KubeVersion, only: str, *, verbose: bool) -> tuple[Counter[str], int]:
    differing: Counter[str] = Counter()
    count = 0
    for vector in load(path):
        expected = expected_result(vector, str(kube))
        if expected is None or only not in vector["id"]:
            continue
        count += 1
        try:
            found = differences(vector, expected, kube)
        except Exception as error:  # noqa: BLE001 (a crash is a difference like any other)
            found = {"crash": (expected, repr(error))}
        if found:
            differing["+".join(found)] += 1
            if verbose:
                print(vector["id"], repr(vector.get("expr") or vector.get("rule")))
                for name, (want, got) in found.items():
                    print(f"  {name}: want {want}\n  {' ' * len(name)}   got {got}")
    return differing, count


main()
