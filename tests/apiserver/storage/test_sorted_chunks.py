from bisect import bisect_right
from itertools import count

import pytest
from hypothesis import given
from hypothesis import strategies as st

from crdkit.apiserver.storage import sorted_chunks
from crdkit.apiserver.storage.sorted_chunks import SortedChunks
from crdkit.apiserver.storage.types import Entry, Revision

KEYS = st.text("ab/\ud7ff\U00010000", max_size=4)


@pytest.mark.slow
@given(st.lists(st.tuples(KEYS.filter(bool), st.booleans()), max_size=60), KEYS, KEYS, st.integers(0, 5))
def test_chunks_behave_like_a_sorted_list(steps: list[tuple[str, bool]], prefix: str, after: str, limit: int) -> None:
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(sorted_chunks, "LENGTH", 2)
        model = {key: Entry(key, b"", Revision(0)) for key in "ab"}
        entries = SortedChunks(model.values())
        for revision, (key, puts) in enumerate(steps, 1):
            if puts:
                model[key] = Entry(key, b"", Revision(revision))
                entries.put(model[key])
            elif key in model:
                entries.remove(key)
                del model[key]
        ordered = sorted(model, key=str.encode)
        found = [key for key in ordered[bisect_right(ordered, after) if after else 0 :] if key.startswith(prefix)]
        page = found[:limit] if limit else found
        slices, remaining = entries.slices(prefix, after, limit)
        assert [entry for part in slices for entry in part.entries] == [model[key] for key in page]
        assert remaining == len(found) - len(page)
        assert all(part.entries for part in slices)


def test_write_invalidates_only_its_chunk() -> None:
    revisions = count()
    entries = SortedChunks(
        Entry(f"{number:04}", b"", Revision(next(revisions))) for number in range(4 * sorted_chunks.LENGTH)
    )
    slices, _ = entries.slices("")
    for part in slices:
        part.chunk.derived["text"] = [entry.revision for entry in part.entries]
    entries.put(Entry("0001", b"", Revision(next(revisions))))
    entries.put(Entry("0001x", b"", Revision(next(revisions))))
    entries.remove(f"{4 * sorted_chunks.LENGTH - 1:04}")
    kept = [bool(part.chunk.derived) for part in entries.slices("")[0]]
    assert kept == [False, True, True, False]


def test_value_derived_during_a_write_is_discarded() -> None:
    entries = SortedChunks([Entry("a", b"", Revision(1))])
    derived = entries.slices("")[0][0].chunk.derived
    entries.put(Entry("a", b"", Revision(2)))
    derived["text"] = [1]
    assert not entries.slices("")[0][0].chunk.derived
