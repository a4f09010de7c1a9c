# Written by run.py --record.
crashing-init-container-is-deleted:
- events:
  - 'Normal Created spec.initContainers{i0} Created container: i0'
  - Normal Pulled spec.initContainers{i0} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/p to NODE
  - Normal Started spec.initContainers{i0} Started container i0
  - Warning BackOff spec.initContainers{i0} Back-off restarting failed container i0 in pod p_NS(UID)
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
        restartCount: some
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
      observedGeneration: set
      phase: Failed
      podIP: set
      qosClass: BestEffort
      startTime: set
deadline-and-a-clean-exit:
- events:
  - 'Normal Created spec.containers{c0} Created container: c0'
  - Normal DeadlineExceeded Pod was active on the node longer than the specified deadline
  - Normal Killing spec.containers{c0} Stopping container c0
  - Normal Pulled spec.containers{c0} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/p to NODE
  - Normal Started spec.containers{c0} Started container c0
  pods:
  - kubectl: 0/1 Completed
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
            exitCode: 0
            finishedAt: set
            reason: Completed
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
deadline-and-a-long-grace-period:
- events:
  - 'Normal Created spec.containers{c0} Created container: c0'
  - Normal DeadlineExceeded Pod was active on the node longer than the specified deadline
  - Normal Killing spec.containers{c0} Stopping container c0
  - Normal Pulled spec.containers{c0} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/p to NODE
  - Normal Started spec.containers{c0} Started container c0
  pods:
  - kubectl: 1/1 Running
    status:
      conditions:
        ContainersReady: False PodFailed
        Initialized: 'True'
        PodReadyToStartContainers: 'True'
        PodScheduled: 'True'
        Ready: False PodFailed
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
deadline-before-the-start:
- events:
  - Normal DeadlineExceeded Pod was active on the node longer than the specified deadline
  - Normal Pulled spec.containers{c0} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/p to NODE
  - 'Warning Failed spec.containers{c0} Error: secret "absent" not found'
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
      message: Pod was active on the node longer than the specified deadline
      observedGeneration: set
      phase: Failed
      podIP: set
      qosClass: BestEffort
      reason: DeadlineExceeded
      startTime: set
deleted-again-with-less-time:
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
deleted-during-the-second-init-container:
- events:
  - 'Normal Created spec.initContainers{i0} Created container: i0'
  - 'Normal Created spec.initContainers{i1} Created container: i1'
  - Normal Pulled spec.initContainers{i0} Container image "busybox:1" already present on machine
  - Normal Pulled spec.initContainers{i1} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/p to NODE
  - Normal Started spec.initContainers{i0} Started container i0
  - Normal Started spec.initContainers{i1} Started container i1
  pods:
  - kubectl: 0/1 Init:1/2
    status:
      conditions:
        ContainersReady: 'False ContainersNotReady containers with unready status: [c0]'
        Initialized: 'False ContainersNotInitialized containers with incomplete status: [i1]'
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
      - containerID: set
        imageID: set
        name: i1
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
  - 'Normal Created spec.initContainers{i1} Created container: i1'
  - Normal Killing spec.initContainers{i1} Stopping container i1
  - Normal Pulled spec.initContainers{i0} Container image "busybox:1" already present on machine
  - Normal Pulled spec.initContainers{i1} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/p to NODE
  - Normal Started spec.initContainers{i0} Started container i0
  - Normal Started spec.initContainers{i1} Started container i1
  pods:
  - kubectl: 0/1 PodInitializing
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
      - containerID: set
        imageID: set
        name: i1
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
      phase: Failed
      podIP: set
      qosClass: BestEffort
      startTime: set
deleted-while-a-sidecar-starts:
- events:
  - 'Normal Created spec.initContainers{i0} Created container: i0'
  - Normal Pulled spec.initContainers{i0} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/p to NODE
  - Normal Started spec.initContainers{i0} Started container i0
  - 'Warning Unhealthy spec.initContainers{i0} Startup probe failed: '
  pods:
  - kubectl: 0/2 Init:0/1
    status:
      conditions:
        ContainersReady: 'False ContainersNotReady containers with unready status: [i0 c0]'
        Initialized: 'False ContainersNotInitialized containers with incomplete status: [i0]'
        PodReadyToStartContainers: 'True'
        PodScheduled: 'True'
        Ready: 'False ContainersNotReady containers with unready status: [i0 c0]'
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
  - 'Warning Unhealthy spec.initContainers{i0} Startup probe failed: '
  pods:
  - kubectl: 0/2 PodInitializing
    status:
      conditions:
        ContainersReady: 'False ContainersNotReady containers with unready status: [i0 c0]'
        Initialized: 'False ContainersNotInitialized containers with incomplete status: [i0]'
        PodReadyToStartContainers: 'False'
        PodScheduled: 'True'
        Ready: 'False ContainersNotReady containers with unready status: [i0 c0]'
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
            exitCode: 0
            finishedAt: set
            reason: Completed
            startedAt: set
        volumeMounts:
        - mountPath=/var/run/secrets/kubernetes.io/serviceaccount name=kube-api-access readOnly=True recursiveReadOnly=Disabled
      observedGeneration: set
      phase: Failed
      podIP: set
      qosClass: BestEffort
      startTime: set
deleted-while-a-volume-is-missing:
- events:
  - Normal Scheduled Successfully assigned NS/p to NODE
  - 'Warning FailedMount MountVolume.SetUp failed for volume "v" : secret "absent" not found'
  pods:
  - kubectl: 0/1 Init:0/2
    status:
      conditions:
        ContainersReady: 'False ContainersNotReady containers with unready status: [c0]'
        Initialized: 'False ContainersNotInitialized containers with incomplete status: [i0 i1]'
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
        - mountPath=/data name=v
        - mountPath=/var/run/secrets/kubernetes.io/serviceaccount name=kube-api-access readOnly=True recursiveReadOnly=Disabled
      hostIP: set
      initContainerStatuses:
      - name: i0
        ready: false
        started: false
        state:
          waiting:
            reason: PodInitializing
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
      observedGeneration: set
      phase: Pending
      qosClass: BestEffort
      startTime: set
- events:
  - Normal Scheduled Successfully assigned NS/p to NODE
  - 'Warning FailedMount MountVolume.SetUp failed for volume "v" : secret "absent" not found'
  log: 400 container "i0" in pod "p" is terminated
  pods:
  - kubectl: 0/1 Init:ContainerStatusUnknown
    status:
      conditions:
        ContainersReady: 'False ContainersNotReady containers with unready status: [c0]'
        Initialized: 'False ContainersNotInitialized containers with incomplete status: [i0 i1]'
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
        - mountPath=/data name=v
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
      - name: i1
        ready: false
        started: false
        state:
          waiting:
            reason: PodInitializing
        volumeMounts:
        - mountPath=/var/run/secrets/kubernetes.io/serviceaccount name=kube-api-access readOnly=True recursiveReadOnly=Disabled
      observedGeneration: set
      phase: Failed
      qosClass: BestEffort
      startTime: set
deleted-with-one-container-waiting:
- events:
  - 'Normal Created spec.containers{c0} Created container: c0'
  - Normal Pulled spec.containers{c0} Container image "busybox:1" already present on machine
  - Normal Pulled spec.containers{c1} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/p to NODE
  - Normal Started spec.containers{c0} Started container c0
  - 'Warning Failed spec.containers{c1} Error: secret "absent" not found'
  pods:
  - kubectl: 1/2 CreateContainerConfigError
    status:
      conditions:
        ContainersReady: 'False ContainersNotReady containers with unready status: [c1]'
        Initialized: 'True'
        PodReadyToStartContainers: 'True'
        PodScheduled: 'True'
        Ready: 'False ContainersNotReady containers with unready status: [c1]'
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
      - name: c1
        ready: false
        started: false
        state:
          waiting:
            message: secret "absent" not found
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
  - Normal Killing spec.containers{c0} Stopping container c0
  - Normal Pulled spec.containers{c0} Container image "busybox:1" already present on machine
  - Normal Pulled spec.containers{c1} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/p to NODE
  - Normal Started spec.containers{c0} Started container c0
  - 'Warning Failed spec.containers{c1} Error: secret "absent" not found'
  pods:
  - kubectl: 0/2 Completed
    status:
      conditions:
        ContainersReady: 'False ContainersNotReady containers with unready status: [c0 c1]'
        Initialized: 'True'
        PodReadyToStartContainers: 'False'
        PodScheduled: 'True'
        Ready: 'False ContainersNotReady containers with unready status: [c0 c1]'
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
      - name: c1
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
evicted:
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
        DisruptionTarget: 'True EvictionByEvictionAPI Eviction API: evicting'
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
        DisruptionTarget: 'True EvictionByEvictionAPI Eviction API: evicting'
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
init-fails-beside-a-sidecar:
- events:
  - 'Normal Created spec.initContainers{i0} Created container: i0'
  - 'Normal Created spec.initContainers{i1} Created container: i1'
  - Normal Killing spec.initContainers{i0} Stopping container i0
  - Normal Pulled spec.initContainers{i0} Container image "busybox:1" already present on machine
  - Normal Pulled spec.initContainers{i1} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/p to NODE
  - Normal Started spec.initContainers{i0} Started container i0
  - Normal Started spec.initContainers{i1} Started container i1
  pods:
  - kubectl: 0/2 Init:Error
    status:
      conditions:
        ContainersReady: False PodFailed
        Initialized: 'False ContainersNotInitialized containers with incomplete status: [i0 i1 i2]'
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
            exitCode: 0
            finishedAt: set
            reason: Completed
            startedAt: set
        volumeMounts:
        - mountPath=/var/run/secrets/kubernetes.io/serviceaccount name=kube-api-access readOnly=True recursiveReadOnly=Disabled
      - containerID: set
        imageID: set
        name: i1
        ready: false
        started: false
        state:
          terminated:
            containerID: set
            exitCode: 2
            finishedAt: set
            reason: Error
            startedAt: set
        volumeMounts:
        - mountPath=/var/run/secrets/kubernetes.io/serviceaccount name=kube-api-access readOnly=True recursiveReadOnly=Disabled
      - name: i2
        ready: false
        started: false
        state:
          waiting:
            reason: PodInitializing
        volumeMounts:
        - mountPath=/var/run/secrets/kubernetes.io/serviceaccount name=kube-api-access readOnly=True recursiveReadOnly=Disabled
      observedGeneration: set
      phase: Failed
      podIP: set
      qosClass: BestEffort
      startTime: set
message-from-the-log:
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
            message: '21

              22

              23

              24

              25

              26

              27

              28

              29

              30

              31

              32

              33

              34

              35

              36

              37

              38

              39

              40

              41

              42

              43

              44

              45

              46

              47

              48

              49

              50

              51

              52

              53

              54

              55

              56

              57

              58

              59

              60

              61

              62

              63

              64

              65

              66

              67

              68

              69

              70

              71

              72

              73

              74

              75

              76

              77

              78

              79

              80

              81

              82

              83

              84

              85

              86

              87

              88

              89

              90

              91

              92

              93

              94

              95

              96

              97

              98

              99

              100

              '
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
no-grace-period:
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
            exitCode: 5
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
one-of-two-exits-in-the-grace-period:
- events:
  - 'Normal Created spec.containers{c0} Created container: c0'
  - 'Normal Created spec.containers{c1} Created container: c1'
  - Normal Killing spec.containers{c0} Stopping container c0
  - Normal Killing spec.containers{c1} Stopping container c1
  - Normal Pulled spec.containers{c0} Container image "busybox:1" already present on machine
  - Normal Pulled spec.containers{c1} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/p to NODE
  - Normal Started spec.containers{c0} Started container c0
  - Normal Started spec.containers{c1} Started container c1
  pods:
  - kubectl: 2/2 Terminating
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
pre-stop-fails:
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
  - Warning FailedPreStopHook spec.containers{c0} PreStopHook failed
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
pre-stop-outlasts-the-grace-period:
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
  - Warning FailedPreStopHook spec.containers{c0} PreStopHook failed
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
            exitCode: 7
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
restarted-by-its-startup-probe:
- events:
  - 'Normal Created spec.containers{agent} Created container: agent'
  - 'Normal Created spec.containers{web} Created container: web'
  - Normal Killing spec.containers{web} Container web failed startup probe, will be restarted
  - Normal Pulled spec.containers{agent} Container image "busybox:1" already present on machine
  - Normal Pulled spec.containers{web} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/p to NODE
  - Normal Started spec.containers{agent} Started container agent
  - Normal Started spec.containers{web} Started container web
  - 'Warning Unhealthy spec.containers{web} Startup probe failed: '
  pods:
  - kubectl: 1/2 NotReady
    status:
      conditions:
        ContainersReady: 'False ContainersNotReady containers with unready status: [agent]'
        Initialized: 'True'
        PodReadyToStartContainers: 'True'
        PodScheduled: 'True'
        Ready: 'False ContainersNotReady containers with unready status: [agent]'
      containerStatuses:
      - containerID: set
        imageID: set
        name: agent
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
      - containerID: set
        imageID: set
        lastState:
          terminated:
            containerID: set
            exitCode: 0
            finishedAt: set
            reason: Completed
            startedAt: set
        name: web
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
sidecar-is-killed-after-the-job:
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
            exitCode: 137
            finishedAt: set
            reason: Error
            startedAt: set
        volumeMounts:
        - mountPath=/var/run/secrets/kubernetes.io/serviceaccount name=kube-api-access readOnly=True recursiveReadOnly=Disabled
      observedGeneration: set
      phase: Succeeded
      podIP: set
      qosClass: BestEffort
      startTime: set
sidecars-stop-last-and-in-reverse:
- events:
  - 'Normal Created spec.containers{c0} Created container: c0'
  - 'Normal Created spec.initContainers{i0} Created container: i0'
  - 'Normal Created spec.initContainers{i1} Created container: i1'
  - Normal Pulled spec.containers{c0} Container image "busybox:1" already present on machine
  - Normal Pulled spec.initContainers{i0} Container image "busybox:1" already present on machine
  - Normal Pulled spec.initContainers{i1} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/p to NODE
  - Normal Started spec.containers{c0} Started container c0
  - Normal Started spec.initContainers{i0} Started container i0
  - Normal Started spec.initContainers{i1} Started container i1
  pods:
  - kubectl: 3/3 Running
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
        started: true
        state:
          running:
            startedAt: set
        volumeMounts:
        - mountPath=/data name=v
        - mountPath=/var/run/secrets/kubernetes.io/serviceaccount name=kube-api-access readOnly=True recursiveReadOnly=Disabled
      - containerID: set
        imageID: set
        name: i1
        ready: true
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
- events:
  - 'Normal Created spec.containers{c0} Created container: c0'
  - 'Normal Created spec.initContainers{i0} Created container: i0'
  - 'Normal Created spec.initContainers{i1} Created container: i1'
  - Normal Killing spec.containers{c0} Stopping container c0
  - Normal Killing spec.initContainers{i0} Stopping container i0
  - Normal Killing spec.initContainers{i1} Stopping container i1
  - Normal Pulled spec.containers{c0} Container image "busybox:1" already present on machine
  - Normal Pulled spec.initContainers{i0} Container image "busybox:1" already present on machine
  - Normal Pulled spec.initContainers{i1} Container image "busybox:1" already present on machine
  - Normal Scheduled Successfully assigned NS/p to NODE
  - Normal Started spec.containers{c0} Started container c0
  - Normal Started spec.initContainers{i0} Started container i0
  - Normal Started spec.initContainers{i1} Started container i1
  pods:
  - kubectl: 0/3 Completed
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
        - mountPath=/data name=v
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
            exitCode: 3
            finishedAt: set
            message: 'c0

              i1

              '
            reason: Error
            startedAt: set
        volumeMounts:
        - mountPath=/data name=v
        - mountPath=/var/run/secrets/kubernetes.io/serviceaccount name=kube-api-access readOnly=True recursiveReadOnly=Disabled
      - containerID: set
        imageID: set
        name: i1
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
        - mountPath=/data name=v
        - mountPath=/var/run/secrets/kubernetes.io/serviceaccount name=kube-api-access readOnly=True recursiveReadOnly=Disabled
      observedGeneration: set
      phase: Succeeded
      podIP: set
      qosClass: BestEffort
      startTime: set
stopped-during-post-start:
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
