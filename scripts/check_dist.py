#!/usr/bin/env python3
"""Check the contents and sizes of the wheel and the sdist in dist/. Run this in the root of a git checkout."""

import argparse
import re
import subprocess
import sys
import tarfile
import tomllib
import zipfile
from collections.abc import Iterator
from pathlib import Path
from typing import Final

MAX_BYTES: Final = 3_600_000
"""A little more than the source needs, so that a large file is not released by accident."""
REQUIRED: Final = ("src/crdkit/", "LICENSE", "NOTICE")


def check_archives(version: str) -> Iterator[str]:
    """Yield an error for each missing or untracked file in the archives, and for an archive that is too large."""
    wheel, sdist = Path(f"dist/crdkit-{version}-py3-none-any.whl"), Path(f"dist/crdkit-{version}.tar.gz")
    tracked = set(subprocess.check_output(["git", "ls-files", "-z"], encoding="utf-8").split("\0"))
    with zipfile.ZipFile(wheel) as archive:
        in_wheel = {f"src/{name}" for name in archive.namelist() if ".dist-info/" not in name}
        in_wheel |= {name.rpartition("/")[2] for name in archive.namelist() if ".dist-info/licenses/" in name}
    with tarfile.open(sdist) as archive:
        in_sdist = {member.name.partition("/")[2] for member in archive if member.isfile()} - {"PKG-INFO"}
    for path, names in ((wheel, in_wheel), (sdist, in_sdist)):
        size = path.stat().st_size
        print(f"{path}: {len(names)} files, {size:,} bytes")
        yield from (f"{path} lacks {name}" for name in sorted(tracked - names) if name.startswith(REQUIRED))
        yield from (f"{path} contains the untracked file {name}" for name in sorted(names - tracked))
        if size > MAX_BYTES:
            yield f"{path} is larger than {MAX_BYTES:,} bytes"


def check_tag(tag: str, version: str) -> Iterator[str]:
    """Yield an error if a release tag does not name the version, or the changelog has no dated entry for it."""
    if tag != f"v{version}":
        yield f"the tag is {tag}, but the version is {version}"
    changelog = Path("CHANGELOG.md").read_text(encoding="utf-8")
    if version not in re.findall(r"^## (\S+) \(\d{4}-\d\d-\d\d\)$", changelog, re.MULTILINE):
        yield f'CHANGELOG.md has no heading "## {version} (YYYY-MM-DD)"'


def main() -> None:
    """Run the checks, and exit with 1 if any fails."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--tag", help="also check that the archives can be released under this git tag")
    tag = parser.parse_args().tag
    version = tomllib.loads(Path("pyproject.toml").read_text(encoding="utf-8"))["project"]["version"]
    errors = list(check_archives(version))
    if tag is not None:
        errors += check_tag(tag, version)
    if errors:
        sys.exit("\n".join(errors))


if __name__ == "__main__":
    main()
