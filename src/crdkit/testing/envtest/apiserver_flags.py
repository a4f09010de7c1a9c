"""Checks kube-apiserver's command line against the table of flags, and translates it into options of ``crdkit serve``.

Each function raises `ValueError` if the real server would not start, or if crdkit cannot behave as it would.
"""

import os
from collections.abc import Collection, Iterable, Iterator
from pathlib import Path
from typing import Any, Final

from crdkit.apimachinery.gocompat.fmt import quote
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.options.declarations import EntryPoint, options_of
from crdkit.testing.envtest import flag_aliases, flag_rules, pflag
from crdkit.testing.envtest.flag_table import FLAGS, SHORTHANDS, Effect, Flag, flags_of
from crdkit.testing.envtest.pflag import Values

OPTIONS_BY_FLAG: Final = {
    option.upstream_name or option.flag.removeprefix("--"): option for option in options_of(EntryPoint.KUBE_APISERVER)
}
_DEFAULTS: Final = {"allow-privileged": False, "service-cluster-ip-range": "10.0.0.0/24"}
"""The defaults of kube-apiserver that differ from crdkit's. The bind address deliberately stays loopback."""
_AUDITING_OFF: Final = {
    "audit-log-path": os.devnull,
    "audit-policy-file": str(Path(__file__).with_name("no_audit_events.yaml")),
}
"""With only one of these flags, kube-apiserver opens that file and logs nothing. These values do the same."""


def parse(arguments: Iterable[str], kube: KubeVersion) -> Values:
    """Return the values of the flags on the command line of a release's kube-apiserver."""
    values, positional = pflag.parse(arguments, {flag.name: flag.type for flag in flags_of(kube)}, SHORTHANDS)
    if any(positional):
        raise ValueError(f'"kube-apiserver" does not take any arguments, got [{" ".join(map(quote, positional))}]')
    return values


def check(values: Values, kube: KubeVersion) -> None:
    """Raise `ValueError` with all reasons for which the server does not start."""
    problems = [problem for name, value in _in_effect(values).items() if (problem := _problem(FLAGS[name], value))]
    if problems := [*problems, *flag_rules.problems(_DEFAULTS | _non_empty(values), kube)]:
        raise ValueError("; ".join(problems))


def _problem(flag: Flag, value: Any) -> str:
    if not flag.valid.has(value):
        return f"--{flag.name} must be {flag.valid.words}"
    if flag.effect is not Effect.STOPS or flag.accepted.has(value):
        return ""
    exception = f" (accepted: {flag.accepted.words})" if flag.accepted.words else ""
    return f"--{flag.name} is not supported: {flag.reason}{exception}"


def _non_empty(values: Values) -> Values:
    return {name: value for name, value in values.items() if value not in ("", [])}


def _in_effect(values: Values) -> Values:
    given = _non_empty(values)
    return {name: value for name, value in given.items() if (FLAGS[name].companion or name) in given}


def translate(
    values: Values, kube: KubeVersion, served: KubeVersion, overridden: Collection[str] = ()
) -> Iterator[str]:
    """Yield the options for the flags that the kube-apiserver of ``kube`` gets when it emulates ``served``.

    ``overridden`` has the options that the user passes to ``crdkit serve`` in addition, such as ``--token-file``.
    """
    given = _in_effect(values)
    defaults = _DEFAULTS | flag_aliases.certificate(given)
    if "authorization-config" not in given and "--authorization-config" not in overridden:
        defaults["authorization-mode"] = ["AlwaysAllow"]
    if given.keys() & _AUDITING_OFF.keys() and "--audit-log-path" not in overridden:
        defaults |= _AUDITING_OFF
    for name, value in (defaults | given | flag_aliases.admission_plugins(values, kube, served)).items():
        if option := OPTIONS_BY_FLAG.get(name):
            texts = list(map(FLAGS[name].type.format, value if isinstance(value, list) else [value]))
            yield from (f"{option.flag}={text}" for text in (texts if option.syntax.collection else [",".join(texts)]))
