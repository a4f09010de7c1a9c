"""Print each pattern that is slow or cannot be determined, and exit with status 1 if there is one."""

import sys
from pathlib import Path

from scripts.regex_audit.attacks import find_slow_input
from scripts.regex_audit.discovery import discover


def main(package: Path) -> int:
    sites = discover(package)
    problems = []
    for site in sites:
        if not site.patterns:
            problems.append(f"{site.location}: the pattern is built at run time; make it a constant or use RE2")
        for pattern in site.patterns:
            for method in sorted(site.methods):
                if attack := find_slow_input(pattern, method):
                    problems.append(f"{site.location}: {method} is slow on {attack}")
                    break
    print(*problems, f"{len(sites)} patterns checked", sep="\n")
    return 1 if problems or not sites else 0


sys.exit(main(Path(sys.argv[1]) if len(sys.argv) > 1 else Path(__file__).parents[2] / "src" / "crdkit"))
