- name: evicted
  pod: {terminationGracePeriodSeconds: 12, containers: [{sh: sleep 999}]}
  steps: [{after: 6}, {evict: true}, {after: 3}, {after: 15}]
- name: sidecars-stop-last-and-in-reverse
  pod:
    terminationGracePeriodSeconds: 20
    volumes: [{name: v, emptyDir: {}}]
    initContainers:
      - {sh: trap "cat /data/order > /dev/termination-log; exit 3" TERM; sleep 999 & wait, restartPolicy: Always, volumeMounts: [{name: v, mountPath: /data}]}
      - {sh: trap "sleep 1; echo i1 >> /data/order; exit 0" TERM; sleep 999 & wait, restartPolicy: Always, volumeMounts: [{name: v, mountPath: /data}]}
    containers:
      - {sh: trap "sleep 2; echo c0 >> /data/order; exit 0" TERM; sleep 999 & wait, volumeMounts: [{name: v, mountPath: /data}]}
  steps: [{after: 9}, {delete: {}}, {after: 10}]
- name: pre-stop-outlasts-the-grace-period
  pod: {terminationGracePeriodSeconds: 3, containers: [{sh: trap "exit 7" TERM; sleep 999 & wait, lifecycle: {preStop: {exec: {command: [sleep, '60']}}}}]}
  steps: [{after: 6}, {delete: {}}, {after: 10}]
- name: deleted-while-a-volume-is-missing
  pod:
    volumes: [{name: v, secret: {secretName: absent}}]
    initContainers: [{sh: 'true'}, {sh: 'true'}]
    containers: [{sh: 'true', volumeMounts: [{name: v, mountPath: /data}]}]
  steps: [{after: 5}, {delete: {}}, {after: 10, log: container=i0}]
- name: restarted-by-its-startup-probe
  pod:
    restartPolicy: OnFailure
    volumes: [{name: v, emptyDir: {}}]
    containers:
      - name: web
        sh: test -e /data/once && touch /data/up; touch /data/once; trap "exit 0" TERM; sleep 999 & wait
        volumeMounts: [{name: v, mountPath: /data}]
        startupProbe: {exec: {command: [test, -e, /data/up]}, periodSeconds: 1, failureThreshold: 3}
      - {name: agent, sh: 'true'}
  steps: [{after: 15}]
- name: pre-stop-fails
  pod: {containers: [{sh: trap "exit 0" TERM; sleep 999 & wait, lifecycle: {preStop: {exec: {command: ['false']}}}}]}
  steps: [{after: 5}, {delete: {}}, {after: 6}]
- name: no-grace-period
  pod: {terminationGracePeriodSeconds: 0, containers: [{sh: trap "exit 5" TERM; sleep 999 & wait}]}
  steps: [{sleep: 5}, {delete: {}}, {after: 6}]
- name: deleted-again-with-less-time
  pod: {terminationGracePeriodSeconds: 90, containers: [{sh: sleep 999}]}
  steps: [{sleep: 5}, {delete: {}}, {sleep: 2}, {delete: {gracePeriodSeconds: 1}}, {after: 8}]
- name: deleted-during-the-second-init-container
  pod: {initContainers: [{sh: 'true'}, {sh: trap "exit 0" TERM; sleep 999 & wait}], containers: [{sh: 'true'}]}
  steps: [{after: 7}, {delete: {}}, {after: 7}]
- name: deleted-while-a-sidecar-starts
  pod:
    initContainers: [{sh: trap "exit 0" TERM; sleep 999 & wait, restartPolicy: Always, startupProbe: {exec: {command: ['false']}, periodSeconds: 1, failureThreshold: 99}}]
    containers: [{sh: 'true'}]
  steps: [{after: 6}, {delete: {}}, {after: 7}]
- name: deleted-with-one-container-waiting
  pod: {containers: [{sh: trap "exit 0" TERM; sleep 999 & wait}, {sh: 'true', envFrom: [{secretRef: {name: absent}}]}]}
  steps: [{after: 6}, {delete: {}}, {after: 7}]
- name: deadline-before-the-start
  pod: {activeDeadlineSeconds: 4, containers: [{sh: 'true', envFrom: [{secretRef: {name: absent}}]}]}
  steps: [{after: 25}]
- name: deadline-and-a-clean-exit
  pod: {containers: [{sh: trap "exit 0" TERM; sleep 999 & wait}]}
  steps: [{sleep: 5}, {patch: {spec: {activeDeadlineSeconds: 1}}}, {after: 8}]
- name: deadline-and-a-long-grace-period
  pod: {terminationGracePeriodSeconds: 60, containers: [{sh: sleep 999}]}
  steps: [{sleep: 5}, {patch: {spec: {activeDeadlineSeconds: 1}}}, {after: 6}]
- name: init-fails-beside-a-sidecar
  pod: {restartPolicy: Never, initContainers: [{sh: trap "exit 0" TERM; sleep 999 & wait, restartPolicy: Always}, {sh: exit 2}, {sh: 'true'}], containers: [{sh: 'true'}]}
  steps: [{after: 12}]
- name: sidecar-is-killed-after-the-job
  pod: {restartPolicy: OnFailure, initContainers: [{sh: sleep 999, restartPolicy: Always}], containers: [{sh: 'true'}]}
  steps: [{after: 14}]
- name: message-from-the-log
  pod: {restartPolicy: Never, containers: [{sh: seq 100; exit 1, terminationMessagePolicy: FallbackToLogsOnError}]}
  steps: [{after: 7}]
- name: one-of-two-exits-in-the-grace-period
  pod: {terminationGracePeriodSeconds: 60, containers: [{sh: sleep 999}, {sh: trap "exit 0" TERM; sleep 999 & wait}]}
  steps: [{sleep: 6}, {delete: {}}, {after: 6}]
- name: crashing-init-container-is-deleted
  pod: {initContainers: [{sh: exit 1}], containers: [{sh: sleep 999}]}
  steps: [{sleep: 8}, {delete: {}}, {after: 7}]
- name: stopped-during-post-start
  pod: {containers: [{sh: trap "exit 0" TERM; sleep 999 & wait, lifecycle: {postStart: {exec: {command: [sleep, '8']}}}}]}
  steps: [{sleep: 5}, {delete: {}}, {after: 13}]
