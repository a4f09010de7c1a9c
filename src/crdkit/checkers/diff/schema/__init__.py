"""Lists the differences between the old and the new schema of a CRD version, and decides which are safe.

A *difference* is one changed keyword of one field. It is *safe* if every value that the old schema accepted is still
accepted, as with a maxLength raised from 3 to 5. A safe difference gets the verdict "compatible". Any other gets
"review", and usually a *probe*: instructions for `proofs` on how to find an object that the difference breaks. This
package never says "breaking". When in doubt it must choose "review", since a wrong "compatible" hides a breaking
change.

`schemas` walks both schemas, and compares types, fields, defaults and list types. For each field, it calls
`constraints` for bounds, patterns, formats, enums and ``oneOf`` and its relatives, and `rules` for the CEL rules.
`embedded_types` labels the differences that come from a Kubernetes type such as Container, without changing their
verdict.

A field that the old schema pruned counts as never set, so a new constraint on a new optional field is safe.
"""
