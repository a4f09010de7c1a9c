"""When edits can no longer share a run."""

from unittest.mock import Mock

import pytest

from crdkit.apimachinery.meta.paths import SPEC
from crdkit.explore.runs.edits import EditBatch
from crdkit.explore.scenario import ExploreError
from crdkit.explore.transcripts.histories import Edit
from crdkit.explore.transcripts.keys import key_of
from crdkit.explore.transcripts.requests import Request
from tests.support.explore.builders import kite, make, request

OUTSIDE = make("ConfigMap", metadata={"namespace": "kube-system"})


def check_separation(sent: Request) -> None:
    """Check a batch whose operator has sent one request since its start."""
    run = Mock(setup=Mock(ignore=()), journal=Mock(aliases={}, requests=[sent], output=[]))
    history = Edit("edits:Kite/a:remove:spec", 1, key_of(kite()), SPEC, "remove spec", kite())
    batch = EditBatch([history, history], run, run, Mock())
    batch._start_times[run] = 0
    batch._check_separation(usual_origins=())


@pytest.mark.parametrize("code", [201, 403, 422])
def test_a_write_outside_the_copies_splits_the_batch_even_if_it_is_rejected(code: int) -> None:
    with pytest.raises(ExploreError, match="outside their copies"):
        check_separation(request("create", OUTSIDE, code, seconds=1))


@pytest.mark.parametrize(("verb", "code"), [("get", 403), ("create", 409)])
def test_a_rejected_read_or_a_conflict_outside_the_copies_does_not_split_the_batch(verb: str, code: int) -> None:
    check_separation(request(verb, OUTSIDE, code, seconds=1))
