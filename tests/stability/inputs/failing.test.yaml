crd: old.yaml
cases:
- {name: five lines, object: {spec: {lines: 5}}}
