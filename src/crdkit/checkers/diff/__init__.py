"""Implements ``crdkit diff``, which says how each change between two sets of CRDs affects their users.

The input is an old and a new *revision*: a set of CRDs from files, git or a cluster. The output is a list of *changes*,
each with a *verdict*. ``breaking`` means that a request which used to work is rejected or loses data, ``compatible``
that all such requests still work, and ``review`` that a person has to look. The steps are:

1. `revisions` reads both revisions, and pairs their CRDs by name.
2. `release` compares the two definitions of a CRD: names, versions, subresources, and what ``helm upgrade`` does.
3. `schema` compares the schemas of each version. Each changed keyword is a *difference*, such as a maxLength lowered
   from 5 to 3. With the help of `expressions`, it tries to show that the difference is *safe*: every value that was
   valid stays valid.
4. A difference that may be unsafe has a *probe*, which says what values to try, here a string of 4 characters. `proofs`
   puts them in whole objects and writes those with both CRDs. An object that only the old CRD accepts or keeps intact
   is a *proof*, and makes the change breaking. A change that is neither safe nor proven is *undecided*.
5. `objects` checks the user's existing custom resources, if any were given.
6. `report` groups the changes and prints them.

So the search for proofs is free to guess, since each proof is validated, while the rules that call a change safe must
never be wrong. `changes` has the data types that the steps share.

The package does not call conversion webhooks. It does not consider clients that only read objects, or values that a
client sent in a field that the old CRD pruned.
"""
