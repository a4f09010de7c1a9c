"""The data that runs produce and verdicts are based on. It is sent between processes, and never saved.

`histories` has a type for each thing that can be tried. `transcript` has the record of one attempt at a history: for
each step, the operator's `requests`, its lines of output, and a *snapshot* of the objects at the end. An `Exploration`
has all transcripts. Users get only the `Recording` of a run, which is the server's own trace.

The other modules read this data for both runs and verdicts. `keys` identifies objects. `fields` *flattens* an object
into paths and values, such as ``spec.ports[http].port`` and ``80``. `output` and `stack_traces` find errors in the
operator's log, `cutting` shortens them, `secrets` decodes Secrets, and `ignore` matches the user's ``--ignore``.

Nothing here starts a program, or decides whether the operator is right.
"""

from typing import Final

CHECKS: Final = ("reference", "upgrade", "edits", "drift", "neighbors", "names", "faults")
"""The groups of histories. They stand here so that ``--help`` can list them without importing a module."""
