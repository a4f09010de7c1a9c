"""A CRD and custom resources for the tests of the testing API."""

from typing import Any

CRD = """
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: kites.example.com}
spec:
  group: example.com
  scope: Namespaced
  names: {plural: kites, kind: Kite}
  versions:
  - name: v1
    served: true
    storage: true
    subresources: {status: {}}
    schema: &schema
      openAPIV3Schema:
        type: object
        properties:
          spec: {type: object, properties: {lines: {type: integer}, color: {type: string}}}
          status: {type: object, x-kubernetes-preserve-unknown-fields: true}
  - {name: v1beta1, served: true, storage: false, schema: *schema}
"""
KITE = """
apiVersion: example.com/v1
kind: Kite
metadata: {name: a}
spec: {lines: 2}
"""
KITES = "/apis/example.com/v1/namespaces/default/kites"


def kite(name: str = "a", **spec: Any) -> dict[str, Any]:
    return {"apiVersion": "example.com/v1", "kind": "Kite", "metadata": {"name": name}, "spec": spec}
