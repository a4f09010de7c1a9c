"""Runs the cases that start a server of their own, on a real kube-apiserver or on crdkit's stand-in for it."""

import os
import re
import tempfile
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from functools import partial
from pathlib import Path
from typing import Final

from crdkit.testing.envtest.assets import Assets
from crdkit.testing.envtest.stand_in import LOG_VARIABLE
from scripts.compat.case_files import Case, substitute
from scripts.compat.comparison import Result
from scripts.compat.runner import CaseRun, Target, write_files
from scripts.compat.webhooks import WebhookServer
from scripts.control_plane.processes import ADMIN_TOKEN, ControlPlane
from scripts.control_plane.programs import program
from scripts.support import etcd
from scripts.support.client import Client

_SERVERS_AT_ONCE: Final = 2


def run_on_real_servers(release: str, cases: Sequence[Case], settle: float) -> dict[Case, list[Result]]:
    """Run each case on a new kube-apiserver of a patch release. ``settle`` is as in `Target`."""
    return _run_all(cases, program(release, "kube-apiserver"), program(release, "etcd"), settle)


def run_on_stand_ins(release: str, cases: Sequence[Case]) -> dict[Case, list[Result]]:
    """Run each case on a new stand-in for that release's kube-apiserver."""
    with tempfile.TemporaryDirectory() as directory:
        Assets(release, ["--no-controllers"]).write(Path(directory))
        return _run_all(cases, Path(directory, "kube-apiserver"), Path(directory, "etcd"), settle=0)


def _run_all(cases: Sequence[Case], apiserver: Path, store: Path, settle: float) -> dict[Case, list[Result]]:
    with ThreadPoolExecutor(_SERVERS_AT_ONCE) as pool:
        return dict(zip(cases, pool.map(partial(_run, apiserver, store, settle), cases), strict=True))


def _run(apiserver: Path, etcd_program: Path, settle: float, case: Case) -> list[Result]:
    """Return whether the server of a case has started, followed by the results of the steps."""
    with (
        closing(WebhookServer()) as webhooks,
        etcd.running(etcd_program) as store,
        closing(ControlPlane(None, store)) as plane,
    ):
        webhooks.publish_files(plane.directory)
        spec = substitute(case.spec["server"], webhooks.variables)
        write_files(plane.directory, spec.get("files", {}))
        messages = plane.directory / "stand-in.log"  # Without this file, the stand-in writes to the terminal.
        messages.touch()
        environment = {**os.environ, LOG_VARIABLE: str(messages)}
        try:
            plane.start_apiserver(*spec["flags"], without=spec.get("without", ()), path=apiserver, env=environment)
        except RuntimeError:
            log = (plane.directory / "kube-apiserver.log").read_text(errors="replace")
            error = re.search(spec.get("error", "(?!)"), log)
            return [{"started": False, "error": error[0] if error else f"unexpected: {log[-400:]}"}]
        with closing(Client(plane.url, ADMIN_TOKEN)) as client:
            target = Target(plane.url, ADMIN_TOKEN, str(plane.kubeconfig), settle)
            return [{"started": True}, *CaseRun(target, case, webhooks, client).run()]
