"""The types of the options. Each pairs the type of a Python value with the `Syntax` that reads it from text."""

# ruff: noqa: PLC0415 (every pytest run imports this module)
import re
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from contextlib import suppress
from functools import cache, partial
from ipaddress import IPv4Network, IPv6Network, ip_address, ip_network
from os import PathLike
from pathlib import Path
from typing import Annotated, Any, Final, Literal, NamedTuple

type CommandLine = str | PathLike[str] | Sequence[str | PathLike[str]]
"""A string that is split as a shell would, the path of a program, or a list of words."""
_MAX_PORT: Final = 65535


class Syntax(NamedTuple):
    """How the value of an option is written on a command line, in pytest's configuration and in Python."""

    placeholder: str
    """The placeholder for the value in the help. It is empty for a flag that takes no value."""
    types: tuple[type, ...] = (str,)
    """The types of the Python value, or of its items."""
    parse: Callable[[Any], Any] = str
    """Returns the Python value for a text, or for all texts of a repeatable option. Raises `ValueError`."""
    validate: Callable[[Any], object] | None = None
    """Raises `ValueError` for an invalid Python value."""
    collection: type | None = None
    """`Sequence` or `Mapping` if the option is repeatable."""
    choices: tuple[str, ...] = ()
    path: Literal["input", "output", "directory"] | None = None
    ini_type: Literal["string", "bool", "args", "linelist"] = "string"

    def read(self, text: str | Sequence[str]) -> Any:
        """Return the Python value for a text, or for all texts of a repeatable option. Raises `ValueError`."""
        value = self.parse(text)
        self.check_value(value)
        return value

    def check_value(self, value: object) -> None:
        """Raise `ValueError` if a Python value of the right type is invalid."""
        if self.choices and value not in self.choices:
            raise ValueError(f"{value!r} is not one of {', '.join(self.choices)}")
        if self.validate:
            self.validate(value)

    def check_type(self, name: str, value: object) -> None:
        """Raise `TypeError` if the Python value of the option ``name`` has the wrong type."""
        expected = " or ".join(accepted.__name__ for accepted in self.types)
        if self.collection is Mapping:
            if not (isinstance(value, Mapping) and _are(value, (str,)) and _are(value.values(), self.types)):
                raise TypeError(f"{name} must be a mapping from str to {expected}, not {value!r}")
        elif self.collection is Sequence:
            if isinstance(value, str) or not (isinstance(value, Collection) and _are(value, self.types)):
                raise TypeError(f"{name} must be a sequence of {expected}, not {value!r}")
        elif not isinstance(value, self.types):
            raise TypeError(f"{name} must be {expected}, not {value!r}")


def _are(values: Iterable[object], types: tuple[type, ...]) -> bool:
    return all(isinstance(value, types) for value in values)


def optional_path(value: Path | str | None) -> Path | None:
    """Return the value of an option that names a file as a `Path`, or None if it is not set."""
    return Path(value) if value else None


def output_path(value: Path | str) -> Path:
    """Return the value of an option that names an output as a `Path`. ``-`` is standard output."""
    return Path("/dev/stdout" if str(value) == "-" else value)


def split_lists(values: Iterable[str]) -> list[str]:
    """Split the values of a repeated flag at commas: ``["a,b", "c"]`` gives ``["a", "b", "c"]``."""
    return [item.strip() for value in values for item in value.split(",") if item.strip()]


def parse_duration(text: str, *, allow_zero: bool = True) -> float:
    """Return the seconds of a duration in Go's notation, such as ``90s`` or ``1h30m``. Raises `ValueError`."""
    from crdkit.apimachinery.gocompat import duration

    with suppress(duration.DurationError):
        nanoseconds = duration.parse(text)
        if nanoseconds > 0 or (nanoseconds == 0 and allow_zero):
            return nanoseconds / duration.SECOND
    raise ValueError(f"expected a duration such as 90s, 30m or 1h, got {text!r}")


@cache
def parse_networks(text: str) -> tuple[IPv4Network | IPv6Network, ...]:
    """Return the networks in ``CIDR[,CIDR]``, of which the first has the primary IP family. Raises `ValueError`."""
    networks = tuple(ip_network(item.strip(), strict=False) for item in text.split(","))
    if len({network.version for network in networks}) < len(networks):
        raise ValueError("expected at most one range of each IP family")
    if any(network.num_addresses < 8 for network in networks):
        raise ValueError("a range must have at least 8 addresses")
    return networks


@cache
def parse_port_range(text: str) -> range:
    """Return the ports in ``FIRST-LAST``. Raises `ValueError`."""
    match = re.fullmatch(r"([0-9]{1,5})-([0-9]{1,5})", text)
    if not match or not 0 < int(match[1]) <= int(match[2]) <= _MAX_PORT:
        raise ValueError(f"expected a port range such as 30000-32767, got {text!r}")
    return range(int(match[1]), int(match[2]) + 1)


def parse_commands(values: Iterable[str]) -> dict[str, str]:
    """Return the commands in values of the form ``IMAGE=COMMAND``, by image pattern. Raises `ValueError`."""
    commands: dict[str, str] = {}
    for value in values:
        image, _, command = value.partition("=")
        image = image.strip()
        if not image or not command.strip():
            raise ValueError(f"{value!r} is not of the form IMAGE=COMMAND")
        commands.pop(image, None)  # The last pattern that matches wins, so a repeated one moves to the end.
        commands[image] = command
    return commands


def parse_routes(values: Iterable[str]) -> dict[str, str]:
    """Return the targets in values of the form ``[NAME:PORT=]HOST:PORT``, by the address that pods connect to."""
    routes = {}
    for value in values:
        name, equals, target = value.partition("=")
        routes[name] = target if equals else name
    return routes


def parse_services(values: Iterable[str]) -> dict[str, str]:
    """Return the addresses in values such as ``hooks.default=127.0.0.1:9443``, by Service. Raises `ValueError`."""
    addresses = {}
    for value in values:
        service, _, address = value.partition("=")
        name, _, namespace = service.partition(".")
        host, _, port = address.rpartition(":")
        if not (name and namespace and host and port.isdecimal() and 0 < int(port) <= _MAX_PORT):
            raise ValueError(f"{value!r} is not of the form name.namespace=host:port")
        addresses[service] = address
    return addresses


def _validate_services(addresses: Mapping[str, str]) -> None:
    parse_services(f"{service}={address}" for service, address in addresses.items())


BOOLEANS: Final = {
    **dict.fromkeys(("1", "t", "T", "true", "True", "TRUE"), True),
    **dict.fromkeys(("0", "f", "F", "false", "False", "FALSE"), False),
}
"""The ways to write a Boolean in a flag of a Go program."""


def parse_switches(values: Iterable[str], *, implied: str = "") -> dict[str, bool]:
    """Parse lists such as ``A=true,B=false``. A name without a value has the ``implied`` one. Raises `ValueError`."""
    settings = {}
    for setting in split_lists(values):
        name, _, value = map(str.strip, setting.partition("="))
        if (value or implied) not in BOOLEANS:
            raise ValueError(f"expected {name}=true or {name}=false, got {setting!r}")
        settings[name] = BOOLEANS[value or implied]
    return settings


def parse_runtime_config(values: Iterable[str]) -> dict[str, bool]:
    """Parse the values of ``--runtime-config``, such as ``api/beta=true`` or ``api/beta``. Raises `ValueError`."""
    return parse_switches(values, implied="true")


def parse_claims(values: Iterable[str]) -> dict[str, str]:
    """Return the values in ``CLAIM=VALUE`` by claim. Raises `ValueError`."""
    claims = {}
    for value in values:
        claim, equals, required = value.partition("=")
        if not equals:
            raise ValueError(f"{value!r} is not of the form CLAIM=VALUE")
        claims[claim.strip()] = required.strip()
    return claims


AUTHORIZERS: Final = ("AlwaysAllow", "AlwaysDeny", "Node", "RBAC", "Webhook")


def parse_authorizers(text: str) -> list[str]:
    """Return the types of authorizers in a list such as ``Node,RBAC``. Raises `ValueError`."""
    modes = text.split(",")
    if "ABAC" in modes:
        raise ValueError("crdkit does not implement ABAC")
    for mode in modes:
        if mode not in AUTHORIZERS:
            raise ValueError(f"{mode!r} is not one of {', '.join(AUTHORIZERS)}")
        if modes.count(mode) > 1:
            raise ValueError(f"{mode} is specified more than once")
    return modes


def _validate_token_lifetime(seconds: float) -> None:
    if seconds and not 3600 <= seconds <= 2**32:
        raise ValueError("must be between 1 hour and 2^32 seconds")


def _validate_https(url: str) -> None:
    if not url.lower().startswith("https:"):
        raise ValueError(f"{url!r} is not an https URL")


def _validate_range(minimum: int, maximum: float, number: float) -> None:
    if not minimum <= number <= maximum:
        raise ValueError(f"{number} is not in the range from {minimum} to {maximum}")


def _parse_integer(text: str) -> int:
    try:
        return int(text)
    except ValueError:
        raise ValueError(f"{text!r} is not a valid integer") from None


def integer(placeholder: str, minimum: int, maximum: int = 2**31 - 1) -> Syntax:
    """Return the syntax of an integer in a range that includes both ends."""
    return Syntax(placeholder, (int,), _parse_integer, partial(_validate_range, minimum, maximum))


FLAG: Final = Syntax("", (bool,), bool, ini_type="bool")
BOOLEAN: Final = FLAG._replace(placeholder="BOOLEAN")
VERSION: Final = Syntax("VERSION", (str, tuple))  # Internal callers pass a KubeVersion.
_INPUT_FILE: Final = Syntax("FILE", (str, PathLike), Path, path="input")
_list: Final = partial(Syntax, parse=tuple, collection=Sequence, ini_type="args")
_switches: Final = partial(Syntax, types=(bool,), collection=Mapping)
_pairs: Final = partial(Syntax, collection=Mapping, ini_type="linelist")

Flag = Annotated[bool, FLAG]
"""Written as ``--name``, and also as ``--no-name`` unless its default is False."""
Boolean = Annotated[bool, BOOLEAN]
"""Written as ``--name`` or ``--name=false``, as in kube-apiserver."""
Version = Annotated[str | None, VERSION]
Port = Annotated[int | None, integer("PORT", 0, _MAX_PORT)]
Seconds = Annotated[int, integer("SECONDS", 0)]
SignedSeconds = Annotated[int, integer("SECONDS", -(2**63), 2**63 - 1)]
IpAddress = Annotated[str | None, Syntax("IP", validate=ip_address)]
Duration = Annotated[float, Syntax("DURATION", (int, float), parse_duration, partial(_validate_range, 0, float("inf")))]
Networks = Annotated[str, Syntax("CIDR[,CIDR]", validate=parse_networks)]
PortRange = Annotated[str, Syntax("FIRST-LAST", validate=parse_port_range)]
TokenLifetime = Annotated[float | None, Syntax("DURATION", (int, float), parse_duration, _validate_token_lifetime)]
AuthorizationMode = Annotated[str, Syntax("MODE,...", validate=parse_authorizers)]
ReviewVersion = Annotated[str, Syntax("API_VERSION", choices=("v1", "v1beta1"))]
Url = Annotated[str | None, Syntax("URL")]
ClientId = Annotated[str | None, Syntax("ID")]
Claim = Annotated[str | None, Syntax("CLAIM")]
Prefix = Annotated[str | None, Syntax("PREFIX")]
HttpsUrl = Annotated[str | None, Syntax("URL", validate=_validate_https)]
InputFile = Annotated[Path | str | None, _INPUT_FILE]
OutputFile = Annotated[Path | str | None, _INPUT_FILE._replace(parse=output_path, path="output")]
Directory = Annotated[Path | None, Syntax("DIRECTORY", (Path,), Path, path="directory")]
InputFiles = Annotated[Sequence[Path | str], _list("FILE", (str, PathLike), path="input")]
Names = Annotated[Sequence[str], _list("NAME,...", parse=split_lists)]
Urls = Annotated[Sequence[str], _list("URL")]
Gates = Annotated[Mapping[str, bool] | None, _switches("NAME=BOOL,...", parse=parse_switches)]
Apis = Annotated[Mapping[str, bool] | None, _switches("API=BOOL,...", parse=parse_runtime_config)]
Commands = Annotated[
    Mapping[str, CommandLine] | None, _pairs("IMAGE[#CONTAINER]=COMMAND", (str, PathLike, Sequence), parse_commands)
]
Claims = Annotated[Mapping[str, str] | None, _pairs("CLAIM=VALUE", parse=parse_claims)]
Routes = Annotated[Mapping[str, str] | None, _pairs("[NAME:PORT=]HOST:PORT", parse=parse_routes)]
Services = Annotated[
    Mapping[str, str], _pairs("NAME.NAMESPACE=HOST:PORT", parse=parse_services, validate=_validate_services)
]
