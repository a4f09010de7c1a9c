import pytest

from crdkit.apimachinery.gocompat.regexp import compile_error


@pytest.mark.parametrize(
    ("pattern", "problem"),
    [
        ("(", "missing closing ): `(`"),
        ("ab)", "unexpected ): `ab)`"),
        ("x[a-", "missing closing ]: `[a-`"),
        ("(?!a)", "invalid or unsupported Perl syntax: `(?!`"),
        ("(?>a)", "invalid or unsupported Perl syntax: `(?>`"),
        ("x(?<=a)b", "invalid named capture: `(?<=a)b`"),
        ("(?<!a)(?P<n>b)", "invalid named capture: `(?<!a)(?P<n>`"),
        ("(?P<n", "invalid named capture: `(?P<n`"),
        (r"\1", r"invalid escape sequence: `\1`"),
        (r"a\C", r"invalid escape sequence: `\C`"),
        ("*", "missing argument to repetition operator: `*`"),
        ("a**", "invalid nested repetition operator: `**`"),
        ("a{1001}", "invalid repeat count: `{1001}`"),
        ("a{2,1}", "invalid repeat count: `{2,1}`"),
        ("a\\", "trailing backslash at end of expression: ``"),
        ("[z-a]", "invalid character class range: `z-a`"),
        ("[[:foo:]]", "invalid character class range: `[:foo:]`"),
        ("(" * 1200 + ")" * 1200, f"expression nests too deeply: `{'(' * 1200 + ')' * 1200}`"),
    ],
)
def test_invalid_patterns(pattern: str, problem: str) -> None:
    assert compile_error(pattern) == f"error parsing regexp: {problem}"


@pytest.mark.slow
@pytest.mark.parametrize(
    "pattern", ["", "^a$", "(?P<n>a)(?P<n>b)", r"\Q\C\E", r"^\p{L}{1,1000}$", "(?i:a)", r"[\d-]", "[(]" * 1200]
)
def test_valid_patterns(pattern: str) -> None:
    assert compile_error(pattern) == ""


def test_unclosed_character_classes_are_rejected() -> None:
    assert "missing closing ]" in compile_error(r"\Q\C\E" + "[:" * 800)


@pytest.mark.slow
@pytest.mark.parametrize(("unit", "count"), [(r"\pL{1000}", 10), (r"\pL", 10_000), ("[:", 50_000), ("(a|b)", 100_000)])
def test_pattern_that_would_take_seconds_to_compile_is_rejected(unit: str, count: int) -> None:
    assert compile_error(unit * count).startswith("error parsing regexp: expression too large")
