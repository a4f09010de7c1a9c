"""The Kubernetes format library: ``format.dns1123Label().validate('my-name')``."""

from collections.abc import Callable, Sequence
from functools import cache, partial
from typing import ClassVar, Final, override

from crdkit.apimachinery.gocompat import net_url, strfmt
from crdkit.apimachinery.meta.validation import names, urls
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.cel.costs import Cost, Interval, fixed, regex_cost, string_cost
from crdkit.cel.declarations import Library
from crdkit.cel.errors import no_such_overload
from crdkit.cel.types import STRING, Type, list_of, object_type, optional_of
from crdkit.cel.values import NONE, Opaque, Optional, Value, size_of

FORMAT: Final = object_type("kubernetes.NamedFormat")
Check = Callable[[str], list[str]]


class NamedFormat(Opaque):
    """A string format as a CEL value, such as the result of ``format.dns1123Label()``.

    ``check`` validates a string and returns error messages. CEL charges as much for one check as for matching a
    regular expression that is ``pattern_size`` characters long.
    """

    __slots__ = ("check", "name", "pattern_size")
    cel_type: ClassVar[Type] = FORMAT

    def __init__(self, name: str, check: Check, pattern_size: int) -> None:
        self.name = name
        self.check = check
        self.pattern_size = pattern_size

    @override
    def equals(self, other: Value) -> bool:
        if not isinstance(other, NamedFormat):
            raise no_such_overload()
        return self.name == other.name

    def __str__(self) -> str:
        return self.name


_MAX_NAME_SIZE: Final = 64
_MAX_PATTERN_SIZE: Final = 128


def _prefix(check: Check) -> Check:
    """Turn a validator for names into one for prefixes such as ``generateName``, which may end in a dash."""
    return lambda string: check(f"{string[:-2]}a" if len(string) > 1 and string.endswith("-") else string)


def _from_predicate(is_valid: Callable[[str], bool], message: str) -> Check:
    return lambda string: [] if is_valid(string) else [message]


def _uri(checks: net_url.HostChecks) -> Check:
    def check(string: str) -> list[str]:
        try:
            net_url.parse_request_uri(string, checks)
        except net_url.UrlError as error:
            return [str(error)]
        return []

    return check


def _formats(kube: KubeVersion) -> dict[str, NamedFormat]:
    return {
        "dns1123Label": NamedFormat("DNS1123Label", names.dns1123_label, 30),
        "dns1123Subdomain": NamedFormat("DNS1123Subdomain", names.dns1123_subdomain, 60),
        "dns1035Label": NamedFormat("DNS1035Label", names.dns1035_label, 30),
        "qualifiedName": NamedFormat("QualifiedName", lambda string: names.label_key(string, kube), 60),
        "dns1123LabelPrefix": NamedFormat("DNS1123LabelPrefix", _prefix(names.dns1123_label), 30),
        "dns1123SubdomainPrefix": NamedFormat("DNS1123SubdomainPrefix", _prefix(names.dns1123_subdomain), 60),
        "dns1035LabelPrefix": NamedFormat("DNS1035LabelPrefix", _prefix(names.dns1035_label), 30),
        "labelValue": NamedFormat("LabelValue", lambda string: names.label_value(string, kube), 40),
        "uri": NamedFormat("URI", _uri(urls.host_checks(kube)), 1103),
        "uuid": NamedFormat("uuid", _from_predicate(strfmt.is_uuid, "does not match the UUID format"), 70),
        "byte": NamedFormat("byte", _from_predicate(strfmt.is_base64, "invalid base64"), 84),
        "date": NamedFormat("date", _from_predicate(strfmt.is_date, "invalid date"), 71),
        "datetime": NamedFormat("datetime", _from_predicate(strfmt.is_date_time, "invalid datetime"), 71),
    }


def _validate_cost(arguments: Sequence[Value], _result: Value) -> int:
    if not isinstance(arguments[0], NamedFormat):
        return 1
    return string_cost(size_of(arguments[1]) + 1) * regex_cost(arguments[0].pattern_size)


def _validate(named: NamedFormat, string: str) -> Optional:
    """Implement CEL calls such as ``format.uuid().validate(string)``.

    Returns ``optional.none()`` for a valid string, and otherwise a CEL optional that holds the error messages.
    """
    messages = named.check(string)
    return Optional(messages) if messages else NONE


@cache
def library(kube: KubeVersion) -> Library:
    """Return CEL's ``format.*`` functions, such as ``format.uuid()``, as a Kubernetes version implements them."""
    formats, result = _formats(kube), Library("kubernetes.format")
    result.equality(FORMAT, Cost(lambda _: Interval(1, _MAX_NAME_SIZE).scaled(0.1), fixed(1).actual))
    cost = Cost(lambda site: site[1].size.scaled(0.1).scaled(_MAX_PATTERN_SIZE * 0.25), _validate_cost)
    result.member("validate", (FORMAT, STRING), optional_of(list_of(STRING)), cost=cost)(_validate)
    for name in formats:
        result.function(f"format.{name}", (), FORMAT)(partial(formats.get, name))

    @result.function("format.named", (STRING,), optional_of(FORMAT))
    def named(name: str) -> Optional:
        return Optional(formats[name]) if name in formats else NONE

    return result
