since: "1.38"
cases:
- name: lists
  about: a shard selector filters lists of each format, and is reported in their metadata
  steps:
  - &crd
    do: POST /apis/apiextensions.k8s.io/v1/customresourcedefinitions
    show: none
    body:
      apiVersion: apiextensions.k8s.io/v1
      kind: CustomResourceDefinition
      metadata: {name: 'kilns.${ID}.example.com'}
      spec:
        group: ${ID}.example.com
        scope: Namespaced
        names: {plural: kilns, kind: Kiln}
        versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]
  - &first
    do: POST /apis/${ID}.example.com/v1/namespaces/default/kilns
    body: {apiVersion: '${ID}.example.com/v1', kind: Kiln, metadata: {name: a, labels: {hot: 'yes'}}}
    save: {rv: metadata.resourceVersion}
    show: none
  - &second
    do: POST /apis/${ID}.example.com/v1/namespaces/kube-public/kilns
    body: {apiVersion: '${ID}.example.com/v1', kind: Kiln, metadata: {name: b}}
    show: none
  - &third
    do: POST /apis/${ID}.example.com/v1/namespaces/default/kilns
    body: {apiVersion: '${ID}.example.com/v1', kind: Kiln, metadata: {name: c}}
    show: none
  - do: GET /apis/${ID}.example.com/v1/kilns?shardSelector=shardRange(object.metadata.namespace,'0x0000000000000000','0xe000000000000000')
  - do: GET /apis/${ID}.example.com/v1/kilns?shardSelector=shardRange(object.metadata.namespace,'0xe000000000000000','0x10000000000000000')
  - do: GET /apis/${ID}.example.com/v1/kilns?labelSelector=hot&shardSelector=shardRange(object.metadata.uid,'0x8000000000000000','0x10000000000000000')||(shardRange(object.metadata.uid,"0x0000000000000000","0x8000000000000000"))
  - do: GET /apis/${ID}.example.com/v1/kilns?limit=1&shardSelector=shardRange(object.metadata.uid,'0x0000000000000000','0x10000000000000000')
  - do: GET /apis/${ID}.example.com/v1/kilns?shardSelector=shardRange(object.metadata.namespace,'0xe000000000000000','0x10000000000000000')
    accept: application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1
  - do: GET /apis/${ID}.example.com/v1/kilns?includeObject=None&shardSelector=shardRange(object.metadata.namespace,'0xe000000000000000','0x10000000000000000')
    accept: application/json;as=Table;g=meta.k8s.io;v=v1
  - do: GET /api/v1/configmaps?shardSelector=shardRange(object.metadata.uid,'0x0000000000000000','0x0000000000000001')
  - do: GET /apis/${ID}.example.com/v1/kilns?shardSelector=
    show: [metadata]
  - do: GET /apis/${ID}.example.com/v1/namespaces/default/kilns/a?shardSelector=nonsense
    show: [metadata.name]
- name: watches
  about: a watch has only the events of its shard
  steps:
  - *crd
  - *first
  - *second
  - *third
  - do: DELETE /apis/${ID}.example.com/v1/namespaces/kube-public/kilns/b
  - watch: /apis/${ID}.example.com/v1/kilns?watch=1&resourceVersion=${rv}&shardSelector=shardRange(object.metadata.namespace,'0x0000000000000000','0xe000000000000000')
    seconds: 1
  - watch: /apis/${ID}.example.com/v1/kilns?watch=1&resourceVersion=${rv}&shardSelector=shardRange(object.metadata.namespace,'0xe000000000000000','0x10000000000000000')
    seconds: 1
  - watch: /apis/${ID}.example.com/v1/kilns?watch=1&shardSelector=shardRange(object.metadata.namespace,'0x0000000000000000','0xe000000000000000')
    seconds: 1
- name: delete-collection
  about: deletecollection removes only the objects of its shard
  steps:
  - *crd
  - *first
  - do: DELETE /apis/${ID}.example.com/v1/namespaces/default/kilns?shardSelector=shardRange(object.metadata.namespace,'0x0000000000000000','0xe000000000000000')
  - do: DELETE /apis/${ID}.example.com/v1/namespaces/default/kilns?shardSelector=shardRange(object.metadata.namespace,'0xe000000000000000','0x10000000000000000')
  - do: GET /apis/${ID}.example.com/v1/kilns
- name: invalid
  about: selectors that are rejected
  steps:
  - do: GET /api/v1/configmaps?shardSelector=%20
  - do: GET /api/v1/configmaps?shardSelector=shardRange(
  - do: GET /api/v1/configmaps?shardSelector=size(a)
  - do: GET /api/v1/configmaps?shardSelector=shardRange(object.metadata.uid)
  - do: GET /api/v1/configmaps?shardSelector=shardRange(object.metadata.name,'0x0000000000000000','0x8000000000000000')
  - do: GET /api/v1/configmaps?shardSelector=shardRange(object.metadata.uid,'0x0','0x8000000000000000')
  - do: GET /api/v1/configmaps?shardSelector=shardRange(object.metadata.uid,'0','0x8000000000000000')
  - do: GET /api/v1/configmaps?watch=1&shardSelector=shardRange(object.metadata.uid,'0x8000000000000000','0x8000000000000000')
  - do: GET /api/v1/configmaps?shardSelector=shardRange(object.metadata.uid,'0x0000000000000000','0x8000000000000000')||shardRange(object.metadata.namespace,'0x0000000000000000','0x8000000000000000')
  - do: GET /api/v1/configmaps?shardSelector=shardRange(object.metadata.uid,'0x0000000000000000','0x20000000000000000')
    show: [reason]
  - do: GET /api/v1/configmaps?shardSelector=shardRange(object.metadata.uid,0,1)
    show: [reason]
  - do: GET /api/v1/configmaps?shardSelector=true
    show: [reason]
