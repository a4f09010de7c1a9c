"""The table of flags, compared with the real servers and with the server options."""

import json
import shutil
import subprocess
from pathlib import Path
from typing import Any

import pytest

from crdkit.apimachinery.meta.version import SUPPORTED, KubeVersion
from crdkit.apiserver.resources.admission_plugins.plugins import known_plugins
from crdkit.options.declarations import OPTIONS
from crdkit.testing.envtest.apiserver_flags import OPTIONS_BY_FLAG
from crdkit.testing.envtest.flag_table import FLAGS, Effect, flags_of
from scripts.control_plane.help_flags import RECORDING, read_help
from tests.support.requirements import Requirement


def assert_matches(real: dict[str, Any], kube: KubeVersion) -> None:
    assert {flag.name: flag.type.name for flag in flags_of(kube) if not flag.hidden} == real["flags"]
    assert known_plugins(kube) == set(real["plugins"])


@pytest.mark.parametrize("kube", SUPPORTED, ids=str)
def test_the_table_equals_the_recorded_help(kube: KubeVersion) -> None:
    assert_matches(json.loads(RECORDING.read_text())[str(kube)], kube)


@pytest.mark.slow
@Requirement.CONTROL_PLANE.skip_unless(shutil.which("kube-apiserver"))
def test_the_table_equals_the_installed_server() -> None:
    kube = KubeVersion.parse(subprocess.check_output(["kube-apiserver", "--version"], text=True).split()[-1])
    assert_matches(read_help(Path("kube-apiserver")), kube)
    hidden = [f"--{flag.name}={'1s' if flag.type.name == 'duration' else 1}" for flag in flags_of(kube) if flag.hidden]
    subprocess.run(["kube-apiserver", *hidden, "--version"], check=True, capture_output=True)


def test_the_applied_flags_are_the_server_options() -> None:
    applied = [flag for flag in FLAGS.values() if flag.effect is Effect.APPLIED]
    assert {flag.name for flag in applied if not flag.becomes} == OPTIONS_BY_FLAG.keys()
    assert {flag.becomes for flag in applied if flag.becomes} <= OPTIONS.keys()


def test_rows_are_complete() -> None:
    for flag in FLAGS.values():
        assert bool(flag.reason) == (flag.effect is not Effect.APPLIED)
        assert (flag.companion or flag.name) in FLAGS
