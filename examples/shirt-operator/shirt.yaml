apiVersion: shop.example.com/v1alpha1
kind: Shirt
metadata:
  name: blue
spec:
  colour: blue
