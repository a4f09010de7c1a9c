"""Shows that a changed CEL rule or pattern still accepts every value that was valid, without trying real objects.

`patterns` compares two regular expressions by the strings that they match: ``^[a-z]+$`` matches all that ``^a+$`` does.
`implication` shows that a new CEL rule follows from the old schema and the old rules, which it calls *premises*:
``self > 0`` follows from ``self > 5``. It splits all possible objects into *cases*, and `cases` evaluates an expression
in one case. Expressions are *terms*, the nested tuples of `crdkit.checkers.cel_terms`.

Both analyses are sound but incomplete. "Proven" must always be right, because ``crdkit diff`` then calls the change
compatible. "Not proven" may only mean that the expression is too complex. CEL's cost budget is not considered.
"""
