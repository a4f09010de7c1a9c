import pytest

from crdkit.cel.libraries.semver_parser import SemverError, parse, parse_normalized

ORDERED = [
    "1.0.0-1",
    "1.0.0-2",
    "1.0.0-10",
    "1.0.0-alpha",
    "1.0.0-alpha.1",
    "1.0.0-beta",
    "1.0.0",
    "1.0.1",
    "1.2.0",
    "1.10.0",
    "2.0.0",
]


def test_order() -> None:
    for index, string in enumerate(ORDERED):
        for other_index, other in enumerate(ORDERED):
            assert parse(string).compare(parse(other)) == (index > other_index) - (index < other_index)


def test_build_metadata_is_kept_but_not_compared() -> None:
    assert parse("1.2.3+b.01").equals(parse("1.2.3"))
    assert str(parse("1.2.3-rc.1+b.01")) == "1.2.3-rc.1+b.01"


@pytest.mark.parametrize(
    ("string", "message"),
    [
        ("", "Version string empty"),
        ("1.2", "No Major.Minor.Patch elements found"),
        ("v1.2.3", 'Invalid character(s) found in major number "v1"'),
        ("1.02.3", 'Minor number must not contain leading zeroes "02"'),
        ("1.2.", 'strconv.ParseUint: parsing "": invalid syntax'),
        ("1.2.18446744073709551616", 'strconv.ParseUint: parsing "18446744073709551616": value out of range'),
        ("1.2.3-", "Prerelease is empty"),
        ("1.2.3-01", 'Numeric PreRelease version must not contain leading zeroes "01"'),
        ("1.2.3-a_b", 'Invalid character(s) found in prerelease "a_b"'),
        ("1.2.3+", "Build meta data is empty"),
        ("1.2.3+a_b", 'Invalid character(s) found in build meta data "a_b"'),
    ],
)
def test_invalid_versions(string: str, message: str) -> None:
    with pytest.raises(SemverError) as raised:
        parse(string)
    assert str(raised.value) == message


@pytest.mark.parametrize(
    ("string", "formatted"), [("v1", "1.0.0"), ("01.002", "1.2.0"), ("v1.2.03-rc", "1.2.3-rc"), ("0.00.0", "0.0.0")]
)
def test_normalization(string: str, formatted: str) -> None:
    assert str(parse_normalized(string)) == formatted


def test_normalization_measures_parts_in_bytes() -> None:
    with pytest.raises(SemverError) as raised:
        parse_normalized("é")
    assert str(raised.value) == 'Invalid character(s) found in major number "0é"'


def test_a_short_version_has_no_prerelease() -> None:
    with pytest.raises(SemverError, match=r"^short version cannot contain PreRelease/Build meta data$"):
        parse_normalized("1.2-rc")
