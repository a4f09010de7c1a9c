"""Prints the result of ``crdkit diff``.

A CRD repeats a Go type wherever the type is used, so one edit can change many fields. Each such field is a *place*.
`entries` combines the changes that have the same verdict and message into one *entry*, such as "maxLength 63 added" at
12 places. `output` prints the entries as text, Markdown or JSON.

`findings` converts changes into the *findings* that all checkers share, for baselines and for the formats github, sarif
and junit. Baselines and the ``--ignore`` options work on single places, so accepting a change at one place does not
hide the same change at another.
"""
