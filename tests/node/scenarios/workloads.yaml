- name: job-fails-by-its-policy
  workload:
    kind: Job
    spec: {backoffLimit: 3, podFailurePolicy: {rules: [{action: FailJob, onExitCodes: {containerName: c0, operator: In, values: [42]}}]}}
  pod: {restartPolicy: Never, containers: [{sh: exit 42}]}
  steps: [{after: 12}]
- name: job-ignores-an-eviction
  workload:
    kind: Job
    spec: {backoffLimit: 0, podFailurePolicy: {rules: [{action: Ignore, onPodConditions: [{type: DisruptionTarget}]}]}}
  pod: {restartPolicy: Never, containers: [{sh: sleep 999}]}
  steps: [{after: 6}, {evict: true}, {after: 25}]
- name: job-exceeds-its-deadline-during-init
  workload: {kind: Job, spec: {backoffLimit: 0}}
  pod: {restartPolicy: Never, activeDeadlineSeconds: 5, initContainers: [{sh: sleep 999}, {sh: 'true'}], containers: [{sh: 'true'}]}
  steps: [{after: 18}]
- name: deployment-whose-probe-fails
  workload: {kind: Deployment, spec: {replicas: 2, progressDeadlineSeconds: 8}}
  pod: {containers: [{sh: trap "exit 0" TERM; sleep 999 & wait, readinessProbe: {httpGet: {path: /healthz, port: 8080}, periodSeconds: 1}}]}
  steps: [{after: 18}]
- name: restart-during-a-rollout
  workload: {kind: Deployment, spec: {replicas: 2, strategy: {rollingUpdate: {maxSurge: 1, maxUnavailable: 0}}}}
  pod: {volumes: [{name: v, emptyDir: {}}], containers: [{sh: trap "exit 0" TERM; sleep 999 & wait, volumeMounts: [{name: v, mountPath: /data}]}]}
  steps:
    - after: 8
    - patch:
        spec:
          template:
            spec:
              containers:
                - name: c0
                  command: [sh, -c, 'test -e /data/once || { touch /data/once; sleep 1; exit 2; }; touch /data/up; trap "exit 0" TERM; sleep 999 & wait']
                  readinessProbe: {exec: {command: [test, -e, /data/up]}, periodSeconds: 1}
    - {after: 25, events: false}
