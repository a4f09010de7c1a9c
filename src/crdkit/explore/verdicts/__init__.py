"""Turns transcripts into confirmed differences: what an operator does in a history, and does not do in a fresh install.

The input is an `Exploration`, whose terms (history, transcript, step, reference) `crdkit.explore` defines. Nothing here
runs a program or reads a clock, so the same input gives the same verdicts. crdkit has no specification of the operator,
so this package reports what has happened, and does not decide what the operator should have done.

The modules, in the order of the evaluation:

- `reference` learns from the reference runs what a fresh install looks like. `soundness` finds the problems of the
  setup that make it pointless to go on, and `fresh_install` finds the bugs that the reference runs show by themselves.
- `comparison` and `external_changes` list the differences of each step of another transcript. Their sources are
  `differences` (objects, as `state` presents them), `activity` (requests, exits and the log) and `invariants`.
- `rules` has the table of the sorts of difference.
- `exemptions` removes the differences that are noise, and `errors` marks the few that are errors. Every other
  difference is a warning.
- `verdict` collects the remaining differences of one transcript.
- `evaluator` decides from the verdicts of all transcripts which differences are confirmed.

While runs are under way, `waiting` uses the same evaluation to decide when a step may end.

Terms:

- The *masks* are the names and fields that vary between reference runs, such as a generated password.
- A *state* is the objects after one step, with placeholders for UIDs and random names, so that two runs can be equal.
- A *difference* is one thing that a step has and a working fresh install lacks, such as "Service default/web:
  spec.ports[http].port: 80, but 8080 in a fresh install". Its *rule* is its sort, here `DifferenceRule.DIFFERENT`.
- The *place* of a difference is its rule, object and field, without the values. Its *symptom* is the place without any
  names: "the port of some Service differs".
- An *exemption* is a named rule by which a difference is no finding, such as ``random-value``.
- An *observation* is a difference that no exemption has removed, together with its transcript and step.
- A difference has *lasted* if a run has waited for the whole recovery timeout and it was still there, or if waiting
  cannot undo it, as with a crash.
- A *timeout reference* is a reference run that waits for the whole recovery timeout too. It shows what the operator
  changes by itself in that time, for example on a timer.
- An observation is *confirmed* once two runs of its history alone have shown it, and it has lasted in one. A warning
  that could go away must also be absent from the timeout reference. Only confirmed observations make a finding.
"""
