"""Translates kube-apiserver's flags into options of ``crdkit serve``."""

from collections.abc import Callable, Iterator, Mapping
from pathlib import Path
from typing import Final

from crdkit.apiserver.resources.admission_plugins.plugins import check_plugin_names
from crdkit.options.declarations import EntryPoint, Option, options_of
from crdkit.options.syntax import BOOLEANS, FLAG, split_lists
from crdkit.options.values import DEFAULT_OPTIONS
from crdkit.testing.envtest import flag_aliases
from crdkit.testing.envtest.go_flags import Flags

_DEFAULTS: Final[Flags] = {
    "allow-privileged": ["false"],
    "authorization-mode": ["AlwaysAllow"],
    "service-cluster-ip-range": ["10.0.0.0/24"],
}
"""The defaults of kube-apiserver that differ from crdkit's. The bind address deliberately stays loopback."""

_SUPPORTED: Final = {
    option.upstream_name or option.flag.removeprefix("--"): option for option in options_of(EntryPoint.KUBE_APISERVER)
}
_IGNORED: Final = """
    advertise-address audit-log-maxage audit-log-maxbackup audit-log-maxsize contention-profiling
    default-watch-cache-size delete-collection-workers enable-aggregator-routing enable-priority-and-fairness
    endpoint-reconciler-type external-hostname goaway-chance http2-max-streams-per-connection log-flush-frequency
    logging-format logtostderr max-mutating-requests-inflight max-requests-inflight profiling shutdown-delay-duration
    shutdown-send-retry-after shutdown-watch-termination-grace-period storage-backend storage-media-type v vmodule
    watch-cache watch-cache-sizes
"""
"""Flags for logging, performance and deployment, which are dropped without a warning."""
_BUILT_IN: Final = {
    "audit-log-format": "json",
    "audit-log-version": "audit.k8s.io/v1",
    "anonymous-auth": "true",
    "enable-garbage-collector": "true",
    "insecure-port": "0",
    "kubelet-preferred-address-types": "InternalIP",
}
"""Flags that are dropped without a warning if they have these values, which match what crdkit always does."""
_ALIASES: Final[Mapping[str, Callable[[Flags], Flags]]] = {
    "admission-control": flag_aliases.admission_control,
    "authorization-config": flag_aliases.authorization_config,
}
"""Flags that stand for others, each with a function that returns those."""
_LIST_VALIDATORS: Final[Mapping[str, Callable[[tuple[str]], object]]] = {
    "enable-admission-plugins": lambda names: check_plugin_names(DEFAULT_OPTIONS | {"enable_admission_plugins": names}),
    "disable-admission-plugins": lambda names: check_plugin_names(
        DEFAULT_OPTIONS | {"disable_admission_plugins": names}
    ),
}
"""Flags that take lists, each with a function that raises `ValueError` for an unsupported item."""


def translate(flags: Flags, on_unsupported: Callable[[str], object]) -> Iterator[str]:
    """Translate kube-apiserver flags into ``crdkit serve`` options.

    ``on_unsupported`` is called with each ``--flag=value`` that has no equivalent and might matter to a test.
    Raises `ValueError` for flags with which kube-apiserver would not start.
    """
    flags = _DEFAULTS | _without_aliases(flags)
    yield from _certificate_options(flags.pop("cert-dir", []))
    yield _authorization_option(split_lists(flags.pop("authorization-mode")), on_unsupported)
    if "ServiceAccount" not in split_lists(flags.get("disable-admission-plugins", [])):
        yield "--enable-admission-plugins=ServiceAccount"
    for name, values in flags.items():
        for value in split_lists(values) if name in _LIST_VALIDATORS else values:
            if _is_supported(name, value):
                yield from _arguments(_SUPPORTED[name], value)
            elif value and name not in _IGNORED.split() and not _is_built_in(name, value):
                on_unsupported(f"--{name}={value}")


def _without_aliases(flags: Flags) -> Flags:
    result = {name: values for name, values in flags.items() if name not in _ALIASES}
    for name, rewrite in _ALIASES.items():
        if name in flags:
            result |= rewrite(flags)
    return result


def _is_built_in(name: str, value: str) -> bool:
    built_in = _BUILT_IN.get(name)
    return value == built_in or (built_in == "true" and BOOLEANS.get(value, False))


def _arguments(option: Option, value: str) -> Iterator[str]:
    """Yield the argument that gives an option a value. Unlike in Go, a flag that is on or off takes no value."""
    if option.syntax is not FLAG or value not in BOOLEANS:
        yield f"{option.flag}={value}"
    elif BOOLEANS[value]:
        yield option.flag
    elif option.negative_flag:
        yield option.negative_flag


def _is_supported(name: str, value: str) -> bool:
    if name not in _LIST_VALIDATORS:
        return bool(value) and name in _SUPPORTED  # An empty value leaves a flag unset.
    try:
        _LIST_VALIDATORS[name]((value,))
    except ValueError:
        return False
    return True


def _certificate_options(cert_dirs: list[str]) -> Iterator[str]:
    """Translate kube-apiserver's ``--cert-dir`` into TLS options for ``crdkit serve``, if it holds apiserver.crt."""
    if cert_dirs and (certificate := Path(cert_dirs[-1], "apiserver.crt")).exists():
        yield f"--tls-cert-file={certificate}"
        yield f"--tls-private-key-file={certificate.with_suffix('.key')}"


def _authorization_option(modes: list[str], on_unsupported: Callable[[str], object]) -> str:
    if "AlwaysAllow" in modes:
        return "--authorization-mode=AlwaysAllow"
    for mode in modes:
        if mode != "RBAC":
            on_unsupported(f"--authorization-mode={mode}")
    return "--authorization-mode=RBAC"
