"""The CronJob controller, which creates Jobs on a schedule and deletes old ones.

See https://kubernetes.io/docs/concepts/workloads/controllers/cron-jobs/.
"""

from collections.abc import Iterator, Sequence
from datetime import UTC, date, datetime, timedelta, tzinfo
from itertools import product
from typing import Final, override
from zoneinfo import ZoneInfo

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.controllers.events import reference
from crdkit.apiserver.resources.batch.schedule import Schedule, parse_schedule
from crdkit.apiserver.storage.types import Event
from crdkit.simulation.controllers.job_progress import final_condition
from crdkit.simulation.objects import (
    CRON_JOB,
    JOB,
    child_metadata,
    is_deleted,
    name_of,
    namespace_of,
    seconds_of,
    timestamp_of,
    uid_of,
    with_annotations,
)
from crdkit.simulation.reconciler import Reconciler

_SEARCH_DAYS: Final = 8 * 366
"""Leap days can be eight years apart."""
_SCHEDULED_AT: Final = "batch.kubernetes.io/cronjob-scheduled-timestamp"


def _zone(cron_job: JsonObject) -> tzinfo:
    return ZoneInfo(name) if (name := cron_job["spec"].get("timeZone")) else UTC


def _times_on(schedule: Schedule, day: date, zone: tzinfo) -> Iterator[float]:
    """Yield the times of a schedule on one day, except those that the change to daylight saving time skips."""
    for hour, minute in product(schedule.hours, schedule.minutes) if schedule.includes(day) else ():
        moment = datetime(day.year, day.month, day.day, hour, minute, tzinfo=zone).timestamp()
        if datetime.fromtimestamp(moment, zone).hour == hour:
            yield moment


def run_times(cron_job: JsonObject, now: float) -> tuple[float | None, float]:
    """Return the time of the latest run that a CronJob has yet to start, if any, and that of its next run."""
    spec, zone = cron_job["spec"], _zone(cron_job)
    schedule = parse_schedule(spec["schedule"])
    last = seconds_of(cron_job["status"].get("lastScheduleTime") or cron_job["metadata"]["creationTimestamp"])
    if isinstance(schedule, int):
        latest = last + (now - last) // schedule * schedule
        upcoming = latest + schedule
    else:
        today = datetime.fromtimestamp(now, zone).date()
        past = (_times_on(schedule, today - timedelta(days), zone) for days in range(_SEARCH_DAYS))
        latest = next(filter(None, (max((moment for moment in day if moment <= now), default=0) for day in past)), last)
        future = (
            moment for days in range(_SEARCH_DAYS) for moment in _times_on(schedule, today + timedelta(days), zone)
        )
        upcoming = next((moment for moment in future if moment > now), float("inf"))
    is_due = latest > last and int(now) - latest <= spec.get("startingDeadlineSeconds", float("inf"))
    return latest if is_due else None, upcoming


def build_job(cron_job: JsonObject, scheduled: float) -> JsonObject:
    """Return the Job for the run of a CronJob at the time ``scheduled``."""
    moment = datetime.fromtimestamp(scheduled, _zone(cron_job)).isoformat().replace("+00:00", "Z")
    template = with_annotations(cron_job["spec"]["jobTemplate"], {_SCHEDULED_AT: moment})
    name = f"{name_of(cron_job)}-{int(scheduled // 60)}"
    return {"metadata": child_metadata(cron_job, template, name=name), "spec": template["spec"]}


def expired_jobs(cron_job: JsonObject, jobs: Sequence[JsonObject]) -> Iterator[JsonObject]:
    """Yield the finished Jobs of a CronJob that exceed its history limits."""
    for outcome, limit in (("Complete", "successfulJobsHistoryLimit"), ("Failed", "failedJobsHistoryLimit")):
        finished = [job for job in jobs if final_condition(job).get("type") == outcome and not is_deleted(job)]
        finished.sort(key=lambda job: (job["status"].get("startTime", ""), name_of(job)))
        yield from finished[: max(len(finished) - cron_job["spec"][limit], 0)]


def status_of(cron_job: JsonObject, jobs: Sequence[JsonObject]) -> JsonObject:
    """Return the status of a CronJob without the Jobs that have ended, and with the time of the last success."""
    status: JsonObject = cron_job["status"]
    running = {uid_of(job) for job in jobs if not final_condition(job)}
    successes = [status.get("lastSuccessfulTime"), *(job["status"].get("completionTime") for job in jobs)]
    active = [link for link in status.get("active", ()) if link.get("uid") in running]
    return status | {"active": active, "lastSuccessfulTime": max(filter(None, successes), default=None)}


class CronJobController(Reconciler):
    """Starts the Jobs of CronJobs."""

    kind, component = CRON_JOB, "cronjob-controller"

    @override
    def setup(self) -> None:
        self.watch(JOB, lambda job: [self.informers.controller(job, (CRON_JOB,))])
        self.objects.handlers.append(self._on_change)

    @override
    def on_event(self, event: Event) -> None:
        if event.previous is None:  # `_on_change` handles the others.
            super().on_event(event)

    def _on_change(self, old: JsonObject | None, new: JsonObject | None) -> None:
        """Reconcile a changed CronJob. After a change of schedule, wait for its next run, as a real cluster does."""
        if old and new and any(old["spec"].get(name) != new["spec"].get(name) for name in ("schedule", "timeZone")):
            self.wake_at(new, run_times(new, self.clock.now())[1])
        elif old:
            self.queue.add(self.key_of(old))

    @override
    async def sync_object(self, obj: JsonObject) -> None:
        jobs = self.informers[JOB].controlled_by(obj)
        for job in jobs:
            if final_condition(job) and any(link.get("uid") == uid_of(job) for link in obj["status"].get("active", ())):
                message = f"Saw completed job: {name_of(job)}, condition: {final_condition(job)['type']}"
                self.notify(obj, "SawCompletedJob", message)
        obj = await self.update_status(CRON_JOB, obj, status_of(obj, jobs))
        for job in expired_jobs(obj, jobs):
            await self._delete_job(obj, job)
        if is_deleted(obj) or obj["spec"]["suspend"]:
            return
        due, upcoming = run_times(obj, self.clock.now())
        self.wake_at(obj, upcoming)
        if due is not None:
            await self._start(obj, build_job(obj, due), due)

    async def _start(self, obj: JsonObject, job: JsonObject, scheduled: float) -> None:
        policy, active = obj["spec"]["concurrencyPolicy"], obj["status"].get("active", [])
        if active and policy == "Forbid":
            message = "Not starting job because prior execution is running and concurrency policy is Forbid"
            self.notify(obj, "JobAlreadyActive", message)
            return
        jobs = self.informers[JOB]
        if policy == "Replace":
            for previous in filter(None, [jobs.get(namespace_of(obj), link.get("name", "")) for link in active]):
                await self._delete_job(obj, previous)
            active = []
        # The Job exists already if the last attempt could not update the status.
        created = jobs.get(namespace_of(obj), name_of(job)) or await self.create(JOB, job)
        self.notify(obj, "SuccessfulCreate", f"Created job {name_of(created)}")
        active = [link for link in active if link.get("uid") != uid_of(created)] + [reference(created)]
        status = obj["status"] | {"active": active, "lastScheduleTime": timestamp_of(scheduled)}
        await self.update_status(CRON_JOB, obj, status)

    async def _delete_job(self, cron_job: JsonObject, job: JsonObject) -> None:
        await self.delete(JOB, job)
        self.notify(cron_job, "SuccessfulDelete", f"Deleted job {name_of(job)}")
