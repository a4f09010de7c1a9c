"""The verdict on a change to the schema of a CRD."""

from crdkit.checkers.diff.changes import Verdict
from crdkit.checkers.diff.release.crds import diff_crds
from tests.support.checkers.crds import load_crd
from tests.support.checkers.widgets import (
    manifest,
    version,
)


def verdict(old_source, new_source):
    old, new = load_crd(old_source), load_crd(new_source)
    changes = diff_crds(old, new)
    for change in changes:
        if change.version:
            assert (change.verdict == "breaking") == bool(change.proof)
        if proof := change.proof:
            before, after = (
                crd.admit(proof.example, proof.old_object, subresource=proof.subresource, field_validation="Strict")
                for crd in (old, new)
            )
            assert before.accepted
            assert after.object != before.object
    return Verdict.worst(change.verdict for change in changes)


def schema_verdict(old, new):
    return verdict(manifest(version(old)), manifest(version(new)))


STATUS = {"status": {}}
