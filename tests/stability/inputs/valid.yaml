apiVersion: example.com/v1
kind: Kite
metadata: {name: valid}
spec: {color: blue, lines: 2}
