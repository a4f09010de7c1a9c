# Run with: crdkit test examples/crd-tests --min-coverage 100
crd: backups.yaml
base:
  spec: {database: orders}
cases:
  - name: the numbers of copies have defaults
    object: {}
    expect:
      object:
        spec: {minCopies: 1, maxCopies: 7}

  - name: the database is required
    object:
      spec: {database: null}
    expect:
      errors: ["spec.database: Required value"]

  - name: the minimum cannot exceed the maximum
    object:
      spec: {minCopies: 8}
    expect:
      errors: [minCopies must not exceed maxCopies]

  - name: the database cannot change
    old: {}
    object:
      spec: {database: customers}
    expect:
      errors: [database is immutable]

  - name: an object from before the rule can still be labeled
    old:
      spec: {minCopies: 8}
    object:
      metadata:
        labels: {team: shop}
      spec: {minCopies: 8}
    expect:
      warnings: [minCopies must not exceed maxCopies]

  - name: the status is validated
    subresource: status
    old: {}
    object:
      status: {copies: -1}
    expect:
      errors: [should be greater than or equal to 0]
