# Schemas, in which ANY stands for another one. The first five have no children.
schemas: [{type: string}, {type: integer}, {type: number}, {type: boolean}, {x-kubernetes-int-or-string: true},
  {type: object, properties: {p: ANY, q: ANY}}, {type: object, properties: {p: ANY, in: ANY, s-t: {type: string, default: x}}},
  {type: object, maxProperties: 4, additionalProperties: ANY}, {type: array, maxItems: 4, items: ANY},
  {type: array, maxItems: 4, items: {type: integer}, x-kubernetes-list-type: set}, {x-kubernetes-preserve-unknown-fields: true},
  &keyed {type: array, maxItems: 4, x-kubernetes-list-type: map, x-kubernetes-list-map-keys: [id],
    items: {type: object, required: [id], properties: {id: {type: integer}, zone: {type: boolean, default: true}, p: ANY, q: ANY}}},
  {<<: *keyed, x-kubernetes-list-map-keys: [id, zone]}, {type: object, x-kubernetes-embedded-resource: true, x-kubernetes-preserve-unknown-fields: true}]
root: {type: object, properties: {spec: &part {type: object, properties: {p: ANY, q: ANY, r: ANY, replicas: {type: integer}}}, status: *part}}
# Keywords to add to a schema, by its type. A string is a validation rule.
keywords:
  string: [{maxLength: 1}, {minLength: 2}, {enum: [x, y]}, {pattern: ^x}, {format: date}, {format: byte}, self == oldSelf, self.size() == 1]
  integer: [{minimum: 1}, {maximum: 3, exclusiveMaximum: true}, {multipleOf: 2}, {format: int32}, self <= oldSelf + 1, 6 / self > 1]
  number: [{minimum: 0.5}, {maximum: 2}, {multipleOf: 0.5}, {format: float}, self == oldSelf]
  array: [{maxItems: 1}, {minItems: 1}, {x-kubernetes-list-type: atomic, x-kubernetes-list-map-keys: null}, self == oldSelf, "self.all(i, i == self[0])"]
  object: [{x-kubernetes-map-type: atomic}, {x-kubernetes-map-type: granular}, {minProperties: 1}, {required: [p]}, {not: {required: [q]}},
    {x-kubernetes-preserve-unknown-fields: true}, {anyOf: [{required: [p]}, {required: [q]}]}, self == oldSelf, has(self.p) || !has(oldSelf.p)]
# Values of a schema without children, by its type or extension.
values:
  string: [x, x, y, xy, "", "1999-12-31", eA==]
  integer: [0, 1, 2, 2, 3, 2147483648]
  number: [1, 2, 2.0, 0.5, -1.25]
  boolean: [true, false]
  object: [{apiVersion: a/v1, kind: A}, {apiVersion: a/v1, kind: A, metadata: {name: a, labels: {}}, p: [1]}]
  x-kubernetes-int-or-string: [1, "1", x]
  x-kubernetes-preserve-unknown-fields: &arbitrary [null, x, 1, 1.5, [], [null], [{p: 1}], {}, {p: null}, {p: {q: x}}, {q: [1]}]
arbitrary: *arbitrary
subresources: {status: {}, scale: {specReplicasPath: .spec.replicas, statusReplicasPath: .status.replicas}}
