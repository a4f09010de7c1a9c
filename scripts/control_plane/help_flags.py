"""Record the flags and admission plugins that `kube-apiserver --help` lists, to test crdkit's table of flags."""

import argparse
import json
import re
import subprocess
from pathlib import Path
from typing import Any, Final

from scripts.compat import releases
from scripts.control_plane.programs import program
from scripts.support import ROOT

RECORDING: Final = ROOT / "tests/compat/help-flags.json"
_FLAG: Final = re.compile(r"(?m)^(?:  -., | {6})--([a-z0-9-]+)(?: ([^ \[]+))?")
_PLUGINS: Final = re.compile(r"--enable-admission-plugins .*list of admission plugins: ([\w, ]+)\.")


def read_help(apiserver: Path) -> dict[str, Any]:
    """Return the type of each flag of a kube-apiserver, and the names of its admission plugins."""
    text = subprocess.check_output([apiserver, "--help"], text=True)
    flags = {name: flag_type or "bool" for name, flag_type in sorted(_FLAG.findall(text))}
    return {"flags": flags, "plugins": _PLUGINS.findall(text)[0].split(", ")}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("release", help="such as 1.37.2")
    release = parser.parse_args().release
    recorded = json.loads(RECORDING.read_text()) if RECORDING.exists() else {}
    recorded[releases.minor(release)] = {"release": release, **read_help(program(release, "kube-apiserver"))}
    RECORDING.write_text(json.dumps(recorded, indent=1, sort_keys=True) + "\n")


if __name__ == "__main__":
    main()
