"""The options of every command that starts a server. Most are named as in kube-apiserver."""

from __future__ import annotations

# ruff: noqa: PLC0415 (--help must not import the server)
import functools
import inspect
import ipaddress
import re
from collections.abc import Callable, Collection
from dataclasses import fields, replace
from pathlib import Path
from typing import TYPE_CHECKING, Any, Final

import click

from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver.directories import CERTIFICATES
from crdkit.apiserver.registry.cluster_options import ClusterOptions
from crdkit.apiserver.storage.etcd.settings import EtcdSettings
from crdkit.cli import options
from crdkit.cli.etcd import etcd_options
from crdkit.system import SYSTEM

if TYPE_CHECKING:
    from crdkit.apiserver.aggregation.client import ClientCertificate
    from crdkit.apiserver.auth.front_proxy import RequestHeaderConfig
    from crdkit.apiserver.http.tls import ServingCertificate
    from crdkit.apiserver.observability.audit_policy import AuditPolicy
    from crdkit.apiserver.settings import Settings
    from crdkit.simulation.components import SimulatedComponents
    from crdkit.simulation.programs.options import Programs

_NETWORK: Final = "Network"
_STORAGE: Final = "Storage"
_MAX_PORT: Final = 65535
_LOOPBACK: Final = "127.0.0.1"
_SHUTDOWN_SECONDS: Final = 30


def _comma_separated(_ctx: click.Context, _option: click.Parameter, values: tuple[str, ...]) -> tuple[str, ...]:
    return tuple(item.strip() for value in values for item in value.split(",") if item.strip())


def _networks(value: str) -> tuple[ipaddress.IPv4Network | ipaddress.IPv6Network, ...]:
    networks = tuple(ipaddress.ip_network(item.strip(), strict=False) for item in value.split(","))
    if len({network.version for network in networks}) < len(networks):
        raise click.BadParameter("expected at most one range of each IP family")
    if any(network.num_addresses < 8 for network in networks):
        raise click.BadParameter("a range must have at least 8 addresses")
    return networks


def _port_range(value: str) -> range:
    match = re.fullmatch(r"([0-9]{1,5})-([0-9]{1,5})", value)
    if not match or not 0 < int(match[1]) <= int(match[2]) <= _MAX_PORT:
        raise click.BadParameter(f"expected a port range such as 30000-32767, got {value!r}")
    return range(int(match[1]), int(match[2]) + 1)


def _audit_policy(_ctx: click.Context, _option: click.Parameter, path: Path | None) -> AuditPolicy | None:
    if path is None:
        return None
    from crdkit.apiserver.observability.audit_policy import AuditPolicy

    try:
        return AuditPolicy.load(path)
    except (OSError, ValueError) as error:
        raise click.BadParameter(str(error)) from error


def _trace_file(_ctx: click.Context, _option: click.Parameter, path: Path | None) -> Path | None:
    if path is None:
        return None
    from crdkit.testing.traces import files

    try:
        files.clear(path)
    except ValueError as error:
        raise click.BadParameter(str(error)) from error
    return path.absolute()


_list_option: Final = functools.partial(click.option, multiple=True, metavar="NAME,...", callback=_comma_separated)
_SECTIONS: Final = (
    options.section(
        options.CLUSTER,
        options.kube_version,
        options.gates,
        click.option(
            "--simulate", is_flag=True, help="Create pods for workloads and mark them ready. No containers run."
        ),
        options.simulation_rules,
        click.option(
            "--pod-startup-time",
            default="500ms",
            show_default=True,
            type=options.Duration(allow_zero=True),
            help="How long a simulated pod takes to start, and a pod with a program at least takes to stop. "
            "Tests written for a cluster may rely on these delays.",
        ),
        click.option(
            "--controllers/--no-controllers",
            default=None,
            help="Run controllers such as the garbage collector.  [default: on, except with --etcd-shared]",
        ),
        click.option(
            "--publish-root-ca/--no-publish-root-ca",
            default=True,
            show_default=True,
            help="Keep the ConfigMap kube-root-ca.crt in every namespace, if controllers run.",
        ),
        click.option(
            "--service-cluster-ip-range",
            type=_networks,
            metavar="CIDR[,CIDR]",
            help="Range from which Services get their cluster IPs.  [default: 10.0.0.0/16]",
        ),
        click.option(
            "--service-node-port-range",
            type=_port_range,
            metavar="FIRST-LAST",
            help="Range from which Services get their node ports.  [default: 30000-32767]",
        ),
        click.option(
            "--event-ttl",
            default="1h",
            show_default=True,
            type=options.Duration(allow_zero=True),
            help="How long to keep an Event after its last write, such as 30m; 0 keeps Events forever.",
        ),
        click.option(
            "--min-request-timeout",
            type=options.SECONDS,
            help="End a watch without timeoutSeconds after one to two times this long; 0 never does.  [default: 1800]",
        ),
    ),
    options.section(
        "Admission and webhooks",
        _list_option(
            "--enable-admission-plugins",
            help="Admission plugins to add to the defaults. ServiceAccount is a default only when controllers run.",
        ),
        _list_option("--disable-admission-plugins", help="Default admission plugins to turn off."),
        click.option(
            "--allow-privileged",
            type=bool,
            is_flag=False,
            flag_value=True,
            default=True,
            show_default=True,
            help="Accept privileged containers.",
        ),
        options.services,
        click.option(
            "--skip-unresolved-webhooks",
            is_flag=True,
            help="Skip each admission webhook whose Service has no --service-resolver, and send the client a warning.",
        ),
    ),
    options.section(
        "Authentication and authorization",
        click.option(
            "--authorization-mode",
            default="RBAC",
            show_default=True,
            type=click.Choice(["RBAC", "AlwaysAllow"]),
            help="How requests are authorized.",
        ),
        click.option(
            "--token-file",
            type=options.INPUT_FILE,
            help='CSV file of additional users: token,user,uid,"group1,group2".',
        ),
        click.option(
            "--client-ca-file",
            type=options.INPUT_FILE,
            help="CA bundle for verifying client certificates. CN is the user name and O lists the groups.",
        ),
        click.option(
            "--service-account-issuer",
            multiple=True,
            metavar="URL",
            help="Issuer of ServiceAccount tokens. Repeat to accept others.  [default: https://kubernetes.default.svc]",
        ),
        click.option(
            "--service-account-signing-key-file",
            type=options.INPUT_FILE,
            help="PEM RSA or ECDSA key that signs ServiceAccount tokens.  [default: generated and kept in the store]",
        ),
        click.option(
            "--service-account-key-file",
            type=options.INPUT_FILE,
            multiple=True,
            help="PEM file with more keys or certificates that verify ServiceAccount tokens.",
        ),
        _list_option("--api-audiences", help="Audiences of the tokens that the server accepts.  [default: the issuer]"),
    ),
    options.section(
        "Extension API servers",
        click.option(
            "--proxy-client-cert-file",
            type=options.INPUT_FILE,
            help="PEM client certificate for extension API servers.  [default: generated in the data directory]",
        ),
        click.option(
            "--proxy-client-key-file", type=options.INPUT_FILE, help="Unencrypted PEM private key for that certificate."
        ),
        click.option(
            "--requestheader-client-ca-file",
            type=options.INPUT_FILE,
            help="CA bundle that verifies a front proxy, both for extension API servers and for this server.",
        ),
        _list_option("--requestheader-allowed-names", help="Common names that a front proxy may have.  [default: any]"),
        _list_option("--requestheader-username-headers", help="Headers with the user's name, usually X-Remote-User."),
        _list_option("--requestheader-uid-headers", help="Headers with the user's UID, usually X-Remote-Uid."),
        _list_option("--requestheader-group-headers", help="Headers with the user's groups, usually X-Remote-Group."),
        _list_option(
            "--requestheader-extra-headers-prefix",
            help="Prefixes of the headers with the user's extra values, usually X-Remote-Extra-.",
        ),
    ),
    options.section(
        "Logs and faults",
        click.option(
            "--trace-file",
            type=options.FILE,
            callback=_trace_file,
            help="Keep the trace of what happens on the server in this file, which `crdkit ui` opens. "
            "Without this, run and envtest keep one only after a failure.",
        ),
        click.option("--access-log", is_flag=True, help="Log each request to standard error."),
        click.option(
            "--audit-log-path", type=options.FILE, help="Write an audit log, which `crdkit versions clients` can read."
        ),
        click.option(
            "--audit-policy-file",
            type=options.INPUT_FILE,
            callback=_audit_policy,
            help="Audit policy that says what to log.  [default: one event per request, at the Metadata level]",
        ),
        click.option(
            "--fault-injection",
            is_flag=True,
            help="For tests: let administrators inject faults and read recorded requests.",
        ),
    ),
)
_PORT: Final = click.option(
    "--port", type=options.PORT, help="Port to listen on; 0 picks a free one.  [default: 6443 for serve, otherwise 0]"
)
_NETWORK_AND_STORAGE: Final = (
    options.section(
        _NETWORK,
        click.option("--host", metavar="ADDRESS", default=_LOOPBACK, show_default=True, help="Address to listen on."),
        _PORT,
        click.option(
            "--http", is_flag=True, help="Serve without TLS. kubectl and client-go send no token over plain HTTP."
        ),
        click.option(
            "--tls-cert-file",
            type=options.INPUT_FILE,
            help="PEM serving certificate, followed by its CAs.  [default: generated in the data directory]",
        ),
        click.option(
            "--tls-private-key-file", type=options.INPUT_FILE, help="Unencrypted PEM private key for --tls-cert-file."
        ),
    ),
    options.section(
        _STORAGE,
        options.data_dir,
        click.option("--memory", is_flag=True, help="Store objects in memory only; they are lost on exit."),
        click.option(
            "--unsafe-no-fsync", is_flag=True, help="Do not flush writes to disk. A power failure can corrupt the data."
        ),
        etcd_options,
        click.option("--etcd-shared", is_flag=True, help="Share etcd with a real cluster, and leave compaction to it."),
    ),
)


CONSOLE_OPTIONS: Final = frozenset(
    {"--kube-version", "--feature-gates", "--runtime-config", "--simulate", "--simulation-rules", "--service-resolver"}
)
"""The server options that matter for looking at CRDs and their objects."""
TEST_OPTIONS: Final = CONSOLE_OPTIONS | {
    *("--controllers", "--pod-startup-time", "--service-cluster-ip-range", "--token-file"),
    *("--enable-admission-plugins", "--disable-admission-plugins", "--skip-unresolved-webhooks"),
    *("--trace-file", "--access-log", "--audit-log-path", "--audit-policy-file", "--fault-injection"),
}
"""The server options for a test suite. ``serve`` has the rest of kube-apiserver's, because envtest passes them."""


@record(frozen=False, kw_only=True)
class ServerFlags:
    """The values of the server options, by the names of their parameters. A default is for a command without it."""

    cluster: ClusterOptions
    request_header: RequestHeaderConfig
    kube_version: KubeVersion
    simulate: bool
    simulation_rules: Path | None
    services: tuple[str, ...]
    port: int | None
    data_dir: Path | None
    pod_startup_time: float = 0.5
    controllers: bool | None = None
    publish_root_ca: bool = True
    event_ttl: float = 3600
    skip_unresolved_webhooks: bool = False
    authorization_mode: str = "RBAC"
    token_file: Path | None = None
    client_ca_file: Path | None = None
    proxy_client_cert_file: Path | None = None
    proxy_client_key_file: Path | None = None
    trace_file: Path | None = None
    trace_is_draft: bool = False
    access_log: bool = False
    audit_log_path: Path | None = None
    audit_policy_file: AuditPolicy | None = None
    fault_injection: bool = False
    host: str = _LOOPBACK
    http: bool = False
    tls_cert_file: Path | None = None
    tls_private_key_file: Path | None = None
    shutdown_timeout: float = _SHUTDOWN_SECONDS
    memory: bool = False
    unsafe_no_fsync: bool = False
    etcd: EtcdSettings | None = None
    etcd_shared: bool = False


def server_options(command: Callable[..., Any]) -> Callable[..., Any]:
    """Add the server options to a command, which receives them together as ``flags``, for use with `settings`.

    Its own options must be named parameters, or belong to `inputs.read_options` below this decorator.
    """
    return _with_sections(command, *_SECTIONS, *_NETWORK_AND_STORAGE)


def temporary_server_options(names: Collection[str]) -> Callable[[Callable[..., Any]], Callable[..., Any]]:
    """Return a decorator like `server_options`, for a server on loopback that ends with the command.

    It adds ``--port``, ``--data-dir`` and the options with the given ``names``, such as `TEST_OPTIONS`.
    """
    data_dir = click.option(
        "--data-dir", type=options.DIRECTORY, help="Keep the objects in this directory.  [default: only in memory]"
    )

    def add(command: Any) -> Any:
        own = list(command.__click_params__)
        command = _with_sections(command, *_SECTIONS)
        command.__click_params__ = [
            param for param in command.__click_params__ if param in own or param.opts[0] in names
        ]
        return options.section(_NETWORK, _PORT)(options.section(_STORAGE, data_dir)(command))

    return add


def _with_sections(command: Callable[..., Any], *sections: Callable[..., Any]) -> Callable[..., Any]:
    own = {*inspect.signature(command).parameters, *(param.name for param in getattr(command, "__click_params__", ()))}

    @functools.wraps(command)
    def wrapper(**values: Any) -> Any:
        given = {field.name: values.get(field.name) for field in fields(ClusterOptions)}
        values["cluster"] = ClusterOptions(**{name: value for name, value in given.items() if value not in (None, ())})
        values["request_header"] = _request_header_config(values)
        flags = ServerFlags(**{field.name: values[field.name] for field in fields(ServerFlags) if field.name in values})
        flags.simulate |= bool(flags.simulation_rules)
        _check_combinations(flags)
        return command(flags=flags, **{name: value for name, value in values.items() if name in own})

    for section in reversed(sections):
        wrapper = section(wrapper)
    return wrapper


def _request_header_config(values: dict[str, Any]) -> RequestHeaderConfig:
    """Return the values of the ``--requestheader-*`` options, each of which is named after a field of the result."""
    from crdkit.apiserver.auth.front_proxy import RequestHeaderConfig

    prefix = "requestheader_"
    return RequestHeaderConfig(
        **{name.removeprefix(prefix): values[name] for name in values if name.startswith(prefix)}
    )


def _check_combinations(flags: ServerFlags) -> None:
    if flags.memory and flags.etcd:
        raise click.UsageError("--memory and --etcd-endpoints are mutually exclusive")
    if flags.etcd_shared and not flags.etcd:
        raise click.UsageError("--etcd-shared needs --etcd-endpoints")
    if flags.simulate and flags.etcd_shared:
        raise click.UsageError("--simulate cannot be used with --etcd-shared")
    if bool(flags.tls_cert_file) != bool(flags.tls_private_key_file):
        raise click.UsageError("--tls-cert-file and --tls-private-key-file must be used together")
    if flags.http and (flags.tls_cert_file or flags.client_ca_file):
        raise click.UsageError("--http cannot be used with --tls-cert-file or --client-ca-file")
    if flags.http and flags.request_header.client_ca_file:
        raise click.UsageError("--http cannot be used with --requestheader-client-ca-file")
    if bool(flags.proxy_client_cert_file) != bool(flags.proxy_client_key_file):
        raise click.UsageError("--proxy-client-cert-file and --proxy-client-key-file must be used together")


def settings(flags: ServerFlags, directory: Path, programs: Programs | None = None) -> Settings:
    """Return the settings that the options describe, for a server that keeps its files in ``directory``.

    If it simulates a cluster, ``programs`` run in place of containers.
    """
    shared_directory = bool(flags.memory or flags.etcd) and not _try_lock(directory)
    certificate = _certificate(flags, directory)  # first, so that it is generated during the imports below
    from crdkit.apiserver.auth.authentication import TokenFileError, read_token_file
    from crdkit.apiserver.controllers.garbage_collection.collector import REACTION_SECONDS
    from crdkit.apiserver.resources.admission_plugins.plugins import PluginNameError, check_plugin_names
    from crdkit.apiserver.settings import Settings
    from crdkit.apiserver.webhooks.services import ServiceResolver

    try:
        tokens = read_token_file(flags.token_file) if flags.token_file else {}
        check_plugin_names(flags.cluster)
    except (TokenFileError, PluginNameError) as error:
        raise click.ClickException(str(error)) from error
    services = options.parsed("--service-resolver", ServiceResolver.parse, flags.services)
    return Settings(
        directory=directory,
        shared_directory=shared_directory,
        host=flags.host,
        port=flags.port or 0,
        certificate=certificate,
        client_ca_file=flags.client_ca_file,
        proxy_client_certificate=_proxy_client_certificate(flags),
        request_header=flags.request_header,
        tokens=tokens,
        rbac=flags.authorization_mode == "RBAC",
        in_memory=flags.memory,
        fsync=not flags.unsafe_no_fsync,
        etcd=replace(flags.etcd, compacts=not flags.etcd_shared) if flags.etcd else None,
        event_ttl=flags.event_ttl,
        kube=flags.kube_version,
        controllers=not flags.etcd_shared if flags.controllers is None else flags.controllers,
        components=_simulated_components(flags, programs),
        publish_root_ca=flags.publish_root_ca,
        collection_delay=REACTION_SECONDS,
        services=replace(services, skip_unresolved=flags.skip_unresolved_webhooks),
        cluster=flags.cluster,
        shutdown_timeout=flags.shutdown_timeout,
        fault_injection=flags.fault_injection,
        trace_file=flags.trace_file,
        trace_is_draft=flags.trace_is_draft,
        access_log=flags.access_log,
        audit_log=flags.audit_log_path,
        audit_policy=flags.audit_policy_file,
    )


def _proxy_client_certificate(flags: ServerFlags) -> ClientCertificate | None:
    """Return the files of ``--proxy-client-cert-file`` and its key. Raises `OSError` if they are invalid."""
    if not (flags.proxy_client_cert_file and flags.proxy_client_key_file):
        return None
    from crdkit.apiserver.aggregation.client import ClientCertificate
    from crdkit.apiserver.http.tls import ProvidedCertificate

    ProvidedCertificate(flags.proxy_client_cert_file, flags.proxy_client_key_file).load()
    return ClientCertificate(flags.proxy_client_cert_file, flags.proxy_client_key_file)


def _simulated_components(flags: ServerFlags, programs: Programs | None) -> SimulatedComponents | None:
    if not flags.simulate:
        return None
    from crdkit.simulation.components import SimulatedComponents

    return SimulatedComponents(flags.simulation_rules, programs, flags.pod_startup_time)


def _try_lock(directory: Path) -> bool:
    """Lock the data directory until the command ends. Return False if another server holds the lock."""
    from crdkit.apiserver.storage.errors import DirectoryInUse
    from crdkit.apiserver.storage.lock import DirectoryLock

    directory.mkdir(mode=0o700, parents=True, exist_ok=True)
    try:
        click.get_current_context().call_on_close(DirectoryLock(directory).release)
    except DirectoryInUse:
        return False
    except OSError as error:
        raise OSError(error.errno, error.strerror, error.filename or str(directory)) from error
    return True


def _certificate(flags: ServerFlags, directory: Path) -> ServingCertificate | None:
    from crdkit.apiserver.http.tls import GeneratedCertificate, ProvidedCertificate

    if flags.http:
        return None
    if flags.tls_cert_file and flags.tls_private_key_file:
        return ProvidedCertificate(flags.tls_cert_file, flags.tls_private_key_file)
    certificate = GeneratedCertificate(directory / CERTIFICATES, flags.host)
    SYSTEM.tune_malloc()  # before the next line starts a thread
    certificate.prepare()
    return certificate
