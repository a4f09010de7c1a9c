# Written by run.py --record.
deployment-whose-probe-fails:
- events:
  - 'Normal Created spec.containers{c0} Created container: c0'
  - Normal Pulled spec.containers{c0} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/w-POD to NODE
  - Normal Started spec.containers{c0} Started container c0
  - 'Warning Unhealthy spec.containers{c0} Readiness probe failed: Get "http://IP:8080/healthz": dial tcp IP:8080: connect: connection refused'
  pods:
  - kubectl: 0/1 Running
    status:
      conditions:
        ContainersReady: 'False ContainersNotReady containers with unready status: [c0]'
        Initialized: 'True'
        PodReadyToStartContainers: 'True'
        PodScheduled: 'True'
        Ready: 'False ContainersNotReady containers with unready status: [c0]'
      containerStatuses:
      - containerID: set
        imageID: set
        name: c0
        ready: false
        started: true
        state:
          running:
            startedAt: set
        volumeMounts:
        - mountPath=/var/run/secrets/kubernetes.io/serviceaccount name=kube-api-access readOnly=True recursiveReadOnly=Disabled
      hostIP: set
      observedGeneration: set
      phase: Running
      podIP: set
      qosClass: BestEffort
      startTime: set
  - kubectl: 0/1 Running
    status:
      conditions:
        ContainersReady: 'False ContainersNotReady containers with unready status: [c0]'
        Initialized: 'True'
        PodReadyToStartContainers: 'True'
        PodScheduled: 'True'
        Ready: 'False ContainersNotReady containers with unready status: [c0]'
      containerStatuses:
      - containerID: set
        imageID: set
        name: c0
        ready: false
        started: true
        state:
          running:
            startedAt: set
        volumeMounts:
        - mountPath=/var/run/secrets/kubernetes.io/serviceaccount name=kube-api-access readOnly=True recursiveReadOnly=Disabled
      hostIP: set
      observedGeneration: set
      phase: Running
      podIP: set
      qosClass: BestEffort
      startTime: set
  workload:
    conditions:
      Available: False MinimumReplicasUnavailable Deployment does not have minimum availability.
      Progressing: False ProgressDeadlineExceeded ReplicaSet "w-HASH" has timed out progressing.
    observedGeneration: set
    replicas: 2
    unavailableReplicas: 2
    updatedReplicas: 2
job-exceeds-its-deadline-during-init:
- events:
  - 'Normal Created spec.initContainers{i0} Created container: i0'
  - Normal DeadlineExceeded Pod was active on the node longer than the specified deadline
  - Normal Killing spec.initContainers{i0} Stopping container i0
  - Normal Pulled spec.initContainers{i0} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/w-POD to NODE
  - Normal Started spec.initContainers{i0} Started container i0
  pods:
  - kubectl: 0/1 Init:Error
    status:
      conditions:
        ContainersReady: False PodFailed
        Initialized: 'False ContainersNotInitialized containers with incomplete status: [i0 i1]'
        PodReadyToStartContainers: 'False'
        PodScheduled: 'True'
        Ready: False PodFailed
      containerStatuses:
      - name: c0
        ready: false
        started: false
        state:
          waiting:
            reason: PodInitializing
        volumeMounts:
        - mountPath=/var/run/secrets/kubernetes.io/serviceaccount name=kube-api-access readOnly=True recursiveReadOnly=Disabled
      hostIP: set
      initContainerStatuses:
      - containerID: set
        imageID: set
        name: i0
        ready: false
        started: false
        state:
          terminated:
            containerID: set
            exitCode: 137
            finishedAt: set
            reason: Error
            startedAt: set
        volumeMounts:
        - mountPath=/var/run/secrets/kubernetes.io/serviceaccount name=kube-api-access readOnly=True recursiveReadOnly=Disabled
      - name: i1
        ready: false
        started: false
        state:
          waiting:
            reason: PodInitializing
        volumeMounts:
        - mountPath=/var/run/secrets/kubernetes.io/serviceaccount name=kube-api-access readOnly=True recursiveReadOnly=Disabled
      message: Pod was active on the node longer than the specified deadline
      observedGeneration: set
      phase: Failed
      podIP: set
      qosClass: BestEffort
      reason: DeadlineExceeded
      startTime: set
  workload:
    conditions:
      Failed: True BackoffLimitExceeded Job has reached the specified backoff limit
      FailureTarget: True BackoffLimitExceeded Job has reached the specified backoff limit
    failed: 1
    ready: 0
    startTime: set
    terminating: 0
job-fails-by-its-policy:
- events:
  - 'Normal Created spec.containers{c0} Created container: c0'
  - Normal Pulled spec.containers{c0} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/w-POD to NODE
  - Normal Started spec.containers{c0} Started container c0
  pods:
  - kubectl: 0/1 Error
    status:
      conditions:
        ContainersReady: False PodFailed
        Initialized: 'True'
        PodReadyToStartContainers: 'False'
        PodScheduled: 'True'
        Ready: False PodFailed
      containerStatuses:
      - containerID: set
        imageID: set
        name: c0
        ready: false
        started: false
        state:
          terminated:
            containerID: set
            exitCode: 42
            finishedAt: set
            reason: Error
            startedAt: set
        volumeMounts:
        - mountPath=/var/run/secrets/kubernetes.io/serviceaccount name=kube-api-access readOnly=True recursiveReadOnly=Disabled
      hostIP: set
      observedGeneration: set
      phase: Failed
      podIP: set
      qosClass: BestEffort
      startTime: set
  workload:
    conditions:
      Failed: True PodFailurePolicy Container c0 for pod NS/w-POD failed with exit code 42 matching FailJob rule at index 0
      FailureTarget: True PodFailurePolicy Container c0 for pod NS/w-POD failed with exit code 42 matching FailJob rule at index 0
    failed: 1
    ready: 0
    startTime: set
    terminating: 0
job-ignores-an-eviction:
- events:
  - 'Normal Created spec.containers{c0} Created container: c0'
  - Normal Pulled spec.containers{c0} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/w-POD to NODE
  - Normal Started spec.containers{c0} Started container c0
  pods:
  - kubectl: 1/1 Running
    status:
      conditions:
        ContainersReady: 'True'
        Initialized: 'True'
        PodReadyToStartContainers: 'True'
        PodScheduled: 'True'
        Ready: 'True'
      containerStatuses:
      - containerID: set
        imageID: set
        name: c0
        ready: true
        started: true
        state:
          running:
            startedAt: set
        volumeMounts:
        - mountPath=/var/run/secrets/kubernetes.io/serviceaccount name=kube-api-access readOnly=True recursiveReadOnly=Disabled
      hostIP: set
      observedGeneration: set
      phase: Running
      podIP: set
      qosClass: BestEffort
      startTime: set
  workload:
    active: 1
    ready: 1
    startTime: set
    terminating: 0
- events:
  - 'Normal Created spec.containers{c0} Created container: c0'
  - Normal Killing spec.containers{c0} Stopping container c0
  - Normal Pulled spec.containers{c0} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/w-POD to NODE
  - Normal Started spec.containers{c0} Started container c0
  pods:
  - kubectl: 1/1 Running
    status:
      conditions:
        ContainersReady: 'True'
        Initialized: 'True'
        PodReadyToStartContainers: 'True'
        PodScheduled: 'True'
        Ready: 'True'
      containerStatuses:
      - containerID: set
        imageID: set
        name: c0
        ready: true
        started: true
        state:
          running:
            startedAt: set
        volumeMounts:
        - mountPath=/var/run/secrets/kubernetes.io/serviceaccount name=kube-api-access readOnly=True recursiveReadOnly=Disabled
      hostIP: set
      observedGeneration: set
      phase: Running
      podIP: set
      qosClass: BestEffort
      startTime: set
  workload:
    active: 1
    ready: 1
    startTime: set
    terminating: 0
restart-during-a-rollout:
- events:
  - 'Normal Created spec.containers{c0} Created container: c0'
  - Normal Pulled spec.containers{c0} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/w-POD to NODE
  - Normal Started spec.containers{c0} Started container c0
  pods:
  - kubectl: 1/1 Running
    status:
      conditions:
        ContainersReady: 'True'
        Initialized: 'True'
        PodReadyToStartContainers: 'True'
        PodScheduled: 'True'
        Ready: 'True'
      containerStatuses:
      - containerID: set
        imageID: set
        name: c0
        ready: true
        started: true
        state:
          running:
            startedAt: set
        volumeMounts:
        - mountPath=/data name=v
        - mountPath=/var/run/secrets/kubernetes.io/serviceaccount name=kube-api-access readOnly=True recursiveReadOnly=Disabled
      hostIP: set
      observedGeneration: set
      phase: Running
      podIP: set
      qosClass: BestEffort
      startTime: set
  - kubectl: 1/1 Running
    status:
      conditions:
        ContainersReady: 'True'
        Initialized: 'True'
        PodReadyToStartContainers: 'True'
        PodScheduled: 'True'
        Ready: 'True'
      containerStatuses:
      - containerID: set
        imageID: set
        name: c0
        ready: true
        started: true
        state:
          running:
            startedAt: set
        volumeMounts:
        - mountPath=/data name=v
        - mountPath=/var/run/secrets/kubernetes.io/serviceaccount name=kube-api-access readOnly=True recursiveReadOnly=Disabled
      hostIP: set
      observedGeneration: set
      phase: Running
      podIP: set
      qosClass: BestEffort
      startTime: set
  workload:
    availableReplicas: 2
    conditions:
      Available: True MinimumReplicasAvailable Deployment has minimum availability.
      Progressing: True NewReplicaSetAvailable ReplicaSet "w-HASH" has successfully progressed.
    observedGeneration: set
    readyReplicas: 2
    replicas: 2
    updatedReplicas: 2
- pods:
  - kubectl: 1/1 Running
    status:
      conditions:
        ContainersReady: 'True'
        Initialized: 'True'
        PodReadyToStartContainers: 'True'
        PodScheduled: 'True'
        Ready: 'True'
      containerStatuses:
      - containerID: set
        imageID: set
        lastState:
          terminated:
            containerID: set
            exitCode: 2
            finishedAt: set
            reason: Error
            startedAt: set
        name: c0
        ready: true
        restartCount: some
        started: true
        state:
          running:
            startedAt: set
        volumeMounts:
        - mountPath=/data name=v
        - mountPath=/var/run/secrets/kubernetes.io/serviceaccount name=kube-api-access readOnly=True recursiveReadOnly=Disabled
      hostIP: set
      observedGeneration: set
      phase: Running
      podIP: set
      qosClass: BestEffort
      startTime: set
  - kubectl: 1/1 Running
    status:
      conditions:
        ContainersReady: 'True'
        Initialized: 'True'
        PodReadyToStartContainers: 'True'
        PodScheduled: 'True'
        Ready: 'True'
      containerStatuses:
      - containerID: set
        imageID: set
        lastState:
          terminated:
            containerID: set
            exitCode: 2
            finishedAt: set
            reason: Error
            startedAt: set
        name: c0
        ready: true
        restartCount: some
        started: true
        state:
          running:
            startedAt: set
        volumeMounts:
        - mountPath=/data name=v
        - mountPath=/var/run/secrets/kubernetes.io/serviceaccount name=kube-api-access readOnly=True recursiveReadOnly=Disabled
      hostIP: set
      observedGeneration: set
      phase: Running
      podIP: set
      qosClass: BestEffort
      startTime: set
  workload:
    availableReplicas: 2
    conditions:
      Available: True MinimumReplicasAvailable Deployment has minimum availability.
      Progressing: True NewReplicaSetAvailable ReplicaSet "w-HASH" has successfully progressed.
    observedGeneration: set
    readyReplicas: 2
    replicas: 2
    updatedReplicas: 2
