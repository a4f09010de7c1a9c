"""Keeps tests from the user's own clusters, and never links to, moves or deletes one of the user's files.

`survey` finds what there is to hide, `plan` decides how, and `cover` does it, with `mounts`, or with `homes` and
`tools`. Helper processes import those, so they need only the standard library.

`protection` adds what only the process of the tests can do: the `guard` on sockets, and the state of Python's
`clients`, with their `discovery` caches. `python_site` patches those clients in other processes too.
"""
