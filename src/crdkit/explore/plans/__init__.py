"""Chooses the histories to try, from the scenario and the reference runs.

The reference runs show what there is to disturb: which requests the operator sends, and which objects it creates.
`samples` finds the *samples*, which are the user's custom resources, and the *children*, which are the objects that the
operator creates for them. Each check then has a module: `edits` varies the fields of the samples, `drift` changes and
deletes children, `names` renames the samples and gives them *neighbors* (copies, made by `copies`), and `faults` picks
the requests to fail. `plan` joins their histories, and applies ``--only``.

The time limit usually ends an exploration early, so each check puts its most promising histories first. A wrong guess
about that order only costs time. Nothing here runs the operator.
"""
