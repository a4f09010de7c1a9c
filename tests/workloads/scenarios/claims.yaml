name: default-class
shows: A claim without a class gets the default one and a new volume, which is deleted with the claim.
compare: [PersistentVolumeClaim, PersistentVolume]
steps:
  - create: PersistentVolumeClaim/data
    spec: {resources: {requests: {storage: 5Gi}}}
  - check: the claim is bound
    fields:
      PersistentVolumeClaim: [status.accessModes]
      PersistentVolume: [spec.capacity, spec.storageClassName, spec.persistentVolumeReclaimPolicy]
  - delete: PersistentVolumeClaim/data
  - check: the volume is gone
---
name: missing-class
shows: A claim and its pod wait until the StorageClass is created.
compare: [PersistentVolumeClaim, Pod]
steps:
  - create: PersistentVolumeClaim/data
    spec: {storageClassName: fast}
  - create: Pod/db
    pod: {volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]}
  - check: both are pending
  - create: StorageClass/fast
    provisioner: example.com/disk
  - check: the claim is bound and the pod runs
    takes: 2
---
name: no-class
shows: A claim with an empty or unknown class is not provisioned, and an Event says why.
compare: [PersistentVolumeClaim, PersistentVolume]
steps:
  - create: PersistentVolumeClaim/empty
    spec: {storageClassName: ""}
  - create: PersistentVolumeClaim/unknown
    spec: {storageClassName: missing}
  - check: both claims are pending
    events: [FailedBinding, ProvisioningFailed]
---
name: wait-for-first-consumer
shows: With WaitForFirstConsumer, a claim is provisioned only when a pod uses it.
compare: [PersistentVolumeClaim, Pod]
steps:
  - create: StorageClass/late
    provisioner: example.com/disk
    volumeBindingMode: WaitForFirstConsumer
  - create: PersistentVolumeClaim/used
    spec: {storageClassName: late}
  - create: PersistentVolumeClaim/unused
    spec: {storageClassName: late}
  - check: both claims are pending
  - create: Pod/db
    pod: {volumes: [{name: data, persistentVolumeClaim: {claimName: used}}]}
  - check: the pod's claim is bound
---
name: volume-selector
shows: A claim with a selector waits for a volume that has its labels.
compare: [PersistentVolumeClaim, PersistentVolume]
steps:
  - create: PersistentVolume/other
    metadata: {labels: {shard: a}}
  - create: PersistentVolumeClaim/data
    spec: {storageClassName: "", selector: {matchLabels: {shard: b}}}
  - check: the claim is pending
  - create: PersistentVolume/wanted
    metadata: {labels: {shard: b}}
  - check: the claim is bound
    takes: 2
---
name: ephemeral-name-taken
shows: A pod does not start while a claim that it does not own has the name of its ephemeral volume.
compare: [PersistentVolumeClaim, Pod]
steps:
  - create: PersistentVolumeClaim/db-scratch
  - check: the foreign claim is bound
  - create: Pod/db
    pod:
      volumes:
        - name: scratch
          ephemeral:
            volumeClaimTemplate:
              spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 3Gi}}}
  - check: the pod is unschedulable
---
name: smallest-fit
shows: A claim gets the smallest volume that suits it, which is retained afterwards.
compare: [PersistentVolumeClaim, PersistentVolume]
steps:
  - {create: PersistentVolume/small, spec: {capacity: {storage: 1Gi}}}
  - {create: PersistentVolume/medium, spec: {capacity: {storage: 5Gi}}}
  - {create: PersistentVolume/large, spec: {capacity: {storage: 9Gi}}}
  - check: all are available
  - create: PersistentVolumeClaim/data
    spec: {storageClassName: "", resources: {requests: {storage: 2Gi}}}
  - check: the medium volume is bound
  - delete: PersistentVolumeClaim/data
  - check: it is released
    takes: 2
  - patch: PersistentVolume/medium
    spec: {claimRef: null}
  - check: it is available again
---
name: named-volume
shows: A claim that names a volume waits for it, and a reserved volume waits for its claim.
compare: [PersistentVolumeClaim, PersistentVolume]
steps:
  - {create: PersistentVolumeClaim/first, spec: {storageClassName: "", volumeName: disk}}
  - {create: PersistentVolumeClaim/greedy, spec: {storageClassName: "", volumeName: tiny, resources: {requests: {storage: 2Gi}}}}
  - check: both are pending
  - create: PersistentVolume/disk
  - create: PersistentVolume/tiny
  - check: one is bound
    takes: 4
    events: [VolumeMismatch]
---
name: ephemeral-volume
shows: An ephemeral volume gets a claim that goes with its pod.
compare: [PersistentVolumeClaim, PersistentVolume, Pod]
steps:
  - create: Pod/db
    pod:
      volumes:
        - name: scratch
          ephemeral: {volumeClaimTemplate: {spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 3Gi}}}}}
  - check: the pod runs
    takes: 4
  - delete: Pod/db
  - check: everything is gone
    takes: 4
---
name: claim-in-use
shows: A claim is not deleted while a pod uses it, and no new pod can use it meanwhile.
compare: [PersistentVolumeClaim, Pod]
steps:
  - create: PersistentVolumeClaim/data
  - {create: Pod/first, pod: {volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]}}
  - check: the pod runs
    takes: 3
  - delete: PersistentVolumeClaim/data
  - sleep: 1
  - {create: Pod/second, pod: {volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]}}
  - check: the claim is terminating
  - delete: Pod/first
  - check: the claim is gone
---
name: local-volume
shows: A local volume decides the Node of the pod that first uses it.
compare: [PersistentVolumeClaim, PersistentVolume, Pod]
steps:
  - create: Node/node-a
  - {create: StorageClass/local, provisioner: kubernetes.io/no-provisioner, volumeBindingMode: WaitForFirstConsumer}
  - create: PersistentVolume/disk
    spec:
      storageClassName: local
      nodeAffinity:
        required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [node-a]}]}]}
  - {create: PersistentVolumeClaim/data, spec: {storageClassName: local}}
  - {create: PersistentVolumeClaim/extra, spec: {storageClassName: local}}
  - check: nothing is bound
  - {create: Pod/db, pod: {volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]}}
  - check: the pod runs on the volume's Node
    takes: 3
  - {create: Pod/late, pod: {volumes: [{name: data, persistentVolumeClaim: {claimName: extra}}]}}
  - check: no volume is left for another
