name: work-queue
shows: A Job without completions starts no pod after the first success, and completes when the others have finished.
compare: [Job, Pod]
steps:
  - create: Job/work
    spec: {parallelism: 3}
    pod: {fate: running}
  - check: three pods run
  - fate: {pods: job-name=work, count: 1}
    to: succeed
  - check: two pods still run
  - fate: {pods: job-name=work, where: phase=Running, count: 2}
    to: succeed
  - check: the Job is complete
---
name: no-retries
shows: With backoffLimit 0, the first failed pod fails the Job and stops the other pods.
compare: [Job, Pod]
steps:
  - create: Job/work
    spec: {completions: 2, parallelism: 2, backoffLimit: 0}
    pod: {fate: running}
  - check: two pods run
  - fate: {pods: job-name=work, count: 1}
    to: fail
  - check: the Job has failed
---
name: retry-succeeds
shows: A Job replaces a failed pod, and completes with the failure on record.
compare: [Job, Pod]
steps:
  - create: Job/work
    pod: {fate: running}
  - check: one pod runs
  - fate: {pods: job-name=work}
    to: fail
  - check: a second pod runs
    takes: 12
  - fate: {pods: job-name=work, where: phase=Running}
    to: succeed
  - check: the Job is complete
---
name: restart-on-failure
shows: With restartPolicy OnFailure, restarts count towards backoffLimit, and the pod is deleted when the Job fails.
compare: [Job, Pod]
steps:
  - create: Job/strict
    spec: {backoffLimit: 1}
    pod: {restartPolicy: OnFailure, fate: fail}
  - create: Job/patient
    pod: {restartPolicy: OnFailure, fate: fail}
  - check: one Job has failed and the other is still active
    takes: 2
  - fate: {pods: job-name=patient}
    to: succeed
  - check: the other completes with its first pod
---
name: indexed-progress
shows: An Indexed Job starts the lowest indexes first and lists the completed ones as ranges.
compare: [Job, Pod]
steps:
  - create: Job/work
    spec: {completionMode: Indexed, completions: 6, parallelism: 5}
    pod: {fate: running}
  - check: five indexes run
  - fate: {pods: "batch.kubernetes.io/job-completion-index in (0,1,2,4)", count: 4}
    to: succeed
  - check: indexes 3 and 5 run
---
name: backoff-limit-per-index
shows: With backoffLimitPerIndex, a failed index does not stop the others, and fails the Job at the end.
compare: [Job, Pod]
steps:
  - create: Job/work
    spec: {completionMode: Indexed, completions: 3, parallelism: 3, backoffLimitPerIndex: 0}
    pod: {fate: running}
  - check: three indexes run
  - fate: {pods: batch.kubernetes.io/job-completion-index=1}
    to: fail
  - check: two indexes still run
  - fate: {pods: job-name=work, where: phase=Running, count: 2}
    to: succeed
  - check: the Job has failed
---
name: created-suspended
shows: A suspended Job has no pods and no start time until it is resumed.
compare: [Job, Pod]
steps:
  - create: Job/work
    spec: {suspend: true}
  - check: the Job is suspended
  - patch: Job/work
    spec: {suspend: false}
  - check: the Job is complete
---
name: suspend-while-running
shows: Suspending a Job deletes its running pods without counting them as failed.
compare: [Job, Pod]
steps:
  - create: Job/work
    spec: {completions: 2, parallelism: 2, backoffLimit: 0}
    pod: {fate: running}
  - check: two pods run
  - patch: Job/work
    spec: {suspend: true}
  - check: no pod remains
  - patch: Job/work
    spec: {suspend: false}
  - check: two new pods run
    events: [Suspended, Resumed]
---
name: time-to-live
shows: ttlSecondsAfterFinished deletes a finished Job with its pods, and counts from the end of the Job.
compare: [Job, Pod]
steps:
  - create: Job/short
    spec: {ttlSecondsAfterFinished: 0}
    pod: {fate: running}
  - create: Job/long
    spec: {ttlSecondsAfterFinished: 500}
  - check: the running Job and the Job with time left both exist
  - fate: {pods: job-name=short}
    to: succeed
  - check: the Job without time left is gone
---
name: failure-policy-exit-code
shows: A FailJob rule fails a Job at once if the exit code matches, and is passed over otherwise.
compare: [Job, Pod]
steps:
  - create: Job/matching
    spec: {podFailurePolicy: {rules: [{action: FailJob, onExitCodes: {operator: In, values: [1]}}]}}
    pod: {fate: fail}
  - create: Job/other
    spec:
      backoffLimit: 0
      podFailurePolicy: {rules: [{action: FailJob, onExitCodes: {operator: In, values: [42]}}]}
    pod: {fate: fail}
  - check: the Jobs fail for different reasons
---
name: failure-policy-ignores-eviction
shows: A rule that ignores DisruptionTarget keeps an eviction from counting as a failure.
compare: [Job, Pod]
steps:
  - create: Job/work
    spec:
      backoffLimit: 0
      podFailurePolicy: {rules: [{action: Ignore, onPodConditions: [{type: DisruptionTarget}]}]}
    pod: {fate: running}
  - create: Job/plain
    spec: {backoffLimit: 0}
    pod: {fate: running}
  - check: each Job has a running pod
  - evict: {pods: job-name, count: 2}
  - check: the Job with the rule has a new pod and the other has failed
    takes: 12
---
name: success-policy
shows: A success policy completes a Job when its leader succeeds, and removes the other pods.
compare: [Job, Pod]
steps:
  - create: Job/work
    spec: {completionMode: Indexed, completions: 3, parallelism: 3, successPolicy: {rules: [{succeededIndexes: "0"}]}}
    pod: {fate: running}
  - check: three indexes run
  - fate: {pods: batch.kubernetes.io/job-completion-index=2}
    to: succeed
  - check: another index is not enough
  - fate: {pods: batch.kubernetes.io/job-completion-index=0}
    to: succeed
  - check: the Job is complete
---
name: managed-by
shows: A Job that names another controller in managedBy is left alone.
compare: [Job, Pod]
steps:
  - create: Job/theirs
    spec: {managedBy: example.com/queue}
  - create: Job/ours
    spec: {managedBy: kubernetes.io/job-controller}
    pod: {fate: pending}
  - check: only one Job has a pod, which is active but not ready
---
name: completions-in-turn
shows: A Job runs its completions within its parallelism.
compare: [Job, Pod]
steps:
  - create: Job/work
    spec: {completions: 5, parallelism: 2}
  - check: five pods have succeeded
    takes: 5
    events: [Completed, SuccessfulCreate]
    fields: {Pod: [metadata.finalizers], Job: [status.uncountedTerminatedPods]}
---
name: deleted-pod-counts
shows: A deleted pod counts as failed.
compare: [Job, Pod]
steps:
  - create: Job/work
    spec: {backoffLimit: 0}
    pod: {fate: running}
  - check: one pod runs
    fields: {Pod: [metadata.finalizers]}
  - delete: {pods: job-name=work}
  - check: the Job has failed
    events: [BackoffLimitExceeded]
---
name: backoff-limit
shows: A Job fails when it has one more failure than backoffLimit.
compare: [Job, Pod]
steps:
  - create: Job/work
    spec: {backoffLimit: 1}
    pod: {fate: fail}
  - check: two pods have failed
    takes: 14
---
name: active-deadline
shows: A Job that exceeds activeDeadlineSeconds fails, and its pods are deleted.
compare: [Job, Pod]
steps:
  - create: Job/work
    spec: {activeDeadlineSeconds: 2, completions: 2, parallelism: 2}
    pod: {fate: running}
  - check: the Job has failed
    takes: 5
---
name: lower-parallelism
shows: Lowering the parallelism deletes pods without counting them as failed.
compare: [Job, Pod]
steps:
  - create: Job/work
    spec: {completions: 4, parallelism: 3, backoffLimit: 0}
    pod: {fate: running}
  - check: three pods run
  - patch: Job/work
    spec: {parallelism: 1}
  - check: one pod runs
  - delete: Job/work
    propagation: Orphan
  - check: the pod has lost its finalizer
    fields: {Pod: [metadata.finalizers]}
---
name: indexed-identity
shows: The pods of an Indexed Job know their index.
compare: [Job, Pod]
fields: {Pod: [spec.hostname, spec.containers.0.env, metadata.annotations]}
steps:
  - create: Job/work
    spec: {completionMode: Indexed, completions: 2, parallelism: 2}
  - check: both indexes are complete
    takes: 2
---
name: retry-per-index
shows: With backoffLimitPerIndex, an index is retried before it fails.
compare: [Job, Pod]
fields: {Pod: [metadata.annotations]}
steps:
  - create: Job/work
    spec: {completionMode: Indexed, completions: 1, backoffLimitPerIndex: 1}
    pod: {fate: fail}
  - check: the index has failed twice
    takes: 14
---
name: max-failed-indexes
shows: A Job fails when more indexes have failed than maxFailedIndexes allows.
compare: [Job, Pod]
steps:
  - create: Job/work
    spec: {completionMode: Indexed, completions: 3, parallelism: 3, backoffLimitPerIndex: 0, maxFailedIndexes: 0}
    pod: {fate: running}
  - check: three indexes run
  - fate: {pods: batch.kubernetes.io/job-completion-index=0}
    to: fail
  - check: the Job has failed
    takes: 2
---
name: elastic
shows: An Indexed Job can shrink.
compare: [Job, Pod]
steps:
  - create: Job/work
    spec: {completionMode: Indexed, completions: 3, parallelism: 3}
    pod: {fate: running}
  - check: three indexes run
  - patch: Job/work
    spec: {completions: 2, parallelism: 2}
  - check: two indexes run
---
name: nothing-to-do
shows: A Job without completions is complete at once, and one without parallelism waits.
compare: [Job, Pod]
steps:
  - create: Job/empty
    spec: {completions: 0}
  - create: Job/idle
    spec: {completions: 1, parallelism: 0}
  - check: there are no pods
