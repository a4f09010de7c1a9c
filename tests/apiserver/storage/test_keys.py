import pytest
from hypothesis import given
from hypothesis import strategies as st

from crdkit.apiserver.storage.keys import PrefixMap

pytestmark = pytest.mark.slow

KEYS = st.text("ab/\ud7ff\U00010000", max_size=4)


@given(st.lists(KEYS), KEYS)
def test_a_prefix_map_finds_the_prefixes_of_a_key(prefixes: list[str], key: str) -> None:
    prefix_map: PrefixMap[int] = PrefixMap()
    for number, prefix in enumerate(prefixes):
        prefix_map.add(prefix, number)
    assert sorted(prefix_map.matching(key)) == [
        number for number, prefix in enumerate(prefixes) if key.startswith(prefix)
    ]
    for number, prefix in enumerate(prefixes):
        prefix_map.discard(prefix, number)
    assert list(prefix_map) == []
