apiVersion: demo.example.com/v1
kind: Database
metadata:
  name: orders
  namespace: shop
spec:
  engine: postgres
  storageGiB: 200
  tier: production
  replicas: 3
  users:
    - {name: checkout, role: owner}
---
apiVersion: demo.example.com/v1
kind: Database
metadata:
  name: catalog
  namespace: shop
spec:
  engine: mysql
  storageGiB: 50
  tier: production
  replicas: 3
---
apiVersion: demo.example.com/v1
kind: Database
metadata:
  name: reviews
  namespace: shop
spec:
  engine: postgres
  storageGiB: 10
---
apiVersion: demo.example.com/v1
kind: Database
metadata:
  name: warehouse
  namespace: analytics
spec:
  engine: postgres
  storageGiB: 2000
  replicas: 2
---
apiVersion: demo.example.com/v1
kind: Database
metadata:
  name: reports
  namespace: analytics
spec:
  engine: mysql
  storageGiB: 20
