"""Searches for example objects that prove a change to a CRD breaking.

A *proof* is a whole custom resource that worked with the old CRD, and that the new CRD rejects or prunes. Every proof
is checked with the code of crdkit's API server. So the search may guess freely, and its limits only trade time against
the number of changes that stay undecided.

`writes` proves what one create or update can show. It follows a *probe*, which names a field and suggests values for
it, such as a string of 4 characters for a maxLength lowered to 3. `violations` suggests further values, built from the
conditions of a CEL rule. `release_proofs` proves the failures that involve storage, a second version or server-side
apply.

A `Sampler` stands for one version of one CRD. It generates objects of that version, and simulates writing them.
"""
