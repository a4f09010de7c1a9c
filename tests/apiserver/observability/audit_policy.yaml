apiVersion: audit.k8s.io/v1
kind: Policy
omitStages: [RequestReceived]
omitManagedFields: true
rules:
- {level: None, users: [alice], verbs: [list]}
- {level: Metadata, resources: [{group: "", resources: [secrets]}]}
- {level: RequestResponse, omitManagedFields: false, resources: [{resources: [configmaps], resourceNames: [managed]}]}
- {level: Request, resources: [{resources: ["*/status"]}, {group: coordination.k8s.io}]}
- {level: Metadata, verbs: [watch], namespaces: [quiet], omitStages: [ResponseStarted]}
- {level: RequestResponse, namespaces: [default], resources: [{resources: [configmaps/*]}]}
- {level: Metadata, userGroups: [dev], nonResourceURLs: [/vers*]}
