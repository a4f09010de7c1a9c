# To avoid waiting, these schedules are yearly, and a run is made overdue by setting lastScheduleTime to the past.
name: missed-run
shows: A CronJob starts one Job for its most recent missed run, and records the success.
compare: [CronJob, Job]
steps:
  - create: CronJob/report
    spec: {schedule: "0 0 1 1 *", jobTemplate: {metadata: {labels: {team: sales}}}}
    pod: {fate: running}
  - patch: CronJob/report
    subresource: status
    status: {lastScheduleTime: "2020-01-01T00:00:00Z"}
  - check: one Job is active
    fields: {Job: [metadata.labels, metadata.annotations]}
  - fate: {pods: app=report}
    to: succeed
  - check: the Job is complete
---
name: suspend
shows: A suspended CronJob starts no Job, and catches up when it is resumed.
compare: [CronJob, Job]
steps:
  - create: CronJob/report
    spec: {schedule: "0 0 1 1 *", suspend: true}
  - patch: CronJob/report
    subresource: status
    status: {lastScheduleTime: "2020-01-01T00:00:00Z"}
  - check: there is no Job
  - patch: CronJob/report
    spec: {suspend: false}
  - check: one Job is complete
  - delete: CronJob/report
  - check: the Job goes with the CronJob
---
name: starting-deadline
shows: A run that is later than startingDeadlineSeconds is skipped.
compare: [CronJob, Job]
steps:
  - create: CronJob/strict
    spec: {schedule: "0 0 1 1 *", startingDeadlineSeconds: 10}
  - create: CronJob/lenient
    spec: {schedule: "0 0 1 1 *", startingDeadlineSeconds: 40000000}
  - patch: CronJob/strict
    subresource: status
    status: {lastScheduleTime: "2020-01-01T00:00:00Z"}
  - patch: CronJob/lenient
    subresource: status
    status: {lastScheduleTime: "2020-01-01T00:00:00Z"}
  - check: only the lenient CronJob has a Job
---
name: history
shows: A CronJob deletes finished Jobs beyond its history limits.
compare: [CronJob, Job]
steps:
  - create: CronJob/report
    spec: {schedule: "0 0 1 1 *", successfulJobsHistoryLimit: 0, timeZone: Asia/Tokyo}
  - patch: CronJob/report
    subresource: status
    status: {lastScheduleTime: "2020-01-01T00:00:00Z"}
  - check: the Job is gone
    takes: 3
---
name: concurrency
shows: Forbid skips a run while a Job is active, Replace replaces the Job, and Allow adds one.
compare: [CronJob, Job]
steps:
  - {create: CronJob/forbid, spec: {schedule: "0 0 1 1 *", concurrencyPolicy: Forbid}, pod: {fate: running}}
  - {create: CronJob/replace, spec: {schedule: "0 0 1 1 *", concurrencyPolicy: Replace}, pod: {fate: running}}
  - {create: CronJob/allow, spec: {schedule: "0 0 1 1 *"}, pod: {fate: running}}
  - {patch: CronJob/forbid, subresource: status, status: {lastScheduleTime: "2020-01-01T00:00:00Z"}}
  - {patch: CronJob/replace, subresource: status, status: {lastScheduleTime: "2020-01-01T00:00:00Z"}}
  - {patch: CronJob/allow, subresource: status, status: {lastScheduleTime: "2020-01-01T00:00:00Z"}}
  - check: each has a Job
  - {patch: CronJob/forbid, spec: {schedule: "1 0 1 1 *"}}
  - {patch: CronJob/replace, spec: {schedule: "1 0 1 1 *"}}
  - {patch: CronJob/allow, spec: {schedule: "1 0 1 1 *"}}
  - check: a new schedule alone starts no Job
  - {patch: CronJob/forbid, metadata: {labels: {changed: again}}}
  - {patch: CronJob/replace, metadata: {labels: {changed: again}}}
  - {patch: CronJob/allow, metadata: {labels: {changed: again}}}
  - check: only one has two Jobs
    events: [JobAlreadyActive, SuccessfulDelete]
