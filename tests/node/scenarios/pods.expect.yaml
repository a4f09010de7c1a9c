# Written by run.py --record.
assigned-to-the-wrong-node:
- events:
  - 'Warning NodeAffinity Predicate NodeAffinity failed: node(s) didn''t match Pod''s node affinity/selector'
  pods:
  - kubectl: 0/1 NodeAffinity
    status:
      message: 'Pod was rejected: Predicate NodeAffinity failed: node(s) didn''t match Pod''s node affinity/selector'
      observedGeneration: set
      phase: Failed
      qosClass: BestEffort
      reason: NodeAffinity
      startTime: set
crash-loop:
- events:
  - 'Normal Created spec.containers{c0} Created container: c0'
  - Normal Pulled spec.containers{c0} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/p to NODE
  - Normal Started spec.containers{c0} Started container c0
  - Warning BackOff spec.containers{c0} Back-off restarting failed container c0 in pod p_NS(UID)
  pods:
  - status.conditions:
      ContainersReady: 'False ContainersNotReady containers with unready status: [c0]'
      Initialized: 'True'
      PodReadyToStartContainers: 'True'
      PodScheduled: 'True'
      Ready: 'False ContainersNotReady containers with unready status: [c0]'
    status.containerStatuses.0.ready: false
    status.containerStatuses.0.restartCount: some
    status.phase: Running
deadline-exceeded:
- events:
  - 'Normal Created spec.containers{c0} Created container: c0'
  - Normal DeadlineExceeded Pod was active on the node longer than the specified deadline
  - Normal Killing spec.containers{c0} Stopping container c0
  - Normal Pulled spec.containers{c0} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/p to NODE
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
            exitCode: 137
            finishedAt: set
            reason: Error
            startedAt: set
        volumeMounts:
        - mountPath=/var/run/secrets/kubernetes.io/serviceaccount name=kube-api-access readOnly=True recursiveReadOnly=Disabled
      hostIP: set
      message: Pod was active on the node longer than the specified deadline
      observedGeneration: set
      phase: Failed
      podIP: set
      qosClass: BestEffort
      reason: DeadlineExceeded
      startTime: set
deleted-and-exits:
- events:
  - 'Normal Created spec.containers{c0} Created container: c0'
  - Normal Pulled spec.containers{c0} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/p to NODE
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
- events:
  - 'Normal Created spec.containers{c0} Created container: c0'
  - Normal Killing spec.containers{c0} Stopping container c0
  - Normal Pulled spec.containers{c0} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/p to NODE
  - Normal Started spec.containers{c0} Started container c0
  pods:
  - kubectl: 0/1 Completed
    status:
      conditions:
        ContainersReady: False PodCompleted
        Initialized: True PodCompleted
        PodReadyToStartContainers: 'False'
        PodScheduled: 'True'
        Ready: False PodCompleted
      containerStatuses:
      - containerID: set
        imageID: set
        name: c0
        ready: false
        started: false
        state:
          terminated:
            containerID: set
            exitCode: 0
            finishedAt: set
            reason: Completed
            startedAt: set
        volumeMounts:
        - mountPath=/var/run/secrets/kubernetes.io/serviceaccount name=kube-api-access readOnly=True recursiveReadOnly=Disabled
      hostIP: set
      observedGeneration: set
      phase: Succeeded
      podIP: set
      qosClass: BestEffort
      startTime: set
deleted-and-killed:
- events:
  - 'Normal Created spec.containers{c0} Created container: c0'
  - Normal Pulled spec.containers{c0} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/p to NODE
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
- events:
  - 'Normal Created spec.containers{c0} Created container: c0'
  - Normal Killing spec.containers{c0} Stopping container c0
  - Normal Pulled spec.containers{c0} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/p to NODE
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
            exitCode: 137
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
deleted-before-it-starts:
- events:
  - Normal Pulled spec.containers{c0} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/p to NODE
  - 'Warning Failed spec.containers{c0} Error: configmap "absent" not found'
  pods:
  - kubectl: 0/1 CreateContainerConfigError
    status:
      conditions:
        ContainersReady: 'False ContainersNotReady containers with unready status: [c0]'
        Initialized: 'True'
        PodReadyToStartContainers: 'True'
        PodScheduled: 'True'
        Ready: 'False ContainersNotReady containers with unready status: [c0]'
      containerStatuses:
      - name: c0
        ready: false
        started: false
        state:
          waiting:
            message: configmap "absent" not found
            reason: CreateContainerConfigError
        volumeMounts:
        - mountPath=/var/run/secrets/kubernetes.io/serviceaccount name=kube-api-access readOnly=True recursiveReadOnly=Disabled
      hostIP: set
      observedGeneration: set
      phase: Pending
      podIP: set
      qosClass: BestEffort
      startTime: set
- events:
  - Normal Pulled spec.containers{c0} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/p to NODE
  - 'Warning Failed spec.containers{c0} Error: configmap "absent" not found'
  pods:
  - kubectl: 0/1 ContainerStatusUnknown
    status:
      conditions:
        ContainersReady: 'False ContainersNotReady containers with unready status: [c0]'
        Initialized: 'True'
        PodReadyToStartContainers: 'False'
        PodScheduled: 'True'
        Ready: 'False ContainersNotReady containers with unready status: [c0]'
      containerStatuses:
      - name: c0
        ready: false
        started: false
        state:
          terminated:
            exitCode: 137
            message: The container could not be located when the pod was terminated
            reason: ContainerStatusUnknown
        volumeMounts:
        - mountPath=/var/run/secrets/kubernetes.io/serviceaccount name=kube-api-access readOnly=True recursiveReadOnly=Disabled
      hostIP: set
      observedGeneration: set
      phase: Failed
      podIP: set
      qosClass: BestEffort
      startTime: set
deleted-during-init:
- events:
  - 'Normal Created spec.initContainers{i0} Created container: i0'
  - Normal Pulled spec.initContainers{i0} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/p to NODE
  - Normal Started spec.initContainers{i0} Started container i0
  pods:
  - kubectl: 0/1 Init:0/1
    status:
      conditions:
        ContainersReady: 'False ContainersNotReady containers with unready status: [c0]'
        Initialized: 'False ContainersNotInitialized containers with incomplete status: [i0]'
        PodReadyToStartContainers: 'True'
        PodScheduled: 'True'
        Ready: 'False ContainersNotReady containers with unready status: [c0]'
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
        started: true
        state:
          running:
            startedAt: set
        volumeMounts:
        - mountPath=/var/run/secrets/kubernetes.io/serviceaccount name=kube-api-access readOnly=True recursiveReadOnly=Disabled
      observedGeneration: set
      phase: Pending
      podIP: set
      qosClass: BestEffort
      startTime: set
- events:
  - 'Normal Created spec.initContainers{i0} Created container: i0'
  - Normal Killing spec.initContainers{i0} Stopping container i0
  - Normal Pulled spec.initContainers{i0} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/p to NODE
  - Normal Started spec.initContainers{i0} Started container i0
  pods:
  - kubectl: 0/1 Init:Error
    status:
      conditions:
        ContainersReady: 'False ContainersNotReady containers with unready status: [c0]'
        Initialized: 'False ContainersNotInitialized containers with incomplete status: [i0]'
        PodReadyToStartContainers: 'False'
        PodScheduled: 'True'
        Ready: 'False ContainersNotReady containers with unready status: [c0]'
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
      observedGeneration: set
      phase: Failed
      podIP: set
      qosClass: BestEffort
      startTime: set
deleted-in-a-crash-loop:
- events:
  - 'Normal Created spec.containers{c0} Created container: c0'
  - Normal Pulled spec.containers{c0} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/p to NODE
  - Normal Started spec.containers{c0} Started container c0
  - Warning BackOff spec.containers{c0} Back-off restarting failed container c0 in pod p_NS(UID)
  pods:
  - kubectl: 0/1 Error
    status.conditions:
      ContainersReady: False PodFailed
      Initialized: 'True'
      PodReadyToStartContainers: 'False'
      PodScheduled: 'True'
      Ready: False PodFailed
    status.containerStatuses.0.state:
      terminated:
        containerID: set
        exitCode: 1
        finishedAt: set
        reason: Error
        startedAt: set
    status.phase: Failed
deleted-in-its-grace-period:
- events:
  - 'Normal Created spec.containers{c0} Created container: c0'
  - Normal Pulled spec.containers{c0} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/p to NODE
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
- events:
  - 'Normal Created spec.containers{c0} Created container: c0'
  - Normal Killing spec.containers{c0} Stopping container c0
  - Normal Pulled spec.containers{c0} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/p to NODE
  - Normal Started spec.containers{c0} Started container c0
  pods:
  - kubectl: 1/1 Terminating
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
end-of-the-log:
- log: c
  pods:
  - status.phase: Succeeded
- log: 'a

    b'
  pods:
  - status.phase: Succeeded
- log: 400 previous terminated container "c0" in pod "p" not found
  pods:
  - status.phase: Succeeded
ephemeral-container:
- events:
  - 'Normal Created spec.containers{c0} Created container: c0'
  - Normal Pulled spec.containers{c0} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/p to NODE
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
- events:
  - 'Normal Created spec.containers{c0} Created container: c0'
  - 'Normal Created spec.ephemeralContainers{debug} Created container: debug'
  - Normal Pulled spec.containers{c0} Container image "busybox:1" already present on machine
  - Normal Pulled spec.ephemeralContainers{debug} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/p to NODE
  - Normal Started spec.containers{c0} Started container c0
  - Normal Started spec.ephemeralContainers{debug} Started container debug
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
      ephemeralContainerStatuses:
      - containerID: set
        imageID: set
        name: debug
        ready: false
        state:
          terminated:
            containerID: set
            exitCode: 5
            finishedAt: set
            reason: Error
            startedAt: set
      hostIP: set
      observedGeneration: set
      phase: Running
      podIP: set
      qosClass: BestEffort
      startTime: set
failed:
- events:
  - 'Normal Created spec.containers{c0} Created container: c0'
  - Normal Pulled spec.containers{c0} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/p to NODE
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
            exitCode: 3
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
files:
- log: 'K

    labels

    440 K

    440 labels

    a="b"

    c="d"

    read-only

    '
  pods:
  - status.phase: Succeeded
init-crash-loop:
- events:
  - 'Normal Created spec.initContainers{i0} Created container: i0'
  - Normal Pulled spec.initContainers{i0} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/p to NODE
  - Normal Started spec.initContainers{i0} Started container i0
  - Warning BackOff spec.initContainers{i0} Back-off restarting failed container i0 in pod p_NS(UID)
  pods:
  - status.conditions:
      ContainersReady: 'False ContainersNotReady containers with unready status: [c0]'
      Initialized: 'False ContainersNotInitialized containers with incomplete status: [i0]'
      PodReadyToStartContainers: 'True'
      PodScheduled: 'True'
      Ready: 'False ContainersNotReady containers with unready status: [c0]'
    status.containerStatuses:
    - name: c0
      ready: false
      started: false
      state:
        waiting:
          reason: PodInitializing
      volumeMounts:
      - mountPath=/var/run/secrets/kubernetes.io/serviceaccount name=kube-api-access readOnly=True recursiveReadOnly=Disabled
    status.phase: Pending
init-done:
- events:
  - 'Normal Created spec.containers{c0} Created container: c0'
  - 'Normal Created spec.initContainers{i0} Created container: i0'
  - Normal Pulled spec.containers{c0} Container image "busybox:1" already present on machine
  - Normal Pulled spec.initContainers{i0} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/p to NODE
  - Normal Started spec.containers{c0} Started container c0
  - Normal Started spec.initContainers{i0} Started container i0
  log: 'shared

    '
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
      initContainerStatuses:
      - containerID: set
        imageID: set
        name: i0
        ready: true
        started: false
        state:
          terminated:
            containerID: set
            exitCode: 0
            finishedAt: set
            reason: Completed
            startedAt: set
        volumeMounts:
        - mountPath=/data name=v
        - mountPath=/var/run/secrets/kubernetes.io/serviceaccount name=kube-api-access readOnly=True recursiveReadOnly=Disabled
      observedGeneration: set
      phase: Running
      podIP: set
      qosClass: BestEffort
      startTime: set
init-failed:
- events:
  - 'Normal Created spec.initContainers{i0} Created container: i0'
  - Normal Pulled spec.initContainers{i0} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/p to NODE
  - Normal Started spec.initContainers{i0} Started container i0
  pods:
  - kubectl: 0/1 Init:Error
    status:
      conditions:
        ContainersReady: False PodFailed
        Initialized: 'False ContainersNotInitialized containers with incomplete status: [i0]'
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
            exitCode: 4
            finishedAt: set
            reason: Error
            startedAt: set
        volumeMounts:
        - mountPath=/var/run/secrets/kubernetes.io/serviceaccount name=kube-api-access readOnly=True recursiveReadOnly=Disabled
      observedGeneration: set
      phase: Failed
      podIP: set
      qosClass: BestEffort
      startTime: set
init-running:
- events:
  - 'Normal Created spec.initContainers{i0} Created container: i0'
  - Normal Pulled spec.initContainers{i0} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/p to NODE
  - Normal Started spec.initContainers{i0} Started container i0
  log: '400 container "c0" in pod "p" is waiting to start: PodInitializing'
  pods:
  - kubectl: 0/1 Init:0/1
    status:
      conditions:
        ContainersReady: 'False ContainersNotReady containers with unready status: [c0]'
        Initialized: 'False ContainersNotInitialized containers with incomplete status: [i0]'
        PodReadyToStartContainers: 'True'
        PodScheduled: 'True'
        Ready: 'False ContainersNotReady containers with unready status: [c0]'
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
        started: true
        state:
          running:
            startedAt: set
        volumeMounts:
        - mountPath=/var/run/secrets/kubernetes.io/serviceaccount name=kube-api-access readOnly=True recursiveReadOnly=Disabled
      observedGeneration: set
      phase: Pending
      podIP: set
      qosClass: BestEffort
      startTime: set
invalid-image-name:
- events:
  - Normal Scheduled Successfully assigned NS/p to NODE
  - 'Warning Failed spec.containers{c0} Error: InvalidImageName'
  - 'Warning InspectFailed spec.containers{c0} Failed to apply default image tag "Busybox:1": couldn''t parse image name "Busybox:1": invalid reference format: repository name (library/Busybox) must be lowercase'
  pods:
  - kubectl: 0/1 InvalidImageName
    status:
      conditions:
        ContainersReady: 'False ContainersNotReady containers with unready status: [c0]'
        Initialized: 'True'
        PodReadyToStartContainers: 'True'
        PodScheduled: 'True'
        Ready: 'False ContainersNotReady containers with unready status: [c0]'
      containerStatuses:
      - name: c0
        ready: false
        started: false
        state:
          waiting:
            message: 'Failed to apply default image tag "Busybox:1": couldn''t parse image name "Busybox:1": invalid reference format: repository name (library/Busybox) must be lowercase'
            reason: InvalidImageName
        volumeMounts:
        - mountPath=/var/run/secrets/kubernetes.io/serviceaccount name=kube-api-access readOnly=True recursiveReadOnly=Disabled
      hostIP: set
      observedGeneration: set
      phase: Pending
      podIP: set
      qosClass: BestEffort
      startTime: set
killed-by-liveness:
- events:
  - 'Normal Created spec.containers{c0} Created container: c0'
  - Normal Killing spec.containers{c0} Stopping container c0
  - Normal Pulled spec.containers{c0} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/p to NODE
  - Normal Started spec.containers{c0} Started container c0
  - 'Warning Unhealthy spec.containers{c0} Liveness probe failed: '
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
            exitCode: 137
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
missing-config-map:
- events:
  - Normal Pulled spec.containers{c0} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/p to NODE
  - 'Warning Failed spec.containers{c0} Error: configmap "late" not found'
  log: '400 container "c0" in pod "p" is waiting to start: CreateContainerConfigError'
  pods:
  - kubectl: 0/1 CreateContainerConfigError
    status:
      conditions:
        ContainersReady: 'False ContainersNotReady containers with unready status: [c0]'
        Initialized: 'True'
        PodReadyToStartContainers: 'True'
        PodScheduled: 'True'
        Ready: 'False ContainersNotReady containers with unready status: [c0]'
      containerStatuses:
      - name: c0
        ready: false
        started: false
        state:
          waiting:
            message: configmap "late" not found
            reason: CreateContainerConfigError
        volumeMounts:
        - mountPath=/var/run/secrets/kubernetes.io/serviceaccount name=kube-api-access readOnly=True recursiveReadOnly=Disabled
      hostIP: set
      observedGeneration: set
      phase: Pending
      podIP: set
      qosClass: BestEffort
      startTime: set
- events:
  - 'Normal Created spec.containers{c0} Created container: c0'
  - Normal Pulled spec.containers{c0} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/p to NODE
  - Normal Started spec.containers{c0} Started container c0
  - 'Warning Failed spec.containers{c0} Error: configmap "late" not found'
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
missing-key:
- events:
  - Normal Pulled spec.containers{c0} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/p to NODE
  - 'Warning Failed spec.containers{c0} Error: couldn''t find key absent in ConfigMap NS/c'
  pods:
  - kubectl: 0/1 CreateContainerConfigError
    status:
      conditions:
        ContainersReady: 'False ContainersNotReady containers with unready status: [c0]'
        Initialized: 'True'
        PodReadyToStartContainers: 'True'
        PodScheduled: 'True'
        Ready: 'False ContainersNotReady containers with unready status: [c0]'
      containerStatuses:
      - name: c0
        ready: false
        started: false
        state:
          waiting:
            message: couldn't find key absent in ConfigMap NS/c
            reason: CreateContainerConfigError
        volumeMounts:
        - mountPath=/var/run/secrets/kubernetes.io/serviceaccount name=kube-api-access readOnly=True recursiveReadOnly=Disabled
      hostIP: set
      observedGeneration: set
      phase: Pending
      podIP: set
      qosClass: BestEffort
      startTime: set
missing-volume:
- events:
  - Normal Scheduled Successfully assigned NS/p to NODE
  - 'Warning FailedMount MountVolume.SetUp failed for volume "v" : configmap "late" not found'
  log: '400 container "c0" in pod "p" is waiting to start: ContainerCreating'
  pods:
  - kubectl: 0/1 ContainerCreating
    status:
      conditions:
        ContainersReady: 'False ContainersNotReady containers with unready status: [c0]'
        Initialized: 'True'
        PodReadyToStartContainers: 'False'
        PodScheduled: 'True'
        Ready: 'False ContainersNotReady containers with unready status: [c0]'
      containerStatuses:
      - name: c0
        ready: false
        started: false
        state:
          waiting:
            reason: ContainerCreating
        volumeMounts:
        - mountPath=/data name=v
        - mountPath=/var/run/secrets/kubernetes.io/serviceaccount name=kube-api-access readOnly=True recursiveReadOnly=Disabled
      hostIP: set
      observedGeneration: set
      phase: Pending
      qosClass: BestEffort
      startTime: set
- events:
  - 'Normal Created spec.containers{c0} Created container: c0'
  - Normal Pulled spec.containers{c0} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/p to NODE
  - Normal Started spec.containers{c0} Started container c0
  - 'Warning FailedMount MountVolume.SetUp failed for volume "v" : configmap "late" not found'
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
new-image:
- events:
  - 'Normal Created spec.containers{c0} Created container: c0'
  - Normal Pulled spec.containers{c0} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/p to NODE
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
- events:
  - 'Normal Created spec.containers{c0} Created container: c0'
  - Normal Killing spec.containers{c0} Container c0 definition changed, will be restarted
  - Normal Pulled spec.containers{c0} Container image "app:2" already present on machine
  - Normal Pulled spec.containers{c0} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/p to NODE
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
        lastState:
          terminated:
            containerID: set
            exitCode: 0
            finishedAt: set
            reason: Completed
            startedAt: set
        name: c0
        ready: true
        restartCount: some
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
not-ready:
- events:
  - 'Normal Created spec.containers{c0} Created container: c0'
  - Normal Pulled spec.containers{c0} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/p to NODE
  - Normal Started spec.containers{c0} Started container c0
  - 'Warning Unhealthy spec.containers{c0} Readiness probe failed: '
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
not-started:
- events:
  - 'Normal Created spec.containers{c0} Created container: c0'
  - Normal Pulled spec.containers{c0} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/p to NODE
  - Normal Started spec.containers{c0} Started container c0
  - 'Warning Unhealthy spec.containers{c0} Startup probe failed: '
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
        started: false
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
one-of-two-has-failed:
- events:
  - 'Normal Created spec.containers{c0} Created container: c0'
  - 'Normal Created spec.containers{c1} Created container: c1'
  - Normal Pulled spec.containers{c0} Container image "busybox:1" already present on machine
  - Normal Pulled spec.containers{c1} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/p to NODE
  - Normal Started spec.containers{c0} Started container c0
  - Normal Started spec.containers{c1} Started container c1
  pods:
  - kubectl: 1/2 Error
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
        started: false
        state:
          terminated:
            containerID: set
            exitCode: 1
            finishedAt: set
            reason: Error
            startedAt: set
        volumeMounts:
        - mountPath=/var/run/secrets/kubernetes.io/serviceaccount name=kube-api-access readOnly=True recursiveReadOnly=Disabled
      - containerID: set
        imageID: set
        name: c1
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
port-closed:
- events:
  - 'Normal Created spec.containers{c0} Created container: c0'
  - Normal Pulled spec.containers{c0} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/p to NODE
  - Normal Started spec.containers{c0} Started container c0
  - 'Warning Unhealthy spec.containers{c0} Readiness probe failed: dial tcp IP:8080: connect: connection refused'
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
post-start-blocks:
- events:
  - 'Normal Created spec.containers{c0} Created container: c0'
  - Normal Pulled spec.containers{c0} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/p to NODE
  - Normal Started spec.containers{c0} Started container c0
  pods:
  - kubectl: 0/1 ContainerCreating
    status:
      conditions:
        ContainersReady: 'False ContainersNotReady containers with unready status: [c0]'
        Initialized: 'True'
        PodReadyToStartContainers: 'False'
        PodScheduled: 'True'
        Ready: 'False ContainersNotReady containers with unready status: [c0]'
      containerStatuses:
      - name: c0
        ready: false
        started: false
        state:
          waiting:
            reason: ContainerCreating
        volumeMounts:
        - mountPath=/var/run/secrets/kubernetes.io/serviceaccount name=kube-api-access readOnly=True recursiveReadOnly=Disabled
      hostIP: set
      observedGeneration: set
      phase: Pending
      qosClass: BestEffort
      startTime: set
post-start-fails:
- events:
  - 'Normal Created spec.containers{c0} Created container: c0'
  - Normal Killing spec.containers{c0} FailedPostStartHook
  - Normal Pulled spec.containers{c0} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/p to NODE
  - Normal Started spec.containers{c0} Started container c0
  - Warning FailedPostStartHook spec.containers{c0} PostStartHook failed
  pods:
  - kubectl: 0/1 Completed
    status:
      conditions:
        ContainersReady: False PodCompleted
        Initialized: True PodCompleted
        PodReadyToStartContainers: 'False'
        PodScheduled: 'True'
        Ready: False PodCompleted
      containerStatuses:
      - containerID: set
        imageID: set
        name: c0
        ready: false
        started: false
        state:
          terminated:
            containerID: set
            exitCode: 0
            finishedAt: set
            reason: Completed
            startedAt: set
        volumeMounts:
        - mountPath=/var/run/secrets/kubernetes.io/serviceaccount name=kube-api-access readOnly=True recursiveReadOnly=Disabled
      hostIP: set
      observedGeneration: set
      phase: Succeeded
      podIP: set
      qosClass: BestEffort
      startTime: set
readiness-gate:
- events:
  - 'Normal Created spec.containers{c0} Created container: c0'
  - Normal Pulled spec.containers{c0} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/p to NODE
  - Normal Started spec.containers{c0} Started container c0
  pods:
  - kubectl: 1/1 Running
    status:
      conditions:
        ContainersReady: 'True'
        Initialized: 'True'
        PodReadyToStartContainers: 'True'
        PodScheduled: 'True'
        Ready: False ReadinessGatesNotReady corresponding condition of pod readiness gate "example.com/ok" does not exist.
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
- events:
  - 'Normal Created spec.containers{c0} Created container: c0'
  - Normal Pulled spec.containers{c0} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/p to NODE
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
        example.com/ok: 'True'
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
restarted-once:
- events:
  - 'Normal Created spec.containers{c0} Created container: c0'
  - Normal Pulled spec.containers{c0} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/p to NODE
  - Normal Started spec.containers{c0} Started container c0
  log: 'first

    '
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
retried-until-it-succeeds:
- events:
  - 'Normal Created spec.containers{c0} Created container: c0'
  - Normal Pulled spec.containers{c0} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/p to NODE
  - Normal Started spec.containers{c0} Started container c0
  pods:
  - status.conditions:
      ContainersReady: False PodCompleted
      Initialized: True PodCompleted
      PodReadyToStartContainers: 'False'
      PodScheduled: 'True'
      Ready: False PodCompleted
    status.containerStatuses.0.restartCount: some
    status.containerStatuses.0.state:
      terminated:
        containerID: set
        exitCode: 0
        finishedAt: set
        reason: Completed
        startedAt: set
    status.phase: Succeeded
root-is-forbidden:
- events:
  - Normal Pulled spec.containers{c0} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/p to NODE
  - 'Warning Failed spec.containers{c0} Error: container''s runAsUser breaks non-root policy (pod: "p_NS(UID)", container: c0)'
  pods:
  - kubectl: 0/1 CreateContainerConfigError
    status:
      conditions:
        ContainersReady: 'False ContainersNotReady containers with unready status: [c0]'
        Initialized: 'True'
        PodReadyToStartContainers: 'True'
        PodScheduled: 'True'
        Ready: 'False ContainersNotReady containers with unready status: [c0]'
      containerStatuses:
      - name: c0
        ready: false
        started: false
        state:
          waiting:
            message: 'container''s runAsUser breaks non-root policy (pod: "p_NS(UID)", container: c0)'
            reason: CreateContainerConfigError
        volumeMounts:
        - mountPath=/var/run/secrets/kubernetes.io/serviceaccount name=kube-api-access readOnly=True recursiveReadOnly=Disabled
      hostIP: set
      observedGeneration: set
      phase: Pending
      podIP: set
      qosClass: BestEffort
      startTime: set
running:
- events:
  - 'Normal Created spec.containers{c0} Created container: c0'
  - Normal Pulled spec.containers{c0} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/p to NODE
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
sidecar-ends-with-the-job:
- events:
  - 'Normal Created spec.containers{c0} Created container: c0'
  - 'Normal Created spec.initContainers{i0} Created container: i0'
  - Normal Killing spec.initContainers{i0} Stopping container i0
  - Normal Pulled spec.containers{c0} Container image "busybox:1" already present on machine
  - Normal Pulled spec.initContainers{i0} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/p to NODE
  - Normal Started spec.containers{c0} Started container c0
  - Normal Started spec.initContainers{i0} Started container i0
  pods:
  - kubectl: 0/2 Completed
    status:
      conditions:
        ContainersReady: False PodCompleted
        Initialized: True PodCompleted
        PodReadyToStartContainers: 'False'
        PodScheduled: 'True'
        Ready: False PodCompleted
      containerStatuses:
      - containerID: set
        imageID: set
        name: c0
        ready: false
        started: false
        state:
          terminated:
            containerID: set
            exitCode: 0
            finishedAt: set
            reason: Completed
            startedAt: set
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
            exitCode: 0
            finishedAt: set
            reason: Completed
            startedAt: set
        volumeMounts:
        - mountPath=/var/run/secrets/kubernetes.io/serviceaccount name=kube-api-access readOnly=True recursiveReadOnly=Disabled
      observedGeneration: set
      phase: Succeeded
      podIP: set
      qosClass: BestEffort
      startTime: set
sidecar-running:
- events:
  - 'Normal Created spec.containers{c0} Created container: c0'
  - 'Normal Created spec.initContainers{i0} Created container: i0'
  - Normal Pulled spec.containers{c0} Container image "busybox:1" already present on machine
  - Normal Pulled spec.initContainers{i0} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/p to NODE
  - Normal Started spec.containers{c0} Started container c0
  - Normal Started spec.initContainers{i0} Started container i0
  pods:
  - kubectl: 2/2 Running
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
      initContainerStatuses:
      - containerID: set
        imageID: set
        name: i0
        ready: true
        started: true
        state:
          running:
            startedAt: set
        volumeMounts:
        - mountPath=/var/run/secrets/kubernetes.io/serviceaccount name=kube-api-access readOnly=True recursiveReadOnly=Disabled
      observedGeneration: set
      phase: Running
      podIP: set
      qosClass: BestEffort
      startTime: set
succeeded:
- events:
  - 'Normal Created spec.containers{c0} Created container: c0'
  - Normal Pulled spec.containers{c0} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/p to NODE
  - Normal Started spec.containers{c0} Started container c0
  log: 'done

    '
  pods:
  - kubectl: 0/1 Completed
    status:
      conditions:
        ContainersReady: False PodCompleted
        Initialized: True PodCompleted
        PodReadyToStartContainers: 'False'
        PodScheduled: 'True'
        Ready: False PodCompleted
      containerStatuses:
      - containerID: set
        imageID: set
        name: c0
        ready: false
        started: false
        state:
          terminated:
            containerID: set
            exitCode: 0
            finishedAt: set
            reason: Completed
            startedAt: set
        volumeMounts:
        - mountPath=/var/run/secrets/kubernetes.io/serviceaccount name=kube-api-access readOnly=True recursiveReadOnly=Disabled
      hostIP: set
      observedGeneration: set
      phase: Succeeded
      podIP: set
      qosClass: BestEffort
      startTime: set
termination-message:
- events:
  - 'Normal Created spec.containers{c0} Created container: c0'
  - Normal Pulled spec.containers{c0} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/p to NODE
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
            exitCode: 1
            finishedAt: set
            message: out of paper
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
variables:
- log: 'a|a$(C)|k|k|p|10|p

    a|$(A)

    '
  pods:
  - status.phase: Succeeded
working-directory:
- log: '/

    '
  pods:
  - status.phase: Succeeded
- log: '/opt/app

    '
  pods:
  - status.phase: Succeeded
