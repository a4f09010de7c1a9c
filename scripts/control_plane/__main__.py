"""Run the real control plane of a Kubernetes release until it is interrupted. Other flags go to kube-apiserver."""

import argparse
import signal
import time
from contextlib import suppress

from scripts.control_plane import modules
from scripts.control_plane.processes import ADMIN_TOKEN, control_plane
from scripts.control_plane.programs import PACKAGES, program


def main() -> None:
    parser = argparse.ArgumentParser(prog="python -m scripts.control_plane", description=__doc__, allow_abbrev=False)
    parser.add_argument("release", type=modules.resolve, help="such as 1.37.2; 1.37 and latest select the newest one")
    parser.add_argument("--no-controllers", action="store_true", help="run only kube-apiserver and etcd")
    options, flags = parser.parse_known_args()
    if not options.no_controllers:
        for name in PACKAGES:
            program(options.release, name)
    with control_plane(options.release, *flags) as plane:
        if not options.no_controllers:
            plane.start_controller_manager()
            plane.start_scheduler()
        print(f"Kubernetes {options.release} is serving at {plane.url}, with the token {ADMIN_TOKEN}.")
        print(f"Its logs are in {plane.directory}, and its source is in {modules.workspace(options.release)}.")
        print(f"export KUBECONFIG={plane.kubeconfig}", flush=True)
        while True:
            time.sleep(1)
            plane.check()


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with suppress(KeyboardInterrupt):
        main()
