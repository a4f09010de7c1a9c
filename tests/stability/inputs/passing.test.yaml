crd: old.yaml
cases:
- {name: two lines, object: {spec: {lines: 2}}}
