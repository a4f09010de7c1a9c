apiVersion: v2
name: shirt-operator
description: Orders Shirts
version: 0.1.0
appVersion: 0.1.0
