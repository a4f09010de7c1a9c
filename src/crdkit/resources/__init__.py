"""The served resources: one package per API group, `custom` for custom resources, and the `registry` of them all."""
