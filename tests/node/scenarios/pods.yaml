- name: running
  pod: {containers: [{sh: trap "exit 0" TERM; sleep 999 & wait}]}
  steps: [{after: 6}]
- name: succeeded
  pod: {restartPolicy: Never, containers: [{sh: echo done}]}
  steps: [{after: 8, log: ''}]
- name: failed
  pod: {restartPolicy: Never, containers: [{sh: exit 3}]}
  steps: [{after: 8}]
- name: retried-until-it-succeeds
  pod: {restartPolicy: OnFailure, volumes: [{name: v, emptyDir: {}}], containers: [{sh: test -e /data/once && exit 0; touch /data/once; exit 1, volumeMounts: [{name: v, mountPath: /data}]}]}
  steps: [{after: 12, only: [status.phase, status.conditions, status.containerStatuses.0.state, status.containerStatuses.0.restartCount]}]
- name: restarted-once
  pod: {volumes: [{name: v, emptyDir: {}}], containers: [{sh: 'test -e /data/once || { touch /data/once; echo first; exit 2; }; echo second; trap "exit 0" TERM; sleep 999 & wait', volumeMounts: [{name: v, mountPath: /data}]}]}
  steps: [{after: 10, log: previous=true}]
- name: crash-loop
  pod: {containers: [{sh: exit 1}]}
  steps: [{after: 9, only: [status.phase, status.conditions, status.containerStatuses.0.ready, status.containerStatuses.0.restartCount]}]
- name: termination-message
  pod: {restartPolicy: Never, containers: [{sh: echo -n 'out of paper' > /dev/termination-log; exit 1}]}
  steps: [{after: 8}]
- name: one-of-two-has-failed
  pod: {restartPolicy: Never, containers: [{sh: exit 1}, {sh: trap "exit 0" TERM; sleep 999 & wait}]}
  steps: [{after: 8}]
- name: init-running
  pod: {initContainers: [{sh: trap "exit 0" TERM; sleep 999 & wait}], containers: [{sh: trap "exit 0" TERM; sleep 999 & wait}]}
  steps: [{after: 6, log: container=c0}]
- name: init-done
  pod: {volumes: [{name: v, emptyDir: {}}], initContainers: [{sh: echo shared > /data/f, volumeMounts: [{name: v, mountPath: /data}]}], containers: [{sh: cat /data/f; trap "exit 0" TERM; sleep 999 & wait, volumeMounts: [{name: v, mountPath: /data}]}]}
  steps: [{after: 9, log: container=c0}]
- name: init-failed
  pod: {restartPolicy: Never, initContainers: [{sh: exit 4}], containers: [{sh: trap "exit 0" TERM; sleep 999 & wait}]}
  steps: [{after: 8}]
- name: init-crash-loop
  pod: {initContainers: [{sh: exit 4}], containers: [{sh: trap "exit 0" TERM; sleep 999 & wait}]}
  steps: [{after: 9, only: [status.phase, status.conditions, status.containerStatuses]}]
- name: sidecar-running
  pod: {initContainers: [{sh: trap "exit 0" TERM; sleep 999 & wait, restartPolicy: Always}], containers: [{sh: trap "exit 0" TERM; sleep 999 & wait}]}
  steps: [{after: 8}]
- name: sidecar-ends-with-the-job
  pod: {restartPolicy: Never, initContainers: [{sh: trap "exit 0" TERM; sleep 999 & wait, restartPolicy: Always}], containers: [{sh: 'true'}]}
  steps: [{after: 12}]
- name: deleted-and-exits
  pod: {containers: [{sh: trap "exit 0" TERM; sleep 999 & wait}]}
  steps: [{after: 6}, {delete: {}}, {after: 6}]
- name: deleted-and-killed
  pod: {containers: [{sh: sleep 999}]}
  steps: [{after: 6}, {delete: {}}, {after: 8}]
- name: deleted-in-its-grace-period
  pod: {terminationGracePeriodSeconds: 25, containers: [{sh: sleep 999}]}
  steps: [{after: 6}, {delete: {}}, {after: 4}]
- name: deleted-during-init
  pod: {initContainers: [{sh: sleep 999}], containers: [{sh: trap "exit 0" TERM; sleep 999 & wait}]}
  steps: [{after: 6}, {delete: {}}, {after: 8}]
- name: deleted-before-it-starts
  pod: {containers: [{sh: trap "exit 0" TERM; sleep 999 & wait, envFrom: [{configMapRef: {name: absent}}]}]}
  steps: [{after: 6}, {delete: {}}, {after: 7}]
- name: deleted-in-a-crash-loop
  pod: {containers: [{sh: exit 1}]}
  steps: [{sleep: 8}, {delete: {}}, {after: 7, only: [kubectl, status.phase, status.conditions, status.containerStatuses.0.state]}]
- name: deadline-exceeded
  pod: {restartPolicy: Never, activeDeadlineSeconds: 4, containers: [{sh: sleep 999}]}
  steps: [{after: 16}]
- name: not-ready
  pod: {containers: [{sh: trap "exit 0" TERM; sleep 999 & wait, readinessProbe: {exec: {command: [sh, -c, 'false']}, periodSeconds: 1}}]}
  steps: [{after: 7}]
- name: port-closed
  pod: {containers: [{sh: trap "exit 0" TERM; sleep 999 & wait, readinessProbe: {tcpSocket: {port: 8080}, periodSeconds: 1}}]}
  steps: [{after: 7}]
- name: not-started
  pod: {containers: [{sh: trap "exit 0" TERM; sleep 999 & wait, startupProbe: {exec: {command: [sh, -c, 'false']}, periodSeconds: 1, failureThreshold: 99}}]}
  steps: [{after: 7}]
- name: killed-by-liveness
  pod: {restartPolicy: Never, containers: [{sh: sleep 999, livenessProbe: {exec: {command: [sh, -c, 'false']}, periodSeconds: 1, failureThreshold: 2}}]}
  steps: [{after: 13}]
- name: readiness-gate
  pod: {readinessGates: [{conditionType: example.com/ok}], containers: [{sh: trap "exit 0" TERM; sleep 999 & wait}]}
  steps: [{after: 6}, {subresource: status, patch: {status: {conditions: [{type: example.com/ok, status: 'True'}]}}}, {after: 6}]
- name: post-start-fails
  pod: {restartPolicy: Never, containers: [{sh: trap "exit 0" TERM; sleep 999 & wait, lifecycle: {postStart: {exec: {command: ['false']}}}}]}
  steps: [{after: 10}]
- name: post-start-blocks
  pod: {containers: [{sh: trap "exit 0" TERM; sleep 999 & wait, lifecycle: {postStart: {exec: {command: [sleep, '25']}}}}]}
  steps: [{after: 7}]
- name: missing-config-map
  pod: {containers: [{sh: trap "exit 0" TERM; sleep 999 & wait, envFrom: [{configMapRef: {name: late}}]}]}
  steps: [{after: 6, log: ''}, {create: {kind: ConfigMap, metadata: {name: late}, data: {A: '1'}}}, {after: 18}]
- name: missing-key
  objects: [{kind: ConfigMap, metadata: {name: c}, data: {A: '1'}}]
  pod: {containers: [{sh: trap "exit 0" TERM; sleep 999 & wait, env: [{name: A, valueFrom: {configMapKeyRef: {name: c, key: absent}}}]}]}
  steps: [{after: 6}]
- name: missing-volume
  pod: {volumes: [{name: v, configMap: {name: late}}], containers: [{sh: trap "exit 0" TERM; sleep 999 & wait, volumeMounts: [{name: v, mountPath: /data}]}]}
  steps: [{after: 5, log: ''}, {create: {kind: ConfigMap, metadata: {name: late}, data: {A: '1'}}}, {after: 14}]
- name: root-is-forbidden
  pod: {containers: [{sh: trap "exit 0" TERM; sleep 999 & wait, securityContext: {runAsNonRoot: true, runAsUser: 0}}]}
  steps: [{after: 6}]
- name: invalid-image-name
  pod: {containers: [{sh: trap "exit 0" TERM; sleep 999 & wait, image: 'Busybox:1'}]}
  steps: [{after: 6}]
- name: new-image
  pod: {containers: [{sh: trap "exit 0" TERM; sleep 999 & wait}]}
  steps: [{after: 6}, {patch: {spec: {containers: [{name: c0, image: 'app:2'}]}}}, {after: 9}]
- name: ephemeral-container
  pod: {containers: [{sh: trap "exit 0" TERM; sleep 999 & wait}]}
  steps: [{after: 6}, {subresource: ephemeralcontainers, patch: {spec: {ephemeralContainers: [{name: debug, image: 'busybox:1', command: [sh, -c, exit 5]}]}}}, {after: 7}]
- name: assigned-to-the-wrong-node
  pod: {nodeName: '?', nodeSelector: {disk: none}, containers: [{sh: trap "exit 0" TERM; sleep 999 & wait}]}
  steps: [{after: 5}]
- name: variables
  objects: [{kind: ConfigMap, metadata: {name: c}, data: {K: k}}]
  pod: {restartPolicy: Never, containers: [{sh: echo "$A|$B|$C|$P_K|$N|$L|$(hostname)"; echo "$0|$1", args: [$(A), $$(A)], envFrom: [{prefix: P_, configMapRef: {name: c}}], env: [{name: A, value: a}, {name: B, value: $(A)$(C)}, {name: C, value: $(P_K)}, {name: N, valueFrom: {fieldRef: {fieldPath: metadata.name}}}, {name: L, valueFrom: {resourceFieldRef: {resource: requests.memory, divisor: 1Mi}}}], resources: {requests: {memory: 10M}}}]}
  steps: [{after: 8, only: [status.phase], log: '', events: false}]
- name: working-directory
  pod: {restartPolicy: Never, containers: [{sh: pwd}, {sh: pwd, workingDir: /opt/app}]}
  steps: [{after: 8, only: [status.phase], log: container=c0, events: false}, {after: 0, only: [status.phase], log: container=c1, events: false}]
- name: files
  objects: [{kind: ConfigMap, metadata: {name: c}, data: {K: k}}]
  metadata: {labels: {a: b, c: d}}
  pod: {restartPolicy: Never, volumes: [{name: v, projected: {defaultMode: 288, sources: [{configMap: {name: c}}, {downwardAPI: {items: [{path: labels, fieldRef: {fieldPath: metadata.labels}}]}}]}}], containers: [{sh: 'cd /data; ls; stat -Lc ''%a %n'' *; cat labels; echo; touch x 2>/dev/null || echo read-only', volumeMounts: [{name: v, mountPath: /data}]}]}
  steps: [{after: 8, only: [status.phase], log: '', events: false}]
- name: end-of-the-log
  pod: {restartPolicy: Never, containers: [{sh: printf 'a\nb\nc'}]}
  steps: [{after: 8, only: [status.phase], log: tailLines=1, events: false}, {after: 0, only: [status.phase], log: limitBytes=3, events: false}, {after: 0, only: [status.phase], log: previous=true, events: false}]
