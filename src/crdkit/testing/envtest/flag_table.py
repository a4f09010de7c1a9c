"""Every flag of every supported kube-apiserver, with what crdkit does about it. The reference lists this table."""

import enum
import re
from collections.abc import Callable
from functools import partial
from typing import Any, Final, NamedTuple

from crdkit.apimachinery.gocompat import duration
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.testing.envtest import pflag
from crdkit.testing.envtest.pflag import BOOL, DURATION, INT, IP, STRING, STRING_ARRAY, STRINGS


class Effect(enum.Enum):
    """The effect of a flag on the stand-in."""

    APPLIED = enum.auto()
    INERT = enum.auto()
    """The flag cannot change a response."""
    STOPS = enum.auto()
    """crdkit does not start, unless the value is one that it always behaves as."""


class Range(NamedTuple):
    """Some of the values of a flag, and ``words`` for them."""

    words: str
    has: Callable[[Any], object]


def _one_of(*words: str) -> Range:
    """Return the given values of a flag that is a string or a list."""
    return Range(" or ".join(words), lambda value: (value if isinstance(value, str) else ",".join(value)) in words)


def _exactly(flag_type: pflag.Type, text: str) -> Range:
    return Range(text, lambda value: value == flag_type.parse(text))


def _zero_or_from(minimum: int) -> Range:
    return Range(f"0, or {minimum} and more", lambda value: value == 0 or value >= minimum)


def _from_duration(text: str) -> Range:
    return Range(f"{text} and more", lambda value: value >= duration.parse(text))


def _each(words: str, is_valid: Callable[[str], object]) -> Range:
    return Range(words, lambda items: all(map(is_valid, items)))


_ANY: Final = Range("", lambda _: True)
_NONE: Final = Range("", lambda _: False)
_TRUE: Final = _exactly(BOOL, "true")
_FALSE: Final = _exactly(BOOL, "false")
_ZERO: Final = _exactly(INT, "0")
_POSITIVE: Final = Range("positive", lambda value: value > 0)
_NOT_NEGATIVE: Final = Range("zero or more", lambda value: value >= 0)
_NOT_BLANK: Final = _each("a list without blank items", str.strip)


class Flag(NamedTuple):
    """A flag of kube-apiserver. An empty string or list leaves a flag unset."""

    name: str
    type: pflag.Type
    effect: Effect
    reason: str = ""
    """Why the flag is inert, or why crdkit does not start."""
    accepted: Range = _NONE
    """The values with which crdkit starts, if the effect is `Effect.STOPS`."""
    valid: Range = _ANY
    """The values with which kube-apiserver starts. The server option checks those of an applied flag too."""
    companion: str = ""
    """A flag without which kube-apiserver neither checks nor uses this one."""
    becomes: str = ""
    """The server option of an applied flag, if the option does not have the flag's name or value."""
    since: int = 0
    until: int | None = None
    """The first and the last minor release that have the flag."""
    hidden: bool = False
    """Whether ``--help`` omits the flag."""


def _applied(name: str, flag_type: pflag.Type = STRING, **fields: Any) -> Flag:
    return Flag(name, flag_type, Effect.APPLIED, **fields)


def _inert(reason: str, name: str, flag_type: pflag.Type, **fields: Any) -> Flag:
    return Flag(name, flag_type, Effect.INERT, reason, **fields)


def _stops(name: str, flag_type: pflag.Type, reason: str, accepted: Range = _NONE, **fields: Any) -> Flag:
    return Flag(name, flag_type, Effect.STOPS, reason, accepted, **fields)


_logging: Final = partial(_inert, "configures the server's own log")
_speed: Final = partial(_inert, "affects only speed and timing")
_http2: Final = partial(_inert, "configures HTTP/2, and clients of crdkit use HTTP/1.1")
_profiles: Final = partial(_inert, "configures Go's profiler, which crdkit does not have")
_storage: Final = partial(_inert, "affects only how objects are stored")
_peers: Final = partial(_inert, "coordinates the members of a control plane")
_unused: Final = partial(_inert, "is not used by kube-apiserver either")
_prints: Final = partial(_inert, "prints a text, and starts no server")
_audit_file: Final = partial(
    _inert, "affects only when the audit log is written or rotated", companion="audit-log-path"
)
_audit_webhook: Final = partial(_inert, "has no effect without --audit-webhook-config-file")
_front_proxy: Final = partial(_applied, flag_type=STRINGS, companion="requestheader-client-ca-file", valid=_NOT_BLANK)
_token_webhook: Final = partial(_applied, companion="authentication-token-webhook-config-file")

_NO_LIMIT: Final = "crdkit does not limit concurrent requests"
_FIXED_TLS: Final = "crdkit serves TLS 1.2 and 1.3, with one certificate and OpenSSL's ciphers"
_NO_ENCRYPTION: Final = "crdkit does not encrypt stored objects"
_NO_PEERS: Final = "crdkit does not forward requests to other API servers"
_FIXED_METRICS: Final = "crdkit's metrics cannot be configured"
_FIXED_HISTORY: Final = "crdkit's history of changes has a fixed length"
_PLAIN_KUBELETS: Final = "crdkit neither verifies a kubelet nor sends it a certificate"
_FIXED_KUBELETS: Final = "crdkit connects to a kubelet in one fixed way"
_ONE_RELEASE: Final = "crdkit serves the APIs and the behaviour of a single release"
_FAST_SHUTDOWN: Final = "crdkit stops accepting requests as soon as it gets a signal"
_AUDIT_FORMAT: Final = "crdkit writes whole audit.k8s.io/v1 Events as JSON"
_MEDIA_TYPES: Final = _one_of("application/json", "application/yaml", "application/vnd.kubernetes.protobuf")

_ROWS: Final = (
    _applied("admission-control", STRINGS, becomes="enable_admission_plugins"),
    _applied("admission-control-config-file"),
    _applied("advertise-address", IP),
    _stops("aggregator-reject-forwarding-redirect", BOOL, "crdkit rejects an extension server's redirects", _TRUE),
    _stops("allow-metric-labels", pflag.STRING_TO_STRING, _FIXED_METRICS),
    _stops("allow-metric-labels-manifest", STRING, _FIXED_METRICS),
    _applied("allow-privileged", BOOL),
    _applied("anonymous-auth", BOOL),
    _applied("api-audiences", STRINGS),
    _peers("apiserver-count", INT, valid=_POSITIVE, hidden=True),
    _audit_file("audit-log-batch-buffer-size", INT),
    _audit_file("audit-log-batch-max-size", INT),
    _audit_file("audit-log-batch-max-wait", DURATION),
    _audit_file("audit-log-batch-throttle-burst", INT),
    _audit_file("audit-log-batch-throttle-enable", BOOL),
    _audit_file("audit-log-batch-throttle-qps", pflag.FLOAT32),
    _audit_file("audit-log-compress", BOOL),
    _stops("audit-log-format", STRING, _AUDIT_FORMAT, _one_of("json"), companion="audit-log-path"),
    _audit_file("audit-log-maxage", INT, valid=_NOT_NEGATIVE),
    _audit_file("audit-log-maxbackup", INT, valid=_NOT_NEGATIVE),
    _audit_file("audit-log-maxsize", INT, valid=_NOT_NEGATIVE),
    _stops(
        "audit-log-mode",
        STRING,
        "a request to crdkit does not fail when its audit event cannot be written",
        _one_of("batch", "blocking"),
        companion="audit-log-path",
    ),
    _applied("audit-log-path"),
    _stops("audit-log-truncate-enabled", BOOL, _AUDIT_FORMAT, _FALSE, companion="audit-log-path"),
    _inert("has no effect without --audit-log-truncate-enabled", "audit-log-truncate-max-batch-size", INT),
    _inert("has no effect without --audit-log-truncate-enabled", "audit-log-truncate-max-event-size", INT),
    _stops("audit-log-version", STRING, _AUDIT_FORMAT, _one_of("audit.k8s.io/v1"), companion="audit-log-path"),
    _applied("audit-policy-file"),
    _audit_webhook("audit-webhook-batch-buffer-size", INT),
    _audit_webhook("audit-webhook-batch-initial-backoff", DURATION, hidden=True),
    _audit_webhook("audit-webhook-batch-max-size", INT),
    _audit_webhook("audit-webhook-batch-max-wait", DURATION),
    _audit_webhook("audit-webhook-batch-throttle-burst", INT),
    _audit_webhook("audit-webhook-batch-throttle-enable", BOOL),
    _audit_webhook("audit-webhook-batch-throttle-qps", pflag.FLOAT32),
    _stops(
        "audit-webhook-config-file", STRING, "crdkit sends no audit events to a webhook", companion="audit-policy-file"
    ),
    _audit_webhook("audit-webhook-initial-backoff", DURATION),
    _audit_webhook("audit-webhook-mode", STRING),
    _audit_webhook("audit-webhook-truncate-enabled", BOOL),
    _audit_webhook("audit-webhook-truncate-max-batch-size", INT),
    _audit_webhook("audit-webhook-truncate-max-event-size", INT),
    _audit_webhook("audit-webhook-version", STRING),
    _applied("authentication-config"),
    _token_webhook("authentication-token-webhook-cache-ttl", DURATION),
    _applied("authentication-token-webhook-config-file"),
    _token_webhook("authentication-token-webhook-version"),
    _applied("authorization-config"),
    _applied("authorization-mode", STRINGS),
    _stops("authorization-policy-file", STRING, "crdkit does not implement ABAC"),
    _applied("authorization-webhook-cache-authorized-ttl", DURATION),
    _applied("authorization-webhook-cache-unauthorized-ttl", DURATION),
    _applied("authorization-webhook-config-file"),
    _applied("authorization-webhook-version"),
    _applied("bind-address", IP),
    _applied("cert-dir", becomes="tls_cert_file"),
    _applied("client-ca-file"),
    _profiles("contention-profiling", BOOL),
    _peers("coordinated-leadership-lease-duration", DURATION, since=34),
    _peers("coordinated-leadership-renew-deadline", DURATION, since=34),
    _peers("coordinated-leadership-retry-period", DURATION, since=34),
    _stops("cors-allowed-origins", STRINGS, "crdkit sends no CORS headers"),
    _profiles("debug-socket-path", STRING),
    _applied("default-not-ready-toleration-seconds", INT),
    _applied("default-unreachable-toleration-seconds", INT),
    _unused("default-watch-cache-size", INT, hidden=True),
    _speed("delete-collection-workers", INT),
    _applied("disable-admission-plugins", STRINGS),
    _http2("disable-http2-serving", BOOL),
    _stops("disable-pod-subresources", STRINGS, "crdkit serves every subresource of pods", since=38),
    _stops("disabled-metrics", STRINGS, _FIXED_METRICS),
    _stops("egress-selector-config-file", STRING, "crdkit connects to webhooks and kubelets directly"),
    _applied("emulated-version", STRINGS, becomes="kube_version"),
    _stops("emulation-forward-compatible", BOOL, _ONE_RELEASE, _FALSE),
    _applied("enable-admission-plugins", STRINGS),
    _applied("enable-aggregator-routing", BOOL),
    _applied("enable-bootstrap-token-auth", BOOL),
    _stops("enable-endpoint-load-metrics", BOOL, "crdkit reports no load in its responses", _FALSE, since=38),
    _stops("enable-garbage-collector", BOOL, "crdkit always adds the finalizers of a propagation policy", _TRUE),
    _stops("enable-logs-handler", BOOL, "crdkit does not serve /logs", _FALSE),
    _inert("chooses how an overloaded server queues requests", "enable-priority-and-fairness", BOOL),
    _stops("encryption-provider-config", STRING, _NO_ENCRYPTION),
    _stops("encryption-provider-config-automatic-reload", BOOL, _NO_ENCRYPTION, _FALSE),
    _applied("endpoint-reconciler-type"),
    _applied("etcd-cafile"),
    _applied("etcd-certfile"),
    _stops("etcd-compaction-interval", DURATION, _FIXED_HISTORY, _exactly(DURATION, "5m")),
    _speed("etcd-count-metric-poll-period", DURATION),
    _speed("etcd-db-metric-poll-interval", DURATION),
    _speed("etcd-healthcheck-timeout", DURATION),
    _applied("etcd-keyfile"),
    _applied("etcd-prefix"),
    _speed("etcd-readycheck-timeout", DURATION),
    _applied("etcd-servers", STRINGS, becomes="etcd_endpoints"),
    _stops("etcd-servers-overrides", STRINGS, "crdkit keeps all resources in one store"),
    _applied("event-ttl", DURATION),
    _applied("external-hostname"),
    _applied("feature-gates", pflag.MULTIMAP),
    _http2("goaway-chance", pflag.FLOAT, valid=Range("between 0 and 0.02", lambda value: 0 <= value <= 0.02)),
    _prints("help", BOOL),
    _http2("http2-max-streams-per-connection", INT),
    # The envtest of projects that are older than any supported release passes this.
    _stops("insecure-port", INT, "crdkit does not serve a second port without TLS", _ZERO, until=32),
    _stops("kubelet-certificate-authority", STRING, _PLAIN_KUBELETS),
    _stops("kubelet-client-certificate", STRING, _PLAIN_KUBELETS),
    _stops("kubelet-client-key", STRING, _PLAIN_KUBELETS),
    _stops("kubelet-port", pflag.UINT, _FIXED_KUBELETS, _exactly(INT, "10250"), hidden=True),
    _stops(
        "kubelet-preferred-address-types",
        STRINGS,
        _FIXED_KUBELETS,
        _one_of("InternalIP", "InternalIP,ExternalIP,Hostname"),
    ),
    _unused("kubelet-read-only-port", pflag.UINT, hidden=True),
    _stops("kubelet-timeout", DURATION, _FIXED_KUBELETS, _from_duration("5s")),
    _stops("kubernetes-service-node-port", INT, "crdkit's Service default/kubernetes has the type ClusterIP", _ZERO),
    _speed("lease-reuse-duration-seconds", INT),
    _speed("livez-grace-period", DURATION, valid=_NOT_NEGATIVE),
    _logging("log-flush-frequency", DURATION),
    _logging("log-json-info-buffer-size", pflag.QUANTITY),
    _logging("log-json-split-stream", BOOL),
    _logging("log-text-info-buffer-size", pflag.QUANTITY),
    _logging("log-text-split-stream", BOOL),
    _logging("logging-format", STRING, valid=_one_of("text", "json")),
    _speed("max-connection-bytes-per-sec", INT),
    _stops("max-mutating-requests-inflight", INT, _NO_LIMIT, _zero_or_from(200), valid=_NOT_NEGATIVE),
    _stops("max-requests-inflight", INT, _NO_LIMIT, _zero_or_from(400), valid=_NOT_NEGATIVE),
    _stops("min-compatibility-version", STRINGS, _ONE_RELEASE, since=35),
    _applied("min-request-timeout", INT),
    _applied("oidc-ca-file"),
    _applied("oidc-client-id"),
    _applied("oidc-groups-claim"),
    _applied("oidc-groups-prefix"),
    _applied("oidc-issuer-url"),
    _applied("oidc-required-claim", pflag.MAP),
    _applied("oidc-signing-algs", STRINGS),
    _applied("oidc-username-claim"),
    _applied("oidc-username-prefix"),
    _stops("peer-advertise-ip", STRING, _NO_PEERS),
    _stops("peer-advertise-port", STRING, _NO_PEERS),
    _stops("peer-ca-file", STRING, _NO_PEERS),
    _speed("permit-address-sharing", BOOL),
    _stops("permit-port-sharing", BOOL, "crdkit does not share its port", _FALSE),
    _profiles("profiling", BOOL),
    _applied("proxy-client-cert-file", companion="proxy-client-key-file"),
    _applied("proxy-client-key-file", companion="proxy-client-cert-file"),
    _stops("request-timeout", DURATION, "crdkit ends no request early", _from_duration("1m"), valid=_NOT_NEGATIVE),
    _front_proxy("requestheader-allowed-names"),
    _applied("requestheader-client-ca-file"),
    _front_proxy("requestheader-extra-headers-prefix"),
    _front_proxy("requestheader-group-headers"),
    _front_proxy("requestheader-uid-headers"),
    _front_proxy("requestheader-username-headers"),
    _applied("runtime-config", pflag.MAP),
    _stops("runtime-config-emulation-forward-compatible", BOOL, _ONE_RELEASE, _FALSE),
    _applied("secure-port", INT, valid=Range("between 1 and 65535", lambda value: 0 < value < 2**16)),
    _applied("service-account-extend-token-expiration", BOOL),
    _applied("service-account-issuer", STRING_ARRAY, valid=_NOT_BLANK),
    _applied("service-account-jwks-uri"),
    _applied("service-account-key-file", STRING_ARRAY),
    _applied("service-account-lookup", BOOL),
    _applied("service-account-max-token-expiration", DURATION),
    _stops("service-account-signing-endpoint", STRING, "crdkit signs ServiceAccount tokens itself"),
    _applied("service-account-signing-key-file"),
    _applied("service-cluster-ip-range"),
    _applied("service-node-port-range", pflag.PORT_RANGE),
    _stops("show-hidden-metrics-for-version", STRING, _FIXED_METRICS),
    _stops("shutdown-delay-duration", DURATION, _FAST_SHUTDOWN, _ZERO),
    _stops("shutdown-send-retry-after", BOOL, _FAST_SHUTDOWN, _FALSE),
    _speed("shutdown-watch-termination-grace-period", DURATION, valid=_NOT_NEGATIVE),
    _storage("storage-backend", STRING, valid=_one_of("etcd3")),
    _stops("storage-compression-config", STRING, "crdkit does not compress stored objects", since=38),
    _speed("storage-initialization-timeout", DURATION, valid=_NOT_NEGATIVE),
    _storage("storage-media-type", STRING, valid=_MEDIA_TYPES),
    _stops("strict-transport-security-directives", STRINGS, "crdkit sends no Strict-Transport-Security header"),
    _applied("tls-cert-file"),
    _stops("tls-cipher-suites", STRINGS, _FIXED_TLS),
    _stops("tls-curve-preferences", pflag.INT32S, _FIXED_TLS, since=36),
    _stops("tls-min-version", STRING, _FIXED_TLS, _one_of("VersionTLS12")),
    _applied("tls-private-key-file"),
    _stops("tls-sni-cert-key", pflag.CERT_KEY, _FIXED_TLS),
    _applied("token-auth-file"),
    _stops("tracing-config-file", STRING, "crdkit exports no OpenTelemetry traces"),
    _logging("v", pflag.LEVEL, valid=Range("less than 2^31", lambda value: value < 2**31)),
    _stops("version", pflag.VERSION, "crdkit reports the release that it emulates", _one_of("true", "false")),
    _logging("vmodule", pflag.MODULES),
    _applied("watch-cache", BOOL),
    _stops("watch-cache-max-events", INT, _FIXED_HISTORY, _ZERO, since=38),
    _stops(
        "watch-cache-sizes",
        STRINGS,
        "crdkit's watch cache is on or off for all resources",
        _each("sizes other than 0", lambda size: size.partition("#")[2].strip("+0")),
        valid=_each("a list of RESOURCE#SIZE", re.compile(r"[^#]*#\+?[0-9]+").fullmatch),
    ),
)
FLAGS: Final = {flag.name: flag for flag in _ROWS}
SHORTHANDS: Final = {"h": "help", "v": "v"}


def flags_of(kube: KubeVersion) -> list[Flag]:
    """Return the flags of a release. Any release before the oldest supported one counts as its predecessor."""
    minor = kube.minor - kube.is_in_place_of_older
    return [flag for flag in _ROWS if flag.since <= minor <= (flag.until or minor)]
