# Values by Go type. None is a node port or cluster IP that a server could allocate, or a time that is masked.
values:
  bool: [true, false]
  int32: &integers [0, 1, 1, 2, 3, 100, 443, 3600, 65536, -1]
  int64: *integers
  "[]byte": [eA==, ""]
  intstr.IntOrString: [0, 1, 8080, -1, 25%, 0%, 150%, web, "1"]
  resource.Quantity: ["0", "1", 2, 250m, 0.5Gi, 2Gi, 1e3, "-1"]
  meta.v1.Time: ["1999-01-01T00:00:00Z", "1999-06-01T02:00:00+02:00"]
  meta.v1.MicroTime: ["1999-01-01T00:00:00.000001Z"]
  runtime.RawExtension: [{}, {a: 1}]
keys: [app, cpu, memory, storage, example.com/gpu, hugepages-2Mi, not valid, scheduling.k8s.io/workload-name]
# Strings by the first pattern that matches the name of the field.
strings:
  operator: [In, NotIn, Exists, DoesNotExist]
  ^status$: ["True", "False", Unknown]
  cidr|ranges|except: [192.0.2.0/24, 192.0.2.128/25, "2001:db8::/64", 192.0.2.1/24]
  ^ips?$|(host|pod|cluster|external|balancer)ips?$|^address|nameservers: [192.0.2.1, 192.0.2.2, "2001:db8::1", 127.0.0.1, None]
  path$: [/data, data, /a/../b, metadata.name]
  expression: ["true", "'a'", "object.x == 1", "("]
  ^type$: [Ready, Complete, Failed, Approved, Pods, Percent, Resource, Utilization, AverageValue, Container]
  driver|controller|signer: [example.com, example.com/a]
  "": [app, app, app, web, web, v1, "", "*", Not_Valid, a.b]
# Valid objects by apiVersion and kind.
objects:
  v1 Pod: {spec: &pod {containers: [{name: app, image: "app:1", ports: [{containerPort: 80}], resources: {}}], volumes: [{name: app, emptyDir: {}}]}, status: {}}
  v1 Pod bound: {spec: {nodeName: a, securityContext: {}, affinity: {}, initContainers: [{name: web, image: web}], containers: [{name: app, image: app, securityContext: {}, resources: {limits: {cpu: "1"}}, readinessProbe: {tcpSocket: {port: 80}}}]}, status: {}}
  v1 Pod probed: {spec: {os: {name: linux}, resources: {limits: {cpu: "2"}}, initContainers: [{name: web, image: web, resources: {limits: {cpu: "1"}}}], containers: [{name: app, image: app, lifecycle: {stopSignal: SIGINT}, livenessProbe: {httpGet: {port: 80}}, startupProbe: {grpc: {port: 80}}}]}, status: {}}
  v1 Pod volumes: {spec: {automountServiceAccountToken: false, containers: [{name: app, image: app}], volumes: [{name: app, emptyDir: {medium: Memory, sizeLimit: 2Gi}}, {name: web, projected: {sources: [{configMap: {name: app, items: [{key: app, path: app}]}}]}}]}, status: {}}
  v1 PodTemplate: {template: &template {metadata: {labels: {app: app}}, spec: *pod}}
  v1 ReplicationController: {spec: {template: *template}, status: {}}
  v1 Service: {spec: {selector: {app: app}, ports: [{name: web, port: 80}]}, status: {}}
  v1 Service external: {spec: {type: LoadBalancer, ports: [{port: 80}]}, status: {loadBalancer: {}}}
  v1 Endpoints: {subsets: [{addresses: [{ip: 192.0.2.1}], ports: [{port: 80}]}]}
  v1 ConfigMap: {data: {app: x}}
  v1 Secret: {stringData: {app: x}}
  v1 ServiceAccount: {}
  v1 Namespace: {spec: {}, status: {}}
  v1 Node: {spec: {}, status: {}}
  v1 Event: {involvedObject: {kind: Pod, name: app, namespace: unique-name}}
  v1 LimitRange: {spec: {limits: [{type: Container, max: {cpu: "2"}}]}}
  v1 ResourceQuota: {spec: {hard: {pods: "5"}}, status: {}}
  v1 PersistentVolume: {spec: {capacity: {storage: 2Gi}, accessModes: [ReadWriteMany], nfs: {server: a, path: /a}}, status: {}}
  v1 PersistentVolumeClaim: {spec: &claim {accessModes: [ReadWriteMany], resources: {requests: {storage: 2Gi}}}, status: {}}
  apps/v1 Deployment: {spec: {selector: &selector {matchLabels: {app: app}}, template: *template, strategy: {}}, status: {}}
  apps/v1 ReplicaSet: {spec: {selector: *selector, template: *template}, status: {}}
  apps/v1 DaemonSet: {spec: {selector: *selector, template: *template, updateStrategy: {}}, status: {}}
  apps/v1 StatefulSet: {spec: {selector: *selector, template: *template, volumeClaimTemplates: [{metadata: {name: web}, spec: *claim}]}, status: {}}
  apps/v1 ControllerRevision: {revision: 1, data: {a: 1}}
  batch/v1 Job: {spec: &job {template: {spec: {<<: *pod, restartPolicy: Never}}}, status: {}}
  batch/v1 CronJob: {spec: {schedule: "0 * * * *", jobTemplate: {spec: *job}}, status: {}}
  autoscaling/v1 HorizontalPodAutoscaler: {spec: &autoscaler {scaleTargetRef: {apiVersion: apps/v1, kind: StatefulSet, name: app}, maxReplicas: 5}, status: {}}
  autoscaling/v2 HorizontalPodAutoscaler: {spec: {<<: *autoscaler, behavior: {scaleUp: {}}}, status: {}}
  policy/v1 PodDisruptionBudget: {spec: {selector: *selector}, status: {}}
  networking.k8s.io/v1 Ingress: {spec: {rules: [{http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: app, port: {name: web}}}}]}}]}, status: {}}
  networking.k8s.io/v1 IngressClass: {spec: {controller: example.com/a}}
  networking.k8s.io/v1 NetworkPolicy: {spec: {podSelector: *selector, ingress: [{}]}}
  discovery.k8s.io/v1 EndpointSlice: {addressType: IPv4, endpoints: [{addresses: [192.0.2.1]}], ports: [{port: 80}]}
  coordination.k8s.io/v1 Lease: {spec: {holderIdentity: app}}
  rbac.authorization.k8s.io/v1 ClusterRole: {rules: [{verbs: [list], apiGroups: [apps], resources: ["*"]}]}
  rbac.authorization.k8s.io/v1 RoleBinding: {roleRef: {kind: ClusterRole, name: view}, subjects: [{kind: ServiceAccount, name: app}]}
  scheduling.k8s.io/v1 PriorityClass: {value: 1}
  node.k8s.io/v1 RuntimeClass: {handler: app}
  storage.k8s.io/v1 StorageClass: {provisioner: example.com/a}
  storage.k8s.io/v1 CSIDriver: {spec: {attachRequired: false}}
  storage.k8s.io/v1 VolumeAttachment: {spec: {attacher: app, nodeName: a, source: {persistentVolumeName: app}}, status: {}}
  admissionregistration.k8s.io/v1 MutatingWebhookConfiguration: &hooks {webhooks: [{name: a.example.com, sideEffects: None, admissionReviewVersions: [v1], clientConfig: {service: {namespace: a, name: a}}}]}
  admissionregistration.k8s.io/v1 ValidatingWebhookConfiguration: *hooks
  admissionregistration.k8s.io/v1 ValidatingAdmissionPolicy: {spec: {validations: [{expression: "false"}], matchConstraints: {resourceRules: [{operations: [UPDATE], apiGroups: [a], apiVersions: ["*"], resources: [a]}]}}, status: {}}
