# Written by run.py --record.
missed-run:
  one Job is active:
  - CronJob report active=1
  - Job report-* owner=CronJob/report active=1 ready=1 startTime=* metadata.labels={"team":"sales"} metadata.annotations={"batch.kubernetes.io/cronjob-scheduled-timestamp":"*"}
  the Job is complete:
  - CronJob report lastSuccessfulTime=*
  - Job report-* owner=CronJob/report succeeded=1 Complete=True/CompletionsReached SuccessCriteriaMet=True/CompletionsReached startTime=* completionTime=*

suspend:
  there is no Job:
  - CronJob report
  one Job is complete:
  - CronJob report lastSuccessfulTime=*
  - Job report-* owner=CronJob/report succeeded=1 Complete=True/CompletionsReached SuccessCriteriaMet=True/CompletionsReached startTime=* completionTime=*
  the Job goes with the CronJob: []

starting-deadline:
  only the lenient CronJob has a Job:
  - CronJob lenient lastSuccessfulTime=*
  - CronJob strict
  - Job lenient-* owner=CronJob/lenient succeeded=1 Complete=True/CompletionsReached SuccessCriteriaMet=True/CompletionsReached startTime=* completionTime=*

history:
  the Job is gone:
  - CronJob report lastSuccessfulTime=*

concurrency:
  each has a Job:
  - CronJob allow active=1
  - CronJob forbid active=1
  - CronJob replace active=1
  - Job allow-* owner=CronJob/allow active=1 ready=1 startTime=*
  - Job forbid-* owner=CronJob/forbid active=1 ready=1 startTime=*
  - Job replace-* owner=CronJob/replace active=1 ready=1 startTime=*
  a new schedule alone starts no Job:
  - CronJob allow active=1
  - CronJob forbid active=1
  - CronJob replace active=1
  - Job allow-* owner=CronJob/allow active=1 ready=1 startTime=*
  - Job forbid-* owner=CronJob/forbid active=1 ready=1 startTime=*
  - Job replace-* owner=CronJob/replace active=1 ready=1 startTime=*
  only one has two Jobs:
  - CronJob allow active=2
  - CronJob forbid active=1
  - CronJob replace active=1
  - Job allow-* owner=CronJob/allow active=1 ready=1 startTime=* (x2)
  - Job forbid-* owner=CronJob/forbid active=1 ready=1 startTime=*
  - Job replace-* owner=CronJob/replace active=1 ready=1 startTime=*
  - Event JobAlreadyActive type=Normal on=CronJob
  - Event SuccessfulDelete type=Normal on=CronJob
