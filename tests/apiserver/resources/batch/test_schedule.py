"""The schedules and time zones of CronJobs."""

import pytest

from crdkit.apimachinery.meta.paths import ROOT
from crdkit.apimachinery.meta.version import V1_36
from crdkit.apiserver.resources.batch.schedule import validate_schedule, validate_time_zone
from crdkit.apiserver.resources.builtin.rules import Scope


@pytest.mark.parametrize(
    ("schedule", "details"),
    [
        ("*/5 1,2 ? JAN-mar sun", []),
        ("@every 1h30m", []),
        ("1-2-3 * * * *", ["too many hyphens: 1-2-3"]),
        ("1/2/3 * * * *", ["too many slashes: 1/2/3"]),
        ("70/2 * * * *", ["beginning of range (70) beyond end of range (59): 70/2"]),
        ("*/-1 * * * *", ["negative number (-1) not allowed: -1"]),
    ],
)
def test_validates_schedules(schedule: str, details: list[str]) -> None:
    assert [error.detail for error in validate_schedule(schedule, ROOT, Scope(V1_36))] == details


@pytest.mark.parametrize("name", ["UTC", "Etc/GMT+1", "America/Argentina/Salta"])
def test_accepts_iana_time_zones(name: str) -> None:
    assert list(validate_time_zone(name, ROOT, Scope(V1_36))) == []


@pytest.mark.parametrize("name", ["Europe", "../UTC", "/etc/passwd", "UTC/x", "leapseconds", "a/" * 9 + "a"])
def test_rejects_other_files_as_time_zones(name: str) -> None:
    assert [error.detail for error in validate_time_zone(name, ROOT, Scope(V1_36))] == [f"unknown time zone {name}"]
