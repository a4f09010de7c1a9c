"""``crdkit explore``: takes an operator through many histories, and compares each result with a fresh install.

The idea is that an operator's objects should depend on the custom resources, and not on how they came to be. So no test
has to be written: whatever happens on the way, the result should be that of a fresh install.

`scenario` reads the input. `explorer` has the reference runs made, asks ``plans`` for the histories, and hands them
from the `backlog` to the `pool` of worker processes. There, ``runs`` turns each history into a transcript, whose types
are in ``transcripts``. ``verdicts`` evaluates the transcripts, and ``report`` groups the confirmed differences into
findings.

Terms:

- The *scenario* has the *setup*, which installs the operator, and the *steps* that a user then performs. Step 0 is the
  start of the operator. By default, step 1 applies the samples and step 2 deletes them.
- The *samples* are the user's custom resources. *Children* are the objects that the operator creates for them.
- A *run* is one start of the operator on a clean, simulated cluster.
- A *reference* is a run that follows the scenario and nothing else. Its result is the *fresh install*.
- A *history* is one thing to try, such as "the operator is killed just after it creates the Secret". A *check* is a
  group of histories, such as ``faults``, ``edits`` or ``drift``.
- An *attempt* is one try of a history, and its *transcript* has the requests, objects and output of each step.
- A *replay* is a further attempt alone, which must show a difference again before it is reported.
- The *recovery timeout* is how long the operator gets to remove a difference from the fresh install.
- A *finding* is a group of confirmed differences with a likely common cause. It is an *error* only if one run shows it
  by itself, as with a crash. A mere difference from the fresh install is a *warning*.

The package does not know what an operator is meant to do. It cannot find a wrong value that a fresh install has too,
and it leaves to the author whether a warning is a bug.
"""
