"""Validates the values that an entry point was given, and adds the defaults of the other options."""

from collections.abc import Callable, Collection, Iterator, Mapping
from contextlib import contextmanager
from typing import Any, Final, cast

from crdkit.apimachinery.meta.version import DEFAULT, KubeVersion
from crdkit.options.declarations import OPTIONS, Option, Options, ServerOptions

DEFAULT_OPTIONS: Final = cast("Options", {name: option.default_value() for name, option in OPTIONS.items()})


class InvalidOption(ValueError):
    """The value of an ``option`` is invalid for a ``reason``. Each entry point names the option in its own way."""

    def __init__(self, name: str, reason: str) -> None:
        super().__init__(f"{name}: {reason}")
        self.option = OPTIONS[name]
        self.reason = reason


@contextmanager
def reading_option(name: str) -> Iterator[None]:
    """Turn an `OSError` or a `ValueError` in a ``with`` block into `InvalidOption`."""
    try:
        yield
    except (OSError, ValueError) as error:
        raise InvalidOption(name, str(error)) from error


def check_keywords(keywords: ServerOptions) -> None:
    """Validate the keyword arguments of a `Server`. Raises `TypeError` or `InvalidOption`."""
    for name, value in keywords.items():
        if name not in ServerOptions.__annotations__:
            raise TypeError(f"Server() got an unexpected keyword argument {name!r}")
        if value is not None:
            OPTIONS[name].syntax.check_type(name, value)
            with reading_option(name):
                OPTIONS[name].syntax.check_value(value)


def complete(
    given: Mapping[str, object], spell: Callable[[Option], str], explicit: Collection[str] | None = None
) -> Options:
    """Return the values of all options. One that is missing, None or an empty sequence gets its default.

    Raises `ValueError` if an option in ``explicit``, which the user has set, does not fit the others. By default,
    these are the given ones that are not zero, false or empty. ``spell`` returns an option's name for that message.
    """
    if explicit is None:
        explicit = [name for name, value in given.items() if value]
    values = {**DEFAULT_OPTIONS, **{name: value for name, value in given.items() if value not in (None, (), [])}}
    if values["simulation_rules"] or values["exec"]:
        if given.get("simulate") is False:
            cause = OPTIONS["exec" if values["exec"] else "simulation_rules"]
            raise ValueError(f"{spell(cause)} cannot be used if {spell(OPTIONS['simulate'])} is false")
        values["simulate"] = True
    has_controllers = not values["etcd_shared"] if values["controllers"] is None else values["controllers"]
    if "publish_root_ca" in explicit and values["publish_root_ca"] and not has_controllers:
        raise ValueError(f"{spell(OPTIONS['publish_root_ca'])} needs {spell(OPTIONS['controllers'])}")
    changed = [name for name, default in DEFAULT_OPTIONS.items() if values[name] != default]
    for name, option in OPTIONS.items():
        if name in explicit:
            _check_combination(option, changed, spell)
    return cast("Options", values)


def _check_combination(option: Option, given: list[str], spell: Callable[[Option], str]) -> None:
    for name in option.needs:
        if name not in given:
            raise ValueError(f"{spell(option)} needs {spell(OPTIONS[name])}")
    for name in option.excludes:
        if name in given:
            raise ValueError(f"{spell(option)} cannot be used with {spell(OPTIONS[name])}")


def emulated_release(options: Mapping[str, Any], warn: Callable[[str], object]) -> KubeVersion:
    """Return the release of ``kube_version``, with ``feature_gates`` and ``runtime_config``. Raises `ValueError`."""
    kube = KubeVersion.parse(options["kube_version"] or DEFAULT, warn)
    if not (options["feature_gates"] or options["runtime_config"]):
        return kube
    from crdkit.apimachinery.scheme.runtime_config import configure  # noqa: PLC0415 (loads the table of kinds)

    disabled_plugins = options.get("disable_admission_plugins")  # The checkers have no such option.
    return configure(kube, options["feature_gates"], options["runtime_config"], warn, disabled_plugins)
