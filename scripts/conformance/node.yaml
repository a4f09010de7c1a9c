# Some specs need two Nodes.
apiVersion: v1
kind: Node
metadata:
  name: second
  labels: {kubernetes.io/hostname: second, kubernetes.io/os: linux}
