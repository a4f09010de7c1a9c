# Parts of pod specs that every release accepts. "container" is merged into the pod's only container.
- container:
    ports: [{name: web, containerPort: 80, hostPort: 80, hostIP: 1.2.3.4, protocol: TCP}, {containerPort: 80, hostPort: 80}]
    imagePullPolicy: Never
    terminationMessagePolicy: File
    resizePolicy: [{resourceName: cpu, restartPolicy: NotRequired}]
  restartPolicy: Never
  hostNetwork: true
- container:
    env:
      - {name: A, value: b}
      - {name: B, valueFrom: {fieldRef: {apiVersion: v1, fieldPath: "metadata.labels['a']"}}}
      - {name: C, valueFrom: {resourceFieldRef: {resource: limits.cpu, divisor: 1m}}}
      - {name: D, valueFrom: {secretKeyRef: {name: a, key: b}}}
    envFrom: [{prefix: A, configMapRef: {name: a}}]
- container:
    livenessProbe: {httpGet: {port: web, scheme: HTTP, httpHeaders: [{name: A, value: b}]}, successThreshold: 1}
    readinessProbe: {grpc: {port: 1}, periodSeconds: 1}
    startupProbe: {tcpSocket: {port: 1}, terminationGracePeriodSeconds: 1}
    lifecycle: {postStart: {exec: {command: [a]}}, preStop: {sleep: {seconds: 3}}, stopSignal: SIGINT}
  terminationGracePeriodSeconds: 5
  os: {name: linux}
- container:
    resources:
      limits: {cpu: 1, memory: 1Gi, example.com/gpu: 1, hugepages-2Mi: 4Mi}
      requests: {cpu: 500m, example.com/gpu: 1}
      claims: [{name: a, request: b}]
  resourceClaims: [{name: a, resourceClaimName: b}]
- container: {resources: {limits: {cpu: 1, hugepages-2Mi: 4Mi}}}
  resources: {limits: {cpu: 2, memory: 1Gi}, requests: {memory: 1Gi}}
- initContainers:
    - {name: a, image: a, restartPolicy: Always, readinessProbe: {grpc: {port: 1}}, resources: {limits: {memory: 1Gi}}}
    - {name: b, image: b, resources: {limits: {cpu: 1}}, ports: [{containerPort: 1, hostPort: 1}]}
- container:
    securityContext:
      runAsUser: 1
      allowPrivilegeEscalation: false
      privileged: false
      procMount: Unmasked
      capabilities: {add: [NET_ADMIN]}
      seccompProfile: {type: Localhost, localhostProfile: a}
      appArmorProfile: {type: Localhost, localhostProfile: a}
  hostUsers: false
  os: {name: linux}
- securityContext:
    fsGroup: 1
    supplementalGroups: [1]
    sysctls: [{name: net.core.somaxconn, value: "1"}, {name: kernel.shmmax, value: "1"}]
    fsGroupChangePolicy: Always
    supplementalGroupsPolicy: Merge
    seLinuxChangePolicy: Recursive
  shareProcessNamespace: true
- container: {securityContext: {windowsOptions: {hostProcess: true}}}
  securityContext: {windowsOptions: {hostProcess: true, runAsUserName: a\b, gmsaCredentialSpecName: a, gmsaCredentialSpec: a}}
  hostNetwork: true
  os: {name: windows}
- dnsPolicy: None
  dnsConfig: {nameservers: [1.1.1.1], searches: [_a.b.], options: [{name: ndots}]}
  hostAliases: [{ip: "::1", hostnames: [a]}]
  hostname: a
  subdomain: a
- nodeName: a
  serviceAccount: a
  activeDeadlineSeconds: 10
  imagePullSecrets: [{name: a}]
  readinessGates: [{conditionType: a}]
  tolerations: [{key: a, operator: Equal, value: b, effect: NoExecute, tolerationSeconds: 1}]
- schedulingGates: [{name: a}]
  nodeSelector: {a: b}
  affinity:
    nodeAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        nodeSelectorTerms:
          - matchExpressions: [{key: a, operator: Gt, values: ["1"]}]
            matchFields: [{key: metadata.name, operator: In, values: [a]}]
      preferredDuringSchedulingIgnoredDuringExecution:
        - {weight: 1, preference: {matchExpressions: [{key: beta.kubernetes.io/os, operator: In, values: [a]}]}}
- affinity:
    podAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        - {topologyKey: a, labelSelector: {matchLabels: {b: c}}, matchLabelKeys: [a], mismatchLabelKeys: [c], namespaces: [a]}
    podAntiAffinity:
      preferredDuringSchedulingIgnoredDuringExecution: [{weight: 1, podAffinityTerm: {topologyKey: a}}]
- topologySpreadConstraints:
    - maxSkew: 1
      topologyKey: a
      whenUnsatisfiable: DoNotSchedule
      minDomains: 1
      nodeTaintsPolicy: Honor
      matchLabelKeys: [a]
      labelSelector: {matchExpressions: [{key: b, operator: Exists}]}
- container:
    volumeMounts:
      - {name: a, mountPath: /a, subPath: a, readOnly: true, recursiveReadOnly: Enabled, mountPropagation: None}
    volumeDevices: [{name: b, devicePath: /b}]
  volumes: [{name: a, emptyDir: {sizeLimit: 1Gi}}, {name: b, persistentVolumeClaim: {claimName: a}}]
- container: {volumeMounts: [{name: a, mountPath: /a}]}
  volumes: [{name: a, image: {reference: a}}]
- volumes:
    - {name: a, secret: {secretName: a, defaultMode: 1, items: [{key: a, path: a/b, mode: 1}]}}
    - {name: b, configMap: {name: a, items: [{key: a, path: a}, {key: a, path: b}]}}
    - {name: c, downwardAPI: {items: [{path: a, resourceFieldRef: {containerName: a, resource: limits.memory}}]}}
- serviceAccountName: a
  volumes:
    - name: a
      projected:
        sources:
          - secret: {name: a, items: [{key: a, path: a}]}
          - configMap: {name: a, items: [{key: a, path: b}]}
          - downwardAPI: {items: [{path: c, fieldRef: {fieldPath: metadata.labels}}]}
          - serviceAccountToken: {path: d, expirationSeconds: 600}
- volumes:
    - name: a
      ephemeral:
        volumeClaimTemplate:
          metadata: {labels: {a: b}}
          spec:
            accessModes: [ReadWriteOnce]
            resources: {requests: {storage: 1Gi}}
            storageClassName: a
            dataSource: {kind: PersistentVolumeClaim, name: a}
            dataSourceRef: {kind: PersistentVolumeClaim, name: a}
- volumes:
    - {name: a, hostPath: {path: /a, type: File}}
    - {name: b, nfs: {server: a, path: /a}}
    - {name: c, csi: {driver: a, nodePublishSecretRef: {name: a}}}
    - {name: d, iscsi: {targetPortal: a, iqn: "iqn.2001-04.a:b", lun: 1, initiatorName: eui.0123456789abcdef}}
    - {name: e, fc: {targetWWNs: [a], lun: 1}}
    - {name: f, azureDisk: {diskName: a, diskURI: "https://a", kind: Shared}}
    - {name: g, gcePersistentDisk: {pdName: a, partition: 1}}
- volumes:
    - {name: a, gitRepo: {repository: a, directory: a}}
    - {name: b, awsElasticBlockStore: {volumeID: a}}
    - {name: c, glusterfs: {endpoints: a, path: a}}
    - {name: d, flocker: {datasetName: a}}
    - {name: e, rbd: {monitors: [a], image: a}}
    - {name: f, cinder: {volumeID: a, secretRef: {name: a}}}
    - {name: g, cephfs: {monitors: [a]}}
    - {name: h, quobyte: {registry: "a:1", volume: a}}
    - {name: i, flexVolume: {driver: a, options: {a: b}}}
    - {name: j, azureFile: {secretName: a, shareName: a}}
    - {name: k, vsphereVolume: {volumePath: a}}
    - {name: l, photonPersistentDisk: {pdID: a}}
    - {name: m, portworxVolume: {volumeID: a}}
    - {name: o, storageos: {volumeName: a}}
    - {name: p, scaleIO: {gateway: a, system: a, volumeName: a}}
