"""Validation of names, label keys and label values. Each function returns a list of messages, empty if valid.

See https://kubernetes.io/docs/concepts/overview/working-with-objects/names/.
"""

import re
from collections.abc import Callable
from typing import Final

from crdkit.apimachinery.gocompat.lru import cache_short_strings
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.version import KubeVersion

_LABEL_1123: Final = "[a-z0-9]([-a-z0-9]*[a-z0-9])?"
_SUBDOMAIN_1123: Final = _LABEL_1123 + r"(\." + _LABEL_1123 + ")*"
_LABEL_1035: Final = "[a-z]([-a-z0-9]*[a-z0-9])?"
_KEY_NAME: Final = "([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9]"
_VALUE: Final = f"({_KEY_NAME})?"
_CONFIG_KEY: Final = "[-._a-zA-Z0-9]+"


def _matcher(pattern: str) -> Callable[[str], re.Match[str] | None]:
    """Return a function that matches a whole string against the regular expression ``pattern``, capturing no groups."""
    return re.compile(pattern.replace("(", "(?:"), re.ASCII).fullmatch


_is_label_1123: Final = _matcher(_LABEL_1123)
_is_subdomain_1123: Final = _matcher(_SUBDOMAIN_1123)
_is_label_1035: Final = _matcher(_LABEL_1035)
_is_key_name: Final = _matcher(_KEY_NAME)
_is_config_key: Final = _matcher(_CONFIG_KEY)
_is_value: Final = _matcher(_VALUE)

_LABEL_CHARACTERS: Final = (
    "consist of alphanumeric characters, '-', '_' or '.', and must start and end with an alphanumeric character"
)

LABEL_LIMIT: Final = 63
SUBDOMAIN_LIMIT: Final = 253


def _length_unit(kube: KubeVersion) -> str:
    return "bytes" if kube.has(Feature.LABEL_LENGTH_IN_BYTES) else "characters"


def _regex_error(rule: str, pattern: str, *examples: str) -> str:
    listed = " or ".join(f"'{example}', " for example in examples)
    return f"{rule} (e.g. {listed}regex used for validation is '{pattern}')"


def _too_long(limit: int, unit: str = "characters") -> str:
    return f"must be no more than {limit} {unit}"


def _byte_length(value: str) -> int:
    return len(value) if value.isascii() else len(value.encode("utf-8", "surrogatepass"))


def dns1123_label(value: str) -> list[str]:
    """Return error messages unless a value is an RFC 1123 DNS label, as a namespace name must be."""
    if len(value) <= LABEL_LIMIT and _is_label_1123(value):
        return []
    errors = [_too_long(LABEL_LIMIT)] if _byte_length(value) > LABEL_LIMIT else []
    if not _is_label_1123(value):
        if _is_subdomain_1123(value):
            errors.append("must not contain dots")
        else:
            rule = (
                "a lowercase RFC 1123 label must consist of lower case alphanumeric characters or '-', "
                "and must start and end with an alphanumeric character"
            )
            errors.append(_regex_error(rule, _LABEL_1123, "my-name", "123-abc"))
    return errors


def dns1123_subdomain(value: str, unit: str = "characters") -> list[str]:
    """Return error messages unless a value is an RFC 1123 subdomain, as most object names must be.

    A value that is too long gets the message "must be no more than 253 <unit>".
    """
    if len(value) <= SUBDOMAIN_LIMIT and _is_subdomain_1123(value):
        return []
    errors = [_too_long(SUBDOMAIN_LIMIT, unit)] if _byte_length(value) > SUBDOMAIN_LIMIT else []
    if not _is_subdomain_1123(value):
        rule = (
            "a lowercase RFC 1123 subdomain must consist of lower case alphanumeric characters, '-' or '.', "
            "and must start and end with an alphanumeric character"
        )
        errors.append(_regex_error(rule, _SUBDOMAIN_1123, "example.com"))
    return errors


def wildcard_subdomain(value: str) -> list[str]:
    """Return error messages unless a value is a wildcard host name such as ``*.example.com``."""
    errors = [_too_long(SUBDOMAIN_LIMIT)] if _byte_length(value) > SUBDOMAIN_LIMIT else []
    if not (value.startswith("*.") and _is_subdomain_1123(value[2:])):
        rule = (
            "a wildcard DNS-1123 subdomain must start with '*.', followed by a valid DNS subdomain, which must "
            "consist of lower case alphanumeric characters, '-' or '.' and end with an alphanumeric character"
        )
        errors.append(_regex_error(rule, r"\*\." + _SUBDOMAIN_1123, "*.example.com"))
    return errors


def dns1035_label(value: str) -> list[str]:
    """Return error messages unless a value is an RFC 1035 DNS label, as a resource's plural name must be."""
    errors = [_too_long(LABEL_LIMIT)] if _byte_length(value) > LABEL_LIMIT else []
    if not _is_label_1035(value):
        rule = (
            "a DNS-1035 label must consist of lower case alphanumeric characters or '-', "
            "start with an alphabetic character, and end with an alphanumeric character"
        )
        errors.append(_regex_error(rule, _LABEL_1035, "my-name", "abc-123"))
    return errors


@cache_short_strings
def _is_label_key(value: str) -> bool:
    prefix, slash, name = value.rpartition("/")
    return bool(len(name) <= LABEL_LIMIT and _is_key_name(name) and not (slash and dns1123_subdomain(prefix)))


def label_key(value: str, kube: KubeVersion) -> list[str]:
    """Return error messages unless a value is a valid label key, such as ``app`` or ``example.com/app``."""
    if _is_label_key(value):
        return []
    prefix, slash, name = value.rpartition("/")
    rule = f"must {_LABEL_CHARACTERS}"
    examples = ("MyName", "my.name", "123-abc")
    if "/" in prefix:
        noun = "a valid label key" if kube.has(Feature.LABEL_KEY_WORDING) else "a qualified name"
        problem = _regex_error(f"{noun} {rule}", _KEY_NAME, *examples)
        return [f"{problem} with an optional DNS subdomain prefix and '/' (e.g. 'example.com/MyName')"]
    errors: list[str] = []
    if prefix:
        errors += [f"prefix part {message}" for message in dns1123_subdomain(prefix, _length_unit(kube))]
    elif slash:
        errors.append("prefix part must be non-empty")
    if not name:
        errors.append("name part must be non-empty")
    elif _byte_length(name) > LABEL_LIMIT:
        errors.append(f"name part {_too_long(LABEL_LIMIT, _length_unit(kube))}")
    if not _is_key_name(name):
        errors.append(f"name part {_regex_error(rule, _KEY_NAME, *examples)}")
    return errors


def label_value(value: str, kube: KubeVersion) -> list[str]:
    """Return error messages unless a string is a valid label value."""
    if len(value) <= LABEL_LIMIT and _is_value(value):
        return []
    errors = [_too_long(LABEL_LIMIT, _length_unit(kube))] if _byte_length(value) > LABEL_LIMIT else []
    if not _is_value(value):
        rule = f"a valid label must be an empty string or {_LABEL_CHARACTERS}"
        errors.append(_regex_error(rule, _VALUE, "MyValue", "my_value", "12345"))
    return errors


def config_key(value: str) -> list[str]:
    """Return error messages unless a value is a valid ConfigMap or Secret key, which must be a safe file name."""
    errors = [_too_long(SUBDOMAIN_LIMIT)] if _byte_length(value) > SUBDOMAIN_LIMIT else []
    if not _is_config_key(value):
        rule = "a valid config key must consist of alphanumeric characters, '-', '_' or '.'"
        errors.append(_regex_error(rule, _CONFIG_KEY, "key.name", "KEY_NAME", "key-name"))
    if value in (".", ".."):
        errors.append(f"must not be '{value}'")
    elif value.startswith(".."):
        errors.append("must not start with '..'")
    return errors


def path_segment(value: str) -> list[str]:
    """Return error messages unless a name can be one segment of a URL path, as every object name must."""
    if value in (".", ".."):
        return [f"may not be '{value}'"]
    if "/" not in value and "%" not in value:
        return []
    return [f"may not contain '{part}'" for part in ("/", "%") if part in value]
