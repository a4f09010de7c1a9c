# Each Application installs a Service with its own name and the port that it is given.
tool: argo
files:
  web/Chart.yaml: *chart
  web/values.yaml: {port: 80}
  web/templates/service.yaml: *service-template
  argocd/set.yaml:
    apiVersion: argoproj.io/v1alpha1
    kind: ApplicationSet
    metadata: {name: sites, namespace: argocd}
    spec:
      generators:
      - &list {list: {elements: [{site: eu, port: "81"}, {site: us, port: "82"}]}}
      template:
        metadata: {name: "web-{{site}}"}
        spec:
          project: default
          source: {repoURL: *origin, targetRevision: main, path: web, helm: {values: "port: {{port}}"}}
          destination: {server: *server, namespace: shop}
cases:
  list: {}
  list-invalid-element:
    files:
      argocd/set.yaml:
        spec:
          generators:
          - &invalid-list {list: {elements: [{site: eu, port: "81"}, {site: us, port: "80000"}]}}
  list-unknown-parameter:
    files:
      argocd/set.yaml: {spec: {template: {metadata: {name: "web-{{site}}-{{stage}}"}}}}
  duplicate-names:
    files:
      argocd/set.yaml: {spec: {template: {metadata: {name: web}}}}
  selector:
    files:
      argocd/set.yaml: {spec: {generators: [{<<: *invalid-list, selector: {matchLabels: {site: eu}}}]}}
  selector-keeps-invalid-element:
    files:
      argocd/set.yaml:
        spec:
          generators:
          - {<<: *invalid-list, selector: {matchExpressions: [{key: site, operator: NotIn, values: [eu]}]}}
  generator-template:
    files:
      argocd/set.yaml:
        spec:
          generators:
          - list:
              elements: [{site: eu, port: "81"}]
              template: {metadata: {}, spec: {project: "", destination: {namespace: blog}}}

  go-template:
    files:
      argocd/set.yaml:
        spec:
          goTemplate: true
          template:
            metadata: {name: "web-{{ .site }}"}
            spec: {source: {helm: {values: "port: {{ .port | default 90 }}"}}}
  go-template-without-dot:
    like: go-template
    files:
      argocd/set.yaml: {spec: {template: {metadata: {name: "web-{{site}}"}}}}
  missing-key:
    like: go-template
    files:
      argocd/set.yaml: {spec: {generators: [{list: {elements: [{site: eu}]}}]}}
  missing-key-is-error:
    like: missing-key
    files:
      argocd/set.yaml: {spec: {goTemplateOptions: [missingkey=error]}}
  invalid-name:
    like: go-template
    files:
      argocd/set.yaml: {spec: {generators: [{list: {elements: [{site: Feature/New_Cart}]}}]}}
  normalize:
    like: invalid-name
    files:
      argocd/set.yaml: {spec: {template: {metadata: {name: "web-{{ .site | normalize }}"}}}}
  slugify:
    like: invalid-name
    files:
      argocd/set.yaml: {spec: {template: {metadata: {name: "web-{{ .site | slugify 12 }}"}}}}
  template-patch:
    like: go-template
    files:
      argocd/set.yaml:
        spec:
          templatePatch: |
            spec:
              destination:
                namespace: {{ if eq .site "us" }}blog{{ else }}shop{{ end }}
  template-patch-invalid-value:
    like: go-template
    files:
      argocd/set.yaml:
        spec:
          templatePatch: |
            spec:
              source:
                helm:
                  parameters: [{name: port, value: "{{ .port }}000"}]

  git-directories:
    files:
      web/Chart.yaml: null
      web/values.yaml: null
      web/templates/service.yaml: null
      apps/cart/settings.yaml: *config-map
      apps/search/other.yaml: *other-config-map
      argocd/set.yaml:
        spec:
          generators: [{git: {repoURL: *origin, revision: main, directories: [{path: "apps/*"}]}}]
          template:
            metadata: {name: "{{path.basename}}"}
            spec: {source: {path: "{{path}}", helm: null}}
  git-directories-invalid-name:
    like: git-directories
    files:
      apps/Old_Cart/old.yaml: {<<: *config-map, metadata: {name: old}}
  git-directories-excluded:
    like: git-directories-invalid-name
    files:
      argocd/set.yaml:
        spec:
          generators:
          - git: {repoURL: *origin, revision: main, directories: [{path: "apps/Old*", exclude: true}, {path: "apps/*"}]}
  git-directories-normalized:
    like: git-directories-invalid-name
    files:
      argocd/set.yaml:
        spec:
          goTemplate: true
          template:
            metadata: {name: "{{ index .path.segments 0 }}-{{ .path.basenameNormalized }}"}
            spec: {source: {path: "{{ .path.path }}"}}
  git-files:
    files:
      sites/eu/config.json: '{"service": {"port": 81}}'
      sites/us/east/config.json: '{"service": {"port": 82}}'
      argocd/set.yaml:
        spec:
          generators: [{git: {repoURL: *origin, revision: main, files: [{path: "sites/*/config.json"}]}}]
          template:
            metadata: {name: "web-{{path.basename}}"}
            spec: {source: {helm: {values: "port: {{service.port}}"}}}
  git-files-invalid-value:
    like: git-files
    files: {sites/eu/config.json: '{"service": {"port": 80000}}'}
  git-files-malformed:
    like: git-files
    files: {sites/eu/config.json: '{"service": '}

  matrix:
    files:
      argocd/set.yaml:
        spec:
          generators: [{matrix: {generators: [*list, {list: {elements: [{stage: test}, {stage: prod}]}}]}}]
          template: {metadata: {name: "web-{{site}}-{{stage}}"}}
  matrix-duplicate-names:
    like: matrix
    files:
      argocd/set.yaml: {spec: {template: {metadata: {name: "web-{{site}}"}}}}
  matrix-conflicting-parameters:
    files:
      argocd/set.yaml: {spec: {generators: [{matrix: {generators: [*list, {list: {elements: [{port: "83"}]}}]}}]}}
  matrix-conflicting-parameters-go-template:
    like: go-template
    files:
      argocd/set.yaml: {spec: {generators: [{matrix: {generators: [*list, {list: {elements: [{port: "83"}]}}]}}]}}
  matrix-of-three:
    files:
      argocd/set.yaml:
        spec:
          generators: [{matrix: {generators: [*list, {list: {elements: [{a: b}]}}, {list: {elements: [{c: d}]}}]}}]
  matrix-second-uses-first:
    like: go-template
    files:
      sites/eu.yaml: {port: 81}
      sites/us.yaml: {port: 80000}
      argocd/set.yaml:
        spec:
          generators:
          - matrix:
              generators:
              - list: {elements: [{site: eu}]}
              - &site-file {git: {repoURL: *origin, revision: main, files: [{path: "sites/{{ .site }}.yaml"}]}}
  matrix-second-uses-first-invalid:
    like: matrix-second-uses-first
    files:
      argocd/set.yaml: {spec: {generators: [{matrix: {generators: [{list: {elements: [{site: us}]}}, *site-file]}}]}}
  merge:
    files:
      argocd/set.yaml:
        spec:
          generators:
          - merge:
              mergeKeys: [site]
              generators: [*invalid-list, {list: {elements: [{site: us, port: "83"}, {site: asia, port: "0"}]}}]
  merge-invalid-override:
    files:
      argocd/set.yaml: {spec: {generators: [{merge: {mergeKeys: [site], generators: [*list, *invalid-list]}}]}}
  merge-repeated-key:
    files:
      argocd/set.yaml:
        spec:
          generators:
          - merge: {mergeKeys: [site], generators: [*list, {list: {elements: [{site: us}, {site: us}]}}]}
