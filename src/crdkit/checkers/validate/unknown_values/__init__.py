"""Validates objects in which some values are unknown: variables without a value, and secrets that are hidden.

The server would reject ``replicas: ${COUNT}`` as it is written, and that error would hide the real ones. So each
unknown value is replaced with a *guess*, and only the errors that do not depend on the guesses are reported. The object
then counts as checked in part.

`placeholders` decides whether an object needs guesses, and `secrets` finds its encrypted and masked values. `guesses`
searches for guesses that the server accepts, and filters the errors. `cel_reads` finds the fields that a failed CEL
rule reads, to see whether a guess may have caused the failure. Nothing is decrypted, and variables that have a value
were substituted during rendering.
"""
