from crdkit.apimachinery.meta.shortening import abbreviate, as_phrase, cut, listed, shortened


def test_a_long_text_keeps_both_ends():
    assert [shortened(text, 4) for text in ("abcd", "abcde")] == ["abcd", "ab ... de"]


def test_no_word_is_cut_in_half():
    assert [cut("one two three", length) for length in (13, 12, 2)] == ["one two three", "one two", ""]


def test_a_long_list_counts_the_rest():
    assert [abbreviate(list(items)) for items in ("abc", "abcd")] == ["a, b, c", "a, b, c and 1 more"]
    assert listed("aabbc") == "a, b, c"


def test_a_phrase_has_at_most_three_parts():
    assert [as_phrase(items, "or") for items in ("aa", "ab", "abc", "abcd")] == [
        "a",
        "a or b",
        "a, b or c",
        "a, b or 2 more",
    ]
