"""Adds the declared options of a server to the commands that start one, or that use its storage."""

import functools
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import contextmanager
from typing import Any, Final

import click

from crdkit.apiserver.storage.etcd.settings import EtcdSettings
from crdkit.cli import options
from crdkit.options.declarations import EntryPoint, Options, options_of
from crdkit.options.values import InvalidOption, complete

_Command = Callable[..., Any]
_ETCD_CONNECTION: Final = ("etcd_endpoints", "etcd_prefix", "etcd_cafile", "etcd_certfile", "etcd_keyfile")
TEMPORARY_DATA_DIR: Final = {
    "cls": options.ListedOption,
    "help": "Keep the objects in this directory.  [default: only in memory]",
}
"""Overrides ``--data-dir`` for a server that ends with its command."""


def separate_options(entry_point: EntryPoint, **overrides: Mapping[str, Any]) -> Callable[[_Command], _Command]:
    """Return a decorator that adds the server options of a command, which receives each as a parameter.

    ``overrides`` has arguments of `click.option`, by the name of the option.
    """
    decorators = [
        options.declared(option.name, heading=option.heading, **overrides.get(option.name, {}))
        for option in options_of(entry_point)
    ]
    return options.combine(*decorators)


def server_options(entry_point: EntryPoint, **overrides: Mapping[str, Any]) -> Callable[[_Command], _Command]:
    """Return a decorator like `separate_options`, for a command that receives the options together as ``flags``.

    The command also receives ``kube_version``, which includes the feature gates and optional APIs.
    """

    def add(command: _Command) -> _Command:
        @separate_options(entry_point, **overrides)
        @functools.wraps(command)
        def wrapper(**values: Any) -> Any:
            flags = take(values, [option.name for option in options_of(entry_point)])
            return command(flags=flags, kube_version=options.release_of(flags), **values)

        return wrapper

    return add


def etcd_options(*more: str) -> Callable[[_Command], _Command]:
    """Return a decorator that adds the options for a connection to etcd, and ``more`` of its options, to a command.

    The command receives them as ``etcd``: `EtcdSettings` or None.
    """
    names = (*_ETCD_CONNECTION, *more)

    def add(command: _Command) -> _Command:
        @options.combine(*map(options.declared, names))
        @functools.wraps(command)
        def wrapper(**values: Any) -> Any:
            etcd = EtcdSettings.from_options(take(values, names))
            if etcd:
                options.reject_unused("cannot be used with --etcd-endpoints", "data_dir")
            else:
                options.reject_unused("needs --etcd-endpoints", "kube_version")
            return command(etcd=etcd, **values)

        return wrapper

    return add


def take(values: dict[str, Any], names: Iterable[str]) -> Options:
    """Remove some server options from a command's values, validate them, and add the defaults of all others."""
    given = {name: values.pop(name) for name in names}
    explicit = given.keys() & options.on_command_line()
    # --fake-kind implies --simulate, and a command line has no way to turn that off.
    given["simulate"] = given.get("simulate") or values.get("fake_kind") or None
    with usage_errors():
        flags = complete(given, lambda option: option.flag, explicit)
        EtcdSettings.from_options(flags)  # reports a malformed endpoint before any file is written
    return flags


@contextmanager
def usage_errors() -> Iterator[None]:
    """Report a `ValueError` in a ``with`` block as a mistake in the command's options."""
    try:
        yield
    except InvalidOption as error:
        raise click.BadParameter(error.reason, param_hint=error.option.flag) from error
    except ValueError as error:
        raise click.UsageError(str(error)) from error
