"""Formats the findings and results of an exploration as text, and in the formats of the checkers.

The input is an `Evaluator`, which has the confirmed *observations* of each history: its differences from a fresh
install. `report` builds what all formats share. It drops the observations that the user's `baseline` accepts, and has
`groups` gather the rest into findings. `titles` words each finding, and `evidence` picks what the operator has said
about it.

`text` and `structured` write the terminal's text and JSON. `sections` writes the server's trace of each finding.

One bug usually shows in many histories. A *finding* is a group of *occurrences*, each of which is one step of one
history. The *lead* of an occurrence is the observation that is the likeliest cause of its others. For example, a
rejected update leads, and the outdated field of that object follows.

Nothing here decides whether a difference is confirmed or is an error. ``verdicts`` has done that.
"""
