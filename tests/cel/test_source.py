from crdkit.cel.source import NO_LOCATION, ExpressionText, Issue


def test_positions_count_code_points() -> None:
    source = ExpressionText("aé\n\r\nb")
    assert [source.position(offset) for offset in range(6)] == [(1, 0), (1, 1), (1, 2), (2, 0), (2, 1), (3, 0)]
    assert source.position(NO_LOCATION) == (-1, -1)
    assert [source.line(number) for number in range(5)] == [None, "aé", "\r", "b", None]


def test_snippets_show_tabs_as_spaces() -> None:
    assert ExpressionText("\ta").report([Issue(1, "wrong")]) == "ERROR: <input>:1:2: wrong\n |  a\n | .^"


def test_long_snippets_are_omitted() -> None:
    assert ExpressionText("x" * 16385).report([Issue(0, "wrong")]) == "ERROR: <input>:1:1: wrong"


def test_the_caret_can_point_past_the_end() -> None:
    assert ExpressionText("ab").report([Issue(2, "end")]) == "ERROR: <input>:1:3: end\n | ab\n | ..^"
