# Written by run.py --record.
closed-readiness-gate:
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
        Ready: False ReadinessGatesNotReady the status of pod readiness gate "example.com/a" is not "True", but False, corresponding condition of pod readiness gate "example.com/b" does not exist.
        example.com/a: 'False'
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
ephemeral-container-during-init:
- events:
  - 'Normal Created spec.ephemeralContainers{debug} Created container: debug'
  - 'Normal Created spec.initContainers{i0} Created container: i0'
  - Normal Pulled spec.ephemeralContainers{debug} Container image "busybox:1" already present on machine
  - Normal Pulled spec.initContainers{i0} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/p to NODE
  - Normal Started spec.ephemeralContainers{debug} Started container debug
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
      ephemeralContainerStatuses:
      - containerID: set
        imageID: set
        name: debug
        ready: false
        state:
          running:
            startedAt: set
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
  - 'Normal Created spec.ephemeralContainers{debug} Created container: debug'
  - 'Normal Created spec.initContainers{i0} Created container: i0'
  - Normal Killing spec.ephemeralContainers{debug} Stopping container debug
  - Normal Killing spec.initContainers{i0} Stopping container i0
  - Normal Pulled spec.ephemeralContainers{debug} Container image "busybox:1" already present on machine
  - Normal Pulled spec.initContainers{i0} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/p to NODE
  - Normal Started spec.ephemeralContainers{debug} Started container debug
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
      ephemeralContainerStatuses:
      - containerID: set
        imageID: set
        name: debug
        ready: false
        state:
          terminated:
            containerID: set
            exitCode: 137
            finishedAt: set
            reason: Error
            startedAt: set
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
hook-of-the-second-container-blocks:
- events:
  - 'Normal Created spec.containers{c0} Created container: c0'
  - 'Normal Created spec.containers{c1} Created container: c1'
  - 'Normal Created spec.containers{c2} Created container: c2'
  - 'Normal Created spec.initContainers{i0} Created container: i0'
  - Normal Pulled spec.containers{c0} Container image "busybox:1" already present on machine
  - Normal Pulled spec.containers{c1} Container image "busybox:1" already present on machine
  - Normal Pulled spec.containers{c2} Container image "busybox:1" already present on machine
  - Normal Pulled spec.initContainers{i0} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/p to NODE
  - Normal Started spec.containers{c0} Started container c0
  - Normal Started spec.containers{c1} Started container c1
  - Normal Started spec.containers{c2} Started container c2
  - Normal Started spec.initContainers{i0} Started container i0
  pods:
  - kubectl: 0/3 PodInitializing
    status:
      conditions:
        ContainersReady: 'False ContainersNotReady containers with unready status: [c0 c1 c2]'
        Initialized: 'True'
        PodReadyToStartContainers: 'True'
        PodScheduled: 'True'
        Ready: 'False ContainersNotReady containers with unready status: [c0 c1 c2]'
      containerStatuses:
      - name: c0
        ready: false
        started: false
        state:
          waiting:
            reason: PodInitializing
        volumeMounts:
        - mountPath=/var/run/secrets/kubernetes.io/serviceaccount name=kube-api-access readOnly=True recursiveReadOnly=Disabled
      - name: c1
        ready: false
        started: false
        state:
          waiting:
            reason: PodInitializing
        volumeMounts:
        - mountPath=/var/run/secrets/kubernetes.io/serviceaccount name=kube-api-access readOnly=True recursiveReadOnly=Disabled
      - name: c2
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
        - mountPath=/var/run/secrets/kubernetes.io/serviceaccount name=kube-api-access readOnly=True recursiveReadOnly=Disabled
      observedGeneration: set
      phase: Pending
      podIP: set
      qosClass: BestEffort
      startTime: set
host-network-without-a-volume:
- events:
  - Normal Scheduled Successfully assigned NS/p to NODE
  - 'Warning FailedMount MountVolume.SetUp failed for volume "v" : secret "absent" not found'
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
      podIP: set
      qosClass: BestEffort
      startTime: set
init-container-is-retried:
- events:
  - 'Normal Created spec.containers{c0} Created container: c0'
  - 'Normal Created spec.initContainers{i0} Created container: i0'
  - Normal Pulled spec.containers{c0} Container image "busybox:1" already present on machine
  - Normal Pulled spec.initContainers{i0} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/p to NODE
  - Normal Started spec.containers{c0} Started container c0
  - Normal Started spec.initContainers{i0} Started container i0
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
      initContainerStatuses:
      - containerID: set
        imageID: set
        name: i0
        ready: true
        restartCount: some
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
init-container-lacks-a-secret:
- events:
  - Normal Pulled spec.initContainers{i0} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/p to NODE
  - 'Warning Failed spec.initContainers{i0} Error: secret "absent" not found'
  pods:
  - kubectl: 0/1 Init:CreateContainerConfigError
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
      - name: i0
        ready: false
        started: false
        state:
          waiting:
            message: secret "absent" not found
            reason: CreateContainerConfigError
        volumeMounts:
        - mountPath=/var/run/secrets/kubernetes.io/serviceaccount name=kube-api-access readOnly=True recursiveReadOnly=Disabled
      observedGeneration: set
      phase: Pending
      podIP: set
      qosClass: BestEffort
      startTime: set
- events:
  - Normal Pulled spec.initContainers{i0} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/p to NODE
  - 'Warning Failed spec.initContainers{i0} Error: secret "absent" not found'
  pods:
  - kubectl: 0/1 Init:ContainerStatusUnknown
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
      - name: i0
        ready: false
        started: false
        state:
          terminated:
            exitCode: 137
            message: The container could not be located when the pod was terminated
            reason: ContainerStatusUnknown
        volumeMounts:
        - mountPath=/var/run/secrets/kubernetes.io/serviceaccount name=kube-api-access readOnly=True recursiveReadOnly=Disabled
      observedGeneration: set
      phase: Failed
      podIP: set
      qosClass: BestEffort
      startTime: set
keys-missing-from-volumes:
- events:
  - Normal Scheduled Successfully assigned NS/p to NODE
  - 'Warning FailedMount MountVolume.SetUp failed for volume "a" : configmap references non-existent config key: k'
  - 'Warning FailedMount MountVolume.SetUp failed for volume "b" : references non-existent secret key: k'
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
        - mountPath=/a name=a
        - mountPath=/b name=b
        - mountPath=/var/run/secrets/kubernetes.io/serviceaccount name=kube-api-access readOnly=True recursiveReadOnly=Disabled
      hostIP: set
      observedGeneration: set
      phase: Pending
      qosClass: BestEffort
      startTime: set
made-for-another-system:
- events:
  - Normal Scheduled Successfully assigned NS/p to NODE
  - Warning PodOSNotSupported Failed to admit pod as the OS field doesn't match node OS
  pods:
  - kubectl: 0/1 PodOSNotSupported
    status:
      message: 'Pod was rejected: Failed to admit pod as the OS field doesn''t match node OS'
      observedGeneration: set
      phase: Failed
      qosClass: BestEffort
      reason: PodOSNotSupported
      startTime: set
malformed-new-image:
- events:
  - 'Normal Created spec.containers{c0} Created container: c0'
  - Normal Killing spec.containers{c0} Container c0 definition changed, will be restarted
  - Normal Pulled spec.containers{c0} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/p to NODE
  - Normal Started spec.containers{c0} Started container c0
  - 'Warning Failed spec.containers{c0} Error: InvalidImageName'
  - 'Warning InspectFailed spec.containers{c0} Failed to apply default image tag "Bad:1": couldn''t parse image name "Bad:1": invalid reference format: repository name (library/Bad) must be lowercase'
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
        ready: false
        started: false
        state:
          waiting:
            message: 'Failed to apply default image tag "Bad:1": couldn''t parse image name "Bad:1": invalid reference format: repository name (library/Bad) must be lowercase'
            reason: InvalidImageName
        volumeMounts:
        - mountPath=/var/run/secrets/kubernetes.io/serviceaccount name=kube-api-access readOnly=True recursiveReadOnly=Disabled
      hostIP: set
      observedGeneration: set
      phase: Running
      podIP: set
      qosClass: BestEffort
      startTime: set
new-image-without-restarts:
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
post-start-fails-once:
- events:
  - 'Normal Created spec.containers{c0} Created container: c0'
  - Normal Killing spec.containers{c0} FailedPostStartHook
  - Normal Pulled spec.containers{c0} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/p to NODE
  - Normal Started spec.containers{c0} Started container c0
  - Warning FailedPostStartHook spec.containers{c0} PostStartHook failed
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
            exitCode: 137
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
probe-of-an-unknown-port:
- events:
  - 'Normal Created spec.containers{c0} Created container: c0'
  - Normal Pulled spec.containers{c0} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/p to NODE
  - Normal Started spec.containers{c0} Started container c0
  - 'Warning Unhealthy spec.containers{c0} Readiness probe errored and resulted in unknown state: strconv.Atoi: parsing "web": invalid syntax'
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
probe-times-out:
- events:
  - 'Normal Created spec.containers{c0} Created container: c0'
  - Normal Pulled spec.containers{c0} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/p to NODE
  - Normal Started spec.containers{c0} Started container c0
  - 'Warning Unhealthy spec.containers{c0} Readiness probe failed: command timed out: "sleep 5" timed out after 1s'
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
probe-with-a-long-period:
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
rejected-and-deleted:
- events:
  - 'Warning NodeAffinity Predicate NodeAffinity failed: node(s) didn''t match Pod''s node affinity/selector'
  pods:
  - kubectl: 0/1 ContainerStatusUnknown
    status:
      conditions:
        ContainersReady: False PodFailed
        Initialized: 'True'
        PodReadyToStartContainers: 'False'
        PodScheduled: 'True'
        Ready: False PodFailed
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
      message: 'Pod was rejected: Predicate NodeAffinity failed: node(s) didn''t match Pod''s node affinity/selector'
      observedGeneration: set
      phase: Failed
      qosClass: BestEffort
      reason: NodeAffinity
      startTime: set
sidecar-is-not-ready:
- events:
  - 'Normal Created spec.containers{c0} Created container: c0'
  - 'Normal Created spec.initContainers{i0} Created container: i0'
  - Normal Pulled spec.containers{c0} Container image "busybox:1" already present on machine
  - Normal Pulled spec.initContainers{i0} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/p to NODE
  - Normal Started spec.containers{c0} Started container c0
  - Normal Started spec.initContainers{i0} Started container i0
  - 'Warning Unhealthy spec.initContainers{i0} Readiness probe failed: no

    '
  pods:
  - kubectl: 1/2 Running
    status:
      conditions:
        ContainersReady: 'False ContainersNotReady containers with unready status: [i0]'
        Initialized: 'True'
        PodReadyToStartContainers: 'True'
        PodScheduled: 'True'
        Ready: 'False ContainersNotReady containers with unready status: [i0]'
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
        ready: false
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
sidecar-is-restarted:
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
        lastState:
          terminated:
            containerID: set
            exitCode: 0
            finishedAt: set
            reason: Completed
            startedAt: set
        name: i0
        ready: true
        restartCount: some
        started: true
        state:
          running:
            startedAt: set
        volumeMounts:
        - mountPath=/data name=v
        - mountPath=/var/run/secrets/kubernetes.io/serviceaccount name=kube-api-access readOnly=True recursiveReadOnly=Disabled
      observedGeneration: set
      phase: Running
      podIP: set
      qosClass: BestEffort
      startTime: set
too-large-for-its-node:
- events:
  - 'Warning OutOfcpu Node didn''t have enough resource: cpu, requested: 999000, used: N, capacity: N'
  pods:
  - kubectl: 0/1 OutOfcpu
    status:
      message: 'Pod was rejected: Node didn''t have enough resource: cpu, requested: 999000, used: N, capacity: N'
      observedGeneration: set
      phase: Failed
      qosClass: Burstable
      reason: OutOfcpu
      startTime: set
unused-volume:
- events:
  - 'Normal Created spec.containers{c0} Created container: c0'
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
working-directory-is-created:
- events:
  - 'Normal Created spec.containers{c0} Created container: c0'
  - Normal Pulled spec.containers{c0} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/p to NODE
  - Normal Started spec.containers{c0} Started container c0
  log: '/opt/app

    file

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
