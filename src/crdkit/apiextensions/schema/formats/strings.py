"""The string formats of OpenAPI schemas. Each accepts the same values as in kube-openapi's strfmt package."""

import functools
import re
from collections.abc import Callable
from typing import Final

from crdkit.apiextensions.schema.formats import addresses, mail
from crdkit.apiextensions.schema.patterns import CachedMatcher, compile_pattern
from crdkit.apimachinery.gocompat import duration
from crdkit.apimachinery.gocompat.strfmt import is_base64, is_date, is_date_time, is_uuid
from crdkit.apimachinery.meta.validation import names

type Predicate = Callable[[str], bool]


def _matches(pattern: str) -> Predicate:
    fullmatch = re.compile(pattern, re.ASCII).fullmatch
    return lambda string: fullmatch(string) is not None


def _is_duration(string: str) -> bool:
    """Accept a Go duration, or any string that contains an amount and a unit, such as ``about 2 weeks``."""
    try:
        duration.parse_lenient(string)
    except duration.DurationError:
        return False
    return True


def _uuid(version: int, variant: str) -> Predicate:
    digit = "[0-9a-f]"
    return _matches(f"(?i){digit}{{8}}-?{digit}{{4}}-?{version}{digit}{{3}}-?{variant}{digit}{{3}}-?{digit}{{12}}")


@functools.cache
def _hostname_pattern() -> CachedMatcher:
    """Compile the hostname pattern on first use; its Unicode classes would slow down start-up."""
    return compile_pattern(
        r"^([a-zA-Z0-9\p{S}\p{L}]((-?[a-zA-Z0-9\p{S}\p{L}]{0,62})?)"
        r"|([a-zA-Z0-9\p{S}\p{L}](([a-zA-Z0-9-\p{S}\p{L}]{0,61}[a-zA-Z0-9\p{S}\p{L}])?)(\.)){1,}"
        r"([a-zA-Z\p{L}]){2,63})$"
    )


def _is_hostname(string: str) -> bool:
    """Return whether a string is a hostname: one label, or several that end in an alphabetic top-level domain.

    Non-ASCII letters are allowed.
    """
    encoded = string.encode(errors="surrogatepass")
    fits = len(encoded) <= 255 and all(len(label) <= 63 for label in encoded.split(b"."))
    return fits and _hostname_pattern().matches(string)


_is_card_number: Final = _matches(
    r"4\d{12}(?:\d{3})?|5[1-5]\d{14}|6(?:011|5\d\d)\d{12}|3[47]\d{13}|3(?:0[0-5]|[68]\d)\d{11}"
    r"|(?:2131|1800|35\d{3})\d{11}"
)
_NON_DIGITS: Final = re.compile("[^0-9]++")


def _is_credit_card(string: str) -> bool:
    """Return whether the digits in a string form a card number with a known issuer prefix and a valid Luhn checksum."""
    digits = _NON_DIGITS.sub("", string)
    if not _is_card_number(digits):
        return False
    doubled = (sum(divmod(2 * int(digit), 10)) for digit in digits[-2::-2])
    return (sum(doubled) + sum(int(digit) for digit in digits[-1::-2])) % 10 == 0


_ISBN_SEPARATORS: Final = re.compile(r"[\t\n\f\r -]++")
_has_isbn10_digits: Final = _matches(r"\d{9}[\dX]")
_has_isbn13_digits: Final = _matches(r"\d{13}")


def _is_isbn10(string: str) -> bool:
    digits = _ISBN_SEPARATORS.sub("", string)
    weighted = (weight * (10 if digit == "X" else int(digit)) for weight, digit in enumerate(digits, 1))
    return _has_isbn10_digits(digits) and sum(weighted) % 11 == 0


def _is_isbn13(string: str) -> bool:
    digits = _ISBN_SEPARATORS.sub("", string)
    weighted = (int(digit) * (3 if index % 2 else 1) for index, digit in enumerate(digits))
    return _has_isbn13_digits(digits) and sum(weighted) % 10 == 0


_COLOR_CHANNEL: Final = r"[\t\n\f\r ]*+(?:0|[1-9]\d?|1\d\d?|2[0-4]\d|25[0-5])[\t\n\f\r ]*+"

FORMATS: Final[dict[str, Predicate]] = {
    "bsonobjectid": _matches("[0-9a-fA-F]{24}"),
    "byte": is_base64,
    "cidr": addresses.is_cidr,
    "creditcard": _is_credit_card,
    "date": is_date,
    "datetime": is_date_time,
    "duration": _is_duration,
    "email": mail.is_address,
    "hexcolor": _matches("#?(?:[0-9a-fA-F]{3}|[0-9a-fA-F]{6})"),
    "hostname": _is_hostname,
    "ipv4": addresses.is_ipv4,
    "ipv6": addresses.is_ipv6,
    "isbn": lambda string: _is_isbn10(string) or _is_isbn13(string),
    "isbn10": _is_isbn10,
    "isbn13": _is_isbn13,
    "k8slongname": lambda string: not names.dns1123_subdomain(string),
    "k8sshortname": lambda string: not names.dns1123_label(string),
    "mac": addresses.is_mac,
    "password": lambda _: True,
    "rgbcolor": _matches(rf"rgb\({_COLOR_CHANNEL},{_COLOR_CHANNEL},{_COLOR_CHANNEL}\)"),
    "ssn": _matches(r"\d{3}[- ]\d{2}[- ]\d{4}"),
    "uri": addresses.is_request_uri,
    "uuid": is_uuid,
    "uuid3": _uuid(3, "[0-9a-f]"),
    "uuid4": _uuid(4, "[89ab]"),
    "uuid5": _uuid(5, "[89ab]"),
}
"""The check for each format, by its name without dashes."""
