"""``crdkit versions test``: sends custom resources through the conversion of a CRD, and reports what goes wrong.

The input is a CRD, its conversion (a webhook, a Python function or the strategy ``None``), and optionally some custom
resources of the user. The test treats the conversion as a black box. It is a property-based test, with four stages:

| Package | Job |
|---|---|
| `generate` | Makes random objects that the schema accepts, and one for each case that those have missed |
| `convert` | Sends an object to another version and back, as a server would |
| `compare` | Decides which rule of `problems` applies to each difference, and confirms it with further requests |
| `shrink` | Reduces the object of a problem. For a failed conversion, it finds the field that is the cause |

`compare` also has the tests that need more than one round trip: of server-side apply, of data that is kept in
annotations, and of which fields are alternatives.

`inputs` reads the manifests for the command, `tester` lists the round trips of each CRD, and `round_trip_test` runs the
stages for one of them. `grouping` groups the problems that are probably fixed together, and `results` has the report.
The scalars that `generate` tries, including the unusual ones, come from `crdkit.checkers.samples.distinct_values`.

The modules use these terms:

- A *round trip* is the versions that an object goes through, such as v1, v2 and v1 again. A *view* is the object as a
  client would read it after one of those conversions.
- A *field* is a place in the schema, such as ``spec.ports[*].name``, and a `Node` is its schema. A *path* is a place in
  one object, such as ``spec.ports[0].name``. An `Element` is a value with its path and its field.
- A *section* is a field that has other fields inside it, such as ``spec.tls``. An *opaque* field preserves unknown
  fields and declares no properties, so the schema says nothing about its content.
- A *sample* is one of the user's custom resources. Whatever a sample sets must survive.
- A value is *made up* if it is not zero, and neither the schema nor a sample names it, such as ``"host7"``. A
  conversion may have a good reason to reject such a value, for example because it expects a duration.
- *Ordinary* values are like the values that users write. *Boundary* values are zero, empty, large, or named by the
  schema or a sample. *Unusual* values, such as a string of 280 characters, are often allowed only by oversight.
- A *problem* is something that went wrong with one object. A *counterexample* is a problem with a small object and the
  steps that reproduce it on a cluster. Each one that is reported becomes a *finding*.

The test cannot see a mistake that the opposite direction undoes, such as two fields that are swapped both ways, and it
cannot know that a loss is intended. docs/reference/versions.md has the rules and the other limits.
"""
