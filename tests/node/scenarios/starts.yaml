- name: too-large-for-its-node
  pod: {nodeName: '?', containers: [{sh: 'true', resources: {requests: {cpu: '999'}}}]}
  steps: [{after: 4}]
- name: made-for-another-system
  pod: {os: {name: windows}, containers: [{sh: 'true'}]}
  steps: [{after: 4}]
- name: rejected-and-deleted
  pod: {nodeName: '?', nodeSelector: {disk: none}, containers: [{sh: 'true'}]}
  steps: [{sleep: 3}, {delete: {}}, {after: 6}]
- name: unused-volume
  pod: {restartPolicy: Never, volumes: [{name: v, secret: {secretName: absent}}], containers: [{sh: 'true'}]}
  steps: [{after: 7}]
- name: keys-missing-from-volumes
  objects: [{kind: ConfigMap, metadata: {name: c}}, {kind: Secret, metadata: {name: s}}]
  pod:
    volumes:
      - {name: a, configMap: {name: c, items: [{key: k, path: k}]}}
      - {name: b, secret: {secretName: s, items: [{key: k, path: k}]}}
    containers: [{sh: 'true', volumeMounts: [{name: a, mountPath: /a}, {name: b, mountPath: /b}]}]
  steps: [{after: 5}]
- name: init-container-lacks-a-secret
  pod: {initContainers: [{sh: 'true', envFrom: [{secretRef: {name: absent}}]}], containers: [{sh: 'true'}]}
  steps: [{after: 6}, {delete: {}}, {after: 7}]
- name: host-network-without-a-volume
  pod: {hostNetwork: true, volumes: [{name: v, secret: {secretName: absent}}], containers: [{image: 'simulated:1', volumeMounts: [{name: v, mountPath: /data}]}]}
  steps: [{after: 5}]
- name: hook-of-the-second-container-blocks
  pod:
    initContainers: [{sh: 'true'}]
    containers: [{sh: sleep 999}, {sh: sleep 999, lifecycle: {postStart: {sleep: {seconds: 2}}}}, {sh: sleep 999, lifecycle: {postStart: {exec: {command: [sleep, '40']}}}}]
  steps: [{after: 10}]
- name: post-start-fails-once
  pod:
    volumes: [{name: v, emptyDir: {}}]
    containers: [{sh: sleep 999, volumeMounts: [{name: v, mountPath: /data}], lifecycle: {postStart: {exec: {command: [sh, -c, 'test -e /data/once || { touch /data/once; exit 1; }']}}}}]
  steps: [{after: 12}]
- name: init-container-is-retried
  pod:
    volumes: [{name: v, emptyDir: {}}]
    initContainers: [{sh: test -e /data/once && exit 0; touch /data/once; exit 1, volumeMounts: [{name: v, mountPath: /data}]}]
    containers: [{sh: sleep 999}]
  steps: [{after: 12}]
- name: sidecar-is-restarted
  pod:
    restartPolicy: Never
    volumes: [{name: v, emptyDir: {}}]
    initContainers: [{sh: 'test -e /data/once || { touch /data/once; sleep 4; exit 0; }; sleep 999', restartPolicy: Always, volumeMounts: [{name: v, mountPath: /data}]}]
    containers: [{sh: sleep 999}]
  steps: [{after: 12}]
- name: sidecar-is-not-ready
  pod: {initContainers: [{sh: sleep 999, restartPolicy: Always, readinessProbe: {exec: {command: [sh, -c, 'echo no; exit 1']}, periodSeconds: 1}}], containers: [{sh: sleep 999}]}
  steps: [{after: 8}]
- name: probe-times-out
  pod: {containers: [{sh: sleep 999, readinessProbe: {exec: {command: [sleep, '5']}, periodSeconds: 2}}]}
  steps: [{after: 9}]
- name: probe-with-a-long-period
  pod: {containers: [{sh: sleep 999, readinessProbe: {exec: {command: ['false']}, periodSeconds: 60}}]}
  steps: [{after: 7}]
- name: probe-of-an-unknown-port
  pod: {containers: [{sh: sleep 999, readinessProbe: {tcpSocket: {port: web}, periodSeconds: 1}}]}
  steps: [{after: 7}]
- name: closed-readiness-gate
  pod: {readinessGates: [{conditionType: example.com/a}, {conditionType: example.com/b}], containers: [{sh: sleep 999}]}
  steps: [{sleep: 4}, {subresource: status, patch: {status: {conditions: [{type: example.com/a, status: 'False'}]}}}, {after: 4}]
- name: ephemeral-container-during-init
  pod: {initContainers: [{sh: sleep 999}], containers: [{sh: 'true'}]}
  steps: [{sleep: 4}, {subresource: ephemeralcontainers, patch: {spec: {ephemeralContainers: [{name: debug, image: 'busybox:1', command: [sleep, '999']}]}}}, {after: 6}, {delete: {}}, {after: 8}]
- name: new-image-without-restarts
  pod: {restartPolicy: Never, containers: [{sh: trap "exit 0" TERM; sleep 999 & wait}]}
  steps: [{sleep: 5}, {patch: {spec: {containers: [{name: c0, image: 'app:2'}]}}}, {after: 8}]
- name: working-directory-is-created
  pod: {restartPolicy: Never, containers: [{sh: pwd; touch file; ls, workingDir: /opt/app}]}
  steps: [{after: 7, log: ''}]
- name: malformed-new-image
  pod: {containers: [{sh: trap "exit 0" TERM; sleep 999 & wait}]}
  steps: [{sleep: 5}, {patch: {spec: {containers: [{name: c0, image: 'Bad:1'}]}}}, {after: 9}]
