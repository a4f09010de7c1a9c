apiVersion: example.com/v1
kind: Kite
metadata: {name: invalid}
spec: {lines: 5}
---
apiVersion: other.example.com/v1
kind: Unknown
metadata: {name: skipped}
