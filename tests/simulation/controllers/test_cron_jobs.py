"""The times at which a CronJob runs, and the Jobs that it keeps."""

from datetime import UTC, datetime, timedelta

import pytest

from crdkit.simulation.controllers.cron_jobs import run_times
from crdkit.simulation.objects import seconds_of
from crdkit.testing import Server
from tests.support.simulation.cluster import start


@pytest.mark.parametrize(
    ("schedule", "zone", "now", "due", "upcoming"),
    [
        ("*/15 * * * *", None, "2026-03-01T10:20", "2026-03-01T10:15", "2026-03-01T10:30"),
        ("0 9 * * mon-fri", None, "2026-03-01T10:00", "2026-02-27T09:00", "2026-03-02T09:00"),
        ("0 0 13 * fri", None, "2026-04-11T00:00", "2026-04-10T00:00", "2026-04-13T00:00"),
        ("0 0 29 2 *", None, "2026-03-01T00:00", None, "2028-02-29T00:00"),
        ("0 0 30 2 *", None, "2026-03-01T00:00", None, None),
        ("@daily", "Asia/Tokyo", "2026-03-01T10:00", "2026-02-28T15:00", "2026-03-01T15:00"),
        ("30 2 * * *", "Europe/Berlin", "2026-03-28T12:00", "2026-03-28T01:30", "2026-03-30T00:30"),
        ("@every 90m", None, "2026-01-01T04:00", "2026-01-01T03:00", "2026-01-01T04:30"),
    ],
)
def test_run_times(schedule: str, zone: str | None, now: str, due: str | None, upcoming: str | None) -> None:
    def text(seconds: float | None) -> str | None:
        return None if seconds in (None, float("inf")) else f"{datetime.fromtimestamp(seconds, UTC):%Y-%m-%dT%H:%M}"

    metadata = {"creationTimestamp": "2026-01-01T00:00:00Z"}
    cron_job = {"metadata": metadata, "spec": {"schedule": schedule, "timeZone": zone}, "status": {}}
    assert tuple(map(text, run_times(cron_job, seconds_of(f"{now}Z")))) == (due, upcoming)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("fate", "limit"), [("succeed", "successfulJobsHistoryLimit"), ("fail", "failedJobsHistoryLimit")]
)
def test_the_history_limit_deletes_the_oldest_jobs(cluster: Server, fate: str, limit: str) -> None:
    def job_names() -> list[str]:
        return [job["metadata"]["name"] for job in cluster.list("Job")]

    hour = (cluster.simulation.now().hour + 12) % 24
    start(cluster, "CronJob/report", {"fate": fate}, spec={"schedule": f"0 {hour} * * *", limit: 2})
    cluster.simulation.advance(timedelta(days=2))
    _oldest, second = job_names()
    cluster.simulation.advance(timedelta(days=1))
    kept, third = job_names()
    assert kept == second < third
