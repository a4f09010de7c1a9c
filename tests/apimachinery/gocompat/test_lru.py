"""Caches bounded in bytes."""

from crdkit.apimachinery.gocompat.lru import ENTRY_OVERHEAD, LRUCache, cache_short_strings


def test_least_recently_used_entry_is_evicted() -> None:
    cache = LRUCache(2 * (1000 + ENTRY_OVERHEAD))
    cache.put("a", 1, 1000)
    cache.put("b", 2, 1000)
    cache.get("a")
    cache.put("c", 3, 1000)
    assert [cache.get(key) for key in "abc"] == [1, None, 3]


def test_oversized_value_evicts_only_its_predecessor() -> None:
    cache = LRUCache(1000)
    cache.put("a", 1, 10)
    cache.put("b", 2, 10)
    cache.put("b", 3, 5000)
    assert (cache.get("a"), cache.get("b"), cache.used_bytes) == (1, None, 10 + ENTRY_OVERHEAD)


def test_only_short_strings_are_memoized() -> None:
    split = cache_short_strings(str.split)
    assert split("a") is split("a")
    assert split("a" * 300) is not split("a" * 300)
