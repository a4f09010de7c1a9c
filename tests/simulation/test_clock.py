"""Advancing the clock."""

import asyncio
from datetime import UTC, datetime, timedelta

import pytest

from crdkit.simulation import clock
from crdkit.testing import Server
from tests.support.simulation.cluster import conditions, start, status

pytestmark = pytest.mark.slow


def test_progress_deadline(cluster: Server) -> None:
    start(cluster, "Deployment/web", {"fate": "pending"})
    cluster.simulation.advance(300)
    assert conditions(cluster, "Deployment/web")["Progressing"].startswith("True")
    cluster.simulation.advance(302)
    assert conditions(cluster, "Deployment/web")["Progressing"] == "False/ProgressDeadlineExceeded"


def test_back_off_doubles_until_the_job_fails_and_expires(cluster: Server) -> None:
    start(cluster, "Job/work", {"fate": "fail"}, spec={"ttlSecondsAfterFinished": 86400})
    cluster.simulation.advance(timedelta(hours=1))
    assert status(cluster, "Job/work")["failed"] == 7
    created = sorted(datetime.fromisoformat(pod["metadata"]["creationTimestamp"]) for pod in cluster.list("Pod"))
    assert (created[-1] - created[0]).total_seconds() >= 10 + 20 + 40 + 80 + 160 + 320
    cluster.simulation.advance(timedelta(days=1))
    assert cluster.list("Job") == cluster.list("Pod") == []


def test_nightly_cron_job_runs_once_for_each_night(cluster: Server) -> None:
    cluster.simulation.advance(timedelta(days=30))
    hour = (cluster.simulation.now().hour + 12) % 24
    start(cluster, "CronJob/report", spec={"schedule": f"0 {hour} * * *", "successfulJobsHistoryLimit": 9})
    assert cluster.list("Job") == []
    cluster.simulation.advance(timedelta(days=5))
    assert [job["status"]["succeeded"] for job in cluster.list("Job")] == [1] * 5


def test_timestamps_follow_the_clock_of_their_own_server_until_a_reset(cluster: Server, apiserver: Server) -> None:
    def lead(server: Server) -> int:
        (created,) = server.apply({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "a"}})
        ahead = datetime.fromisoformat(created["metadata"]["creationTimestamp"]) - datetime.now(UTC)
        return round(ahead / timedelta(days=1))

    cluster.simulation.advance(timedelta(days=3))
    assert (lead(cluster), lead(apiserver)) == (3, 0)
    cluster.reset()
    assert lead(cluster) == 0


@pytest.mark.parametrize("seconds", [-1, float("nan"), 1e300])
def test_clock_only_moves_forward_within_bounds(cluster: Server, seconds: float) -> None:
    with pytest.raises(ValueError, match="can only move forward"):
        cluster.simulation.advance(seconds)


async def test_endless_timers_stop_the_clock_with_an_error() -> None:
    ticking = clock.Clock()

    def tick() -> None:
        ticking.call_at("tick", ticking.now() + 60, tick)

    tick()
    with pytest.raises(ValueError, match="advance it in smaller steps"):
        await ticking.advance(1e9, lambda: asyncio.sleep(0))
    ticking.cancel_all()
