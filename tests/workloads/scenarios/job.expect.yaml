# Written by run.py --record.
work-queue:
  three pods run:
  - Job work active=3 ready=3 startTime=*
  - Pod work-* owner=Job/work image=app:1 node=crdkit phase=Running ready (x3)
  two pods still run:
  - Job work active=2 ready=2 succeeded=1 startTime=*
  - Pod work-* owner=Job/work image=app:1 node=crdkit phase=Running ready kept (x2)
  - Pod work-* owner=Job/work image=app:1 node=crdkit phase=Succeeded kept
  the Job is complete:
  - Job work succeeded=3 Complete=True/CompletionsReached SuccessCriteriaMet=True/CompletionsReached startTime=* completionTime=*
  - Pod work-* owner=Job/work image=app:1 node=crdkit phase=Succeeded kept (x3)

no-retries:
  two pods run:
  - Job work active=2 ready=2 startTime=*
  - Pod work-* owner=Job/work image=app:1 node=crdkit phase=Running ready (x2)
  the Job has failed:
  - Job work failed=2 Failed=True/BackoffLimitExceeded FailureTarget=True/BackoffLimitExceeded startTime=*
  - Pod work-* owner=Job/work image=app:1 node=crdkit phase=Failed exitCode=1 kept

retry-succeeds:
  one pod runs:
  - Job work active=1 ready=1 startTime=*
  - Pod work-* owner=Job/work image=app:1 node=crdkit phase=Running ready
  a second pod runs:
  - Job work active=1 failed=1 ready=1 startTime=*
  - Pod work-* owner=Job/work image=app:1 node=crdkit phase=Failed exitCode=1 kept
  - Pod work-* owner=Job/work image=app:1 node=crdkit phase=Running ready
  the Job is complete:
  - Job work failed=1 succeeded=1 Complete=True/CompletionsReached SuccessCriteriaMet=True/CompletionsReached startTime=* completionTime=*
  - Pod work-* owner=Job/work image=app:1 node=crdkit phase=Failed exitCode=1 kept
  - Pod work-* owner=Job/work image=app:1 node=crdkit phase=Succeeded kept

restart-on-failure:
  one Job has failed and the other is still active:
  - Job patient active=1 startTime=*
  - Job strict failed=1 Failed=True/BackoffLimitExceeded FailureTarget=True/BackoffLimitExceeded startTime=*
  - Pod patient-* owner=Job/patient image=app:1 node=crdkit phase=Running waiting=CrashLoopBackOff restarted
  the other completes with its first pod:
  - Job patient succeeded=1 Complete=True/CompletionsReached SuccessCriteriaMet=True/CompletionsReached startTime=* completionTime=*
  - Job strict failed=1 Failed=True/BackoffLimitExceeded FailureTarget=True/BackoffLimitExceeded startTime=*
  - Pod patient-* owner=Job/patient image=app:1 node=crdkit phase=Succeeded restarted kept

indexed-progress:
  five indexes run:
  - Job work active=5 ready=5 startTime=*
  - Pod work-0-* owner=Job/work image=app:1 node=crdkit phase=Running ready
  - Pod work-1-* owner=Job/work image=app:1 node=crdkit phase=Running ready
  - Pod work-2-* owner=Job/work image=app:1 node=crdkit phase=Running ready
  - Pod work-3-* owner=Job/work image=app:1 node=crdkit phase=Running ready
  - Pod work-4-* owner=Job/work image=app:1 node=crdkit phase=Running ready
  indexes 3 and 5 run:
  - Job work active=2 ready=2 succeeded=4 completedIndexes=0-2,4 startTime=*
  - Pod work-0-* owner=Job/work image=app:1 node=crdkit phase=Succeeded kept
  - Pod work-1-* owner=Job/work image=app:1 node=crdkit phase=Succeeded kept
  - Pod work-2-* owner=Job/work image=app:1 node=crdkit phase=Succeeded kept
  - Pod work-3-* owner=Job/work image=app:1 node=crdkit phase=Running ready kept
  - Pod work-4-* owner=Job/work image=app:1 node=crdkit phase=Succeeded kept
  - Pod work-5-* owner=Job/work image=app:1 node=crdkit phase=Running ready

backoff-limit-per-index:
  three indexes run:
  - Job work active=3 ready=3 startTime=*
  - Pod work-0-* owner=Job/work image=app:1 node=crdkit phase=Running ready
  - Pod work-1-* owner=Job/work image=app:1 node=crdkit phase=Running ready
  - Pod work-2-* owner=Job/work image=app:1 node=crdkit phase=Running ready
  two indexes still run:
  - Job work active=2 failed=1 ready=2 failedIndexes=1 startTime=*
  - Pod work-0-* owner=Job/work image=app:1 node=crdkit phase=Running ready kept
  - Pod work-1-* owner=Job/work image=app:1 node=crdkit phase=Failed exitCode=1 kept
  - Pod work-2-* owner=Job/work image=app:1 node=crdkit phase=Running ready kept
  the Job has failed:
  - Job work failed=1 succeeded=2 Failed=True/FailedIndexes FailureTarget=True/FailedIndexes completedIndexes=0,2 failedIndexes=1 startTime=*
  - Pod work-0-* owner=Job/work image=app:1 node=crdkit phase=Succeeded kept
  - Pod work-1-* owner=Job/work image=app:1 node=crdkit phase=Failed exitCode=1 kept
  - Pod work-2-* owner=Job/work image=app:1 node=crdkit phase=Succeeded kept

created-suspended:
  the Job is suspended:
  - Job work Suspended=True/JobSuspended
  the Job is complete:
  - Job work succeeded=1 Complete=True/CompletionsReached SuccessCriteriaMet=True/CompletionsReached Suspended=False/JobResumed startTime=* completionTime=*
  - Pod work-* owner=Job/work image=app:1 node=crdkit phase=Succeeded

suspend-while-running:
  two pods run:
  - Job work active=2 ready=2 startTime=*
  - Pod work-* owner=Job/work image=app:1 node=crdkit phase=Running ready (x2)
  no pod remains:
  - Job work Suspended=True/JobSuspended
  two new pods run:
  - Job work active=2 ready=2 Suspended=False/JobResumed startTime=*
  - Pod work-* owner=Job/work image=app:1 node=crdkit phase=Running ready (x2)
  - Event Resumed type=Normal on=Job
  - Event Suspended type=Normal on=Job

time-to-live:
  the running Job and the Job with time left both exist:
  - Job long succeeded=1 Complete=True/CompletionsReached SuccessCriteriaMet=True/CompletionsReached startTime=* completionTime=*
  - Job short active=1 ready=1 startTime=*
  - Pod long-* owner=Job/long image=app:1 node=crdkit phase=Succeeded
  - Pod short-* owner=Job/short image=app:1 node=crdkit phase=Running ready
  the Job without time left is gone:
  - Job long succeeded=1 Complete=True/CompletionsReached SuccessCriteriaMet=True/CompletionsReached startTime=* completionTime=*
  - Pod long-* owner=Job/long image=app:1 node=crdkit phase=Succeeded kept

failure-policy-exit-code:
  the Jobs fail for different reasons:
  - Job matching failed=1 Failed=True/PodFailurePolicy FailureTarget=True/PodFailurePolicy startTime=*
  - Job other failed=1 Failed=True/BackoffLimitExceeded FailureTarget=True/BackoffLimitExceeded startTime=*
  - Pod matching-* owner=Job/matching image=app:1 node=crdkit phase=Failed exitCode=1
  - Pod other-* owner=Job/other image=app:1 node=crdkit phase=Failed exitCode=1

failure-policy-ignores-eviction:
  each Job has a running pod:
  - Job plain active=1 ready=1 startTime=*
  - Job work active=1 ready=1 startTime=*
  - Pod plain-* owner=Job/plain image=app:1 node=crdkit phase=Running ready
  - Pod work-* owner=Job/work image=app:1 node=crdkit phase=Running ready
  the Job with the rule has a new pod and the other has failed:
  - Job plain failed=1 Failed=True/BackoffLimitExceeded FailureTarget=True/BackoffLimitExceeded startTime=*
  - Job work active=1 ready=1 startTime=*
  - Pod work-* owner=Job/work image=app:1 node=crdkit phase=Running ready

success-policy:
  three indexes run:
  - Job work active=3 ready=3 startTime=*
  - Pod work-0-* owner=Job/work image=app:1 node=crdkit phase=Running ready
  - Pod work-1-* owner=Job/work image=app:1 node=crdkit phase=Running ready
  - Pod work-2-* owner=Job/work image=app:1 node=crdkit phase=Running ready
  another index is not enough:
  - Job work active=2 ready=2 succeeded=1 completedIndexes=2 startTime=*
  - Pod work-0-* owner=Job/work image=app:1 node=crdkit phase=Running ready kept
  - Pod work-1-* owner=Job/work image=app:1 node=crdkit phase=Running ready kept
  - Pod work-2-* owner=Job/work image=app:1 node=crdkit phase=Succeeded kept
  the Job is complete:
  - Job work succeeded=2 Complete=True/SuccessPolicy SuccessCriteriaMet=True/SuccessPolicy completedIndexes=0,2 startTime=* completionTime=*
  - Pod work-0-* owner=Job/work image=app:1 node=crdkit phase=Succeeded kept
  - Pod work-2-* owner=Job/work image=app:1 node=crdkit phase=Succeeded kept

managed-by:
  only one Job has a pod, which is active but not ready:
  - Job ours active=1 startTime=*
  - Job theirs
  - Pod ours-* owner=Job/ours image=app:1 node=crdkit phase=Pending waiting=ContainerCreating

completions-in-turn:
  five pods have succeeded:
  - Job work succeeded=5 Complete=True/CompletionsReached SuccessCriteriaMet=True/CompletionsReached startTime=* completionTime=*
  - Pod work-* owner=Job/work image=app:1 node=crdkit phase=Succeeded (x5)
  - Event Completed type=Normal on=Job
  - Event SuccessfulCreate type=Normal on=Job

deleted-pod-counts:
  one pod runs:
  - Job work active=1 ready=1 startTime=*
  - Pod work-* owner=Job/work image=app:1 node=crdkit phase=Running ready metadata.finalizers=["batch.kubernetes.io/job-tracking"]
  the Job has failed:
  - Job work failed=1 Failed=True/BackoffLimitExceeded FailureTarget=True/BackoffLimitExceeded startTime=*
  - Event BackoffLimitExceeded type=Warning on=Job

backoff-limit:
  two pods have failed:
  - Job work failed=2 Failed=True/BackoffLimitExceeded FailureTarget=True/BackoffLimitExceeded startTime=*
  - Pod work-* owner=Job/work image=app:1 node=crdkit phase=Failed exitCode=1 (x2)

active-deadline:
  the Job has failed:
  - Job work failed=2 Failed=True/DeadlineExceeded FailureTarget=True/DeadlineExceeded startTime=*

lower-parallelism:
  three pods run:
  - Job work active=3 ready=3 startTime=*
  - Pod work-* owner=Job/work image=app:1 node=crdkit phase=Running ready (x3)
  one pod runs:
  - Job work active=1 ready=1 startTime=*
  - Pod work-* owner=Job/work image=app:1 node=crdkit phase=Running ready kept
  the pod has lost its finalizer:
  - Pod work-* image=app:1 node=crdkit phase=Running ready kept

indexed-identity:
  both indexes are complete:
  - Job work succeeded=2 Complete=True/CompletionsReached SuccessCriteriaMet=True/CompletionsReached completedIndexes=0,1 startTime=* completionTime=*
  - Pod work-0-* owner=Job/work image=app:1 node=crdkit phase=Succeeded spec.hostname=work-0 spec.containers.0.env=[{"name":"JOB_COMPLETION_INDEX","valueFrom":{"fieldRef":{"apiVersion":"v1","fieldPath":"metadata.labels['batch.kubernetes.io/job-completion-index']"}}}] metadata.annotations={"batch.kubernetes.io/job-completion-index":"0"}
  - Pod work-1-* owner=Job/work image=app:1 node=crdkit phase=Succeeded spec.hostname=work-1 spec.containers.0.env=[{"name":"JOB_COMPLETION_INDEX","valueFrom":{"fieldRef":{"apiVersion":"v1","fieldPath":"metadata.labels['batch.kubernetes.io/job-completion-index']"}}}] metadata.annotations={"batch.kubernetes.io/job-completion-index":"1"}

retry-per-index:
  the index has failed twice:
  - Job work failed=2 Failed=True/FailedIndexes FailureTarget=True/FailedIndexes failedIndexes=0 startTime=*
  - Pod work-0-* owner=Job/work image=app:1 node=crdkit phase=Failed exitCode=1 metadata.annotations={"batch.kubernetes.io/job-completion-index":"0","batch.kubernetes.io/job-index-failure-count":"0","crdkit/simulate":"fail"}
  - Pod work-0-* owner=Job/work image=app:1 node=crdkit phase=Failed exitCode=1 metadata.annotations={"batch.kubernetes.io/job-completion-index":"0","batch.kubernetes.io/job-index-failure-count":"1","crdkit/simulate":"fail"}

max-failed-indexes:
  three indexes run:
  - Job work active=3 ready=3 startTime=*
  - Pod work-0-* owner=Job/work image=app:1 node=crdkit phase=Running ready
  - Pod work-1-* owner=Job/work image=app:1 node=crdkit phase=Running ready
  - Pod work-2-* owner=Job/work image=app:1 node=crdkit phase=Running ready
  the Job has failed:
  - Job work failed=3 Failed=True/MaxFailedIndexesExceeded FailureTarget=True/MaxFailedIndexesExceeded failedIndexes=0 startTime=*
  - Pod work-0-* owner=Job/work image=app:1 node=crdkit phase=Failed exitCode=1 kept

elastic:
  three indexes run:
  - Job work active=3 ready=3 startTime=*
  - Pod work-0-* owner=Job/work image=app:1 node=crdkit phase=Running ready
  - Pod work-1-* owner=Job/work image=app:1 node=crdkit phase=Running ready
  - Pod work-2-* owner=Job/work image=app:1 node=crdkit phase=Running ready
  two indexes run:
  - Job work active=2 ready=2 startTime=*
  - Pod work-0-* owner=Job/work image=app:1 node=crdkit phase=Running ready kept
  - Pod work-1-* owner=Job/work image=app:1 node=crdkit phase=Running ready kept

nothing-to-do:
  there are no pods:
  - Job empty Complete=True/CompletionsReached SuccessCriteriaMet=True/CompletionsReached startTime=* completionTime=*
  - Job idle startTime=*
