"""Two states of an object of the console's example, for the playground."""

OLD_OBJECT = """\
apiVersion: demo.example.com/v1
kind: Database
metadata:
  name: orders
spec:
  engine: postgres
  storageGiB: 200
"""
OBJECT = OLD_OBJECT.replace("200", "100") + "  tier: production\n  replicas: 2\n  region: eu-west\n"
