"""The one declaration of each option of a server. Most are named as in kube-apiserver.

The commands' flags and help, the keywords of `crdkit.testing.Server`, pytest's settings, the flags of the stand-in for
kube-apiserver and the reference all follow from the fields of `ServerOptions` and `Options`.
"""

import enum
from functools import partial
from typing import Annotated, Any, Final, NamedTuple, TypedDict

from crdkit.options import syntax
from crdkit.options.syntax import Boolean, Duration, Flag, InputFile, Names, OutputFile, Port, Syntax


class EntryPoint(enum.Flag):
    """The ways to start a server with options that are written as text."""

    SERVE = enum.auto()
    RUN = enum.auto()
    UI = enum.auto()
    ENVTEST = enum.auto()
    PYTEST = enum.auto()
    KUBE_APISERVER = enum.auto()
    """The stand-in, to which an envtest suite passes kube-apiserver's flags."""


_ALL: Final = ~EntryPoint(0)
_OWN: Final = ~EntryPoint.KUBE_APISERVER
"""For an option that kube-apiserver does not have."""
_SET_BY_SUITE: Final = ~(EntryPoint.ENVTEST | EntryPoint.UI)
"""For credentials that an envtest suite passes to its servers and then relies on."""
_LASTING: Final = EntryPoint.SERVE | EntryPoint.KUBE_APISERVER
"""For an option that has no use on a temporary server on loopback."""
_INSTALLING: Final = EntryPoint.RUN | EntryPoint.PYTEST
"""For programs in pods, which need an entry point that waits until they are ready."""


class Option(NamedTuple):
    """Describes an option to the entry points. `OPTIONS` fills in ``name`` and ``syntax`` from its field."""

    heading: str
    help: str
    default: str | bool | None = None
    """The default as a user would write it. Without one, the value is False, an empty collection or None."""
    described_default: str = ""
    """Words for the default, if the code that uses the option chooses it."""
    where: EntryPoint = _ALL
    needs: tuple[str, ...] = ()
    excludes: tuple[str, ...] = ()
    upstream_name: str = ""
    """The name of kube-apiserver's flag, if that is another."""
    name: str = ""
    syntax: Syntax = syntax.FLAG

    @property
    def flag(self) -> str:
        """The name on the command line."""
        return f"--{self.name.replace('_', '-')}"

    @property
    def negative_flag(self) -> str | None:
        """The name that turns a flag off, if it can be on by default."""
        can_be_on = self.syntax is syntax.FLAG and (self.default or self.described_default)
        return f"--no-{self.flag.removeprefix('--')}" if can_be_on else None

    @property
    def setting(self) -> str:
        """The name in pytest's configuration."""
        return f"crdkit_{self.name}"

    def default_value(self) -> Any:
        """Return the Python value of the option if it is not given."""
        if self.syntax.collection:
            return self.syntax.parse([self.default] if self.default else [])
        if self.default is not None:
            return self.syntax.parse(self.default)
        return False if bool in self.syntax.types and not self.described_default else None


_cluster: Final = partial(Option, "Cluster")
_admission: Final = partial(Option, "Admission and webhooks")
_auth: Final = partial(Option, "Authentication", where=~EntryPoint.UI)
_oidc: Final = partial(_auth, needs=("oidc_issuer_url", "oidc_client_id"), excludes=("authentication_config",))
_authorization: Final = partial(Option, "Authorization", where=~EntryPoint.UI, excludes=("authorization_config",))
_extensions: Final = partial(Option, "Extension API servers", where=~EntryPoint.UI)
_front_proxy: Final = partial(_extensions, needs=("requestheader_client_ca_file",))
_logs: Final = partial(Option, "Logs and faults")
_network: Final = partial(Option, "Network", where=_LASTING)
_storage: Final = partial(Option, "Storage", where=EntryPoint.SERVE)
_etcd: Final = partial(Option, "Storage", where=_LASTING)
_console: Final = partial(Option, "Web console", where=EntryPoint.SERVE | EntryPoint.RUN | EntryPoint.ENVTEST)


class ServerOptions(TypedDict, total=False):
    """The options that `Server` takes as keyword arguments."""

    kube_version: Annotated[
        syntax.Version, _cluster("Kubernetes version to emulate, such as 1.34 or 1.34.1.", where=_OWN)
    ]
    feature_gates: Annotated[syntax.Gates, _cluster("Turn Kubernetes feature gates on or off.")]
    runtime_config: Annotated[
        syntax.Apis, _cluster("Turn optional built-in APIs on or off: GROUP/VERSION, api/beta or api/all.")
    ]
    simulate: Annotated[
        Flag,
        _cluster(
            "Create pods for workloads and mark them ready. No containers run.", where=_OWN, excludes=("etcd_shared",)
        ),
    ]
    simulation_rules: Annotated[
        InputFile,
        _cluster(
            "YAML file that sets how simulated pods behave, and what their logs and kubectl exec return.",
            where=_OWN,
            excludes=("etcd_shared",),
        ),
    ]
    exec: Annotated[
        syntax.Commands,
        _cluster(
            "Simulate a cluster, and run a program in place of each container whose image matches. Repeatable. "
            "The manifests can then run any command as you, so trust them like code.",
            where=_INSTALLING,
        ),
    ]
    exec_allow: Annotated[
        syntax.Routes,
        _cluster(
            "Let the programs of --exec, or the operator of explore, connect to HOST:PORT outside the cluster. "
            "With NAME:PORT=, they reach it under that name. Repeatable.",
            where=_INSTALLING,
            needs=("exec",),
        ),
    ]
    pod_startup_time: Annotated[
        Duration,
        _cluster(
            "How long a simulated pod takes to start. A pod that runs a program also takes at least this long to "
            "stop. Tests written for a cluster may rely on these delays.",
            default="500ms",
            where=_OWN,
            needs=("simulate",),
        ),
    ]
    controllers: Annotated[
        bool | None,
        syntax.FLAG,
        _cluster(
            "Run controllers such as the garbage collector.",
            described_default="on, unless etcd is shared with a real cluster",
            where=_OWN,
        ),
    ]
    publish_root_ca: Annotated[
        Flag,
        _cluster(
            "Keep the ConfigMap kube-root-ca.crt in every namespace, if controllers run.", default=True, where=_OWN
        ),
    ]
    service_cluster_ip_range: Annotated[
        syntax.Networks, _cluster("Range from which Services get their cluster IPs.", default="10.0.0.0/16")
    ]
    service_node_port_range: Annotated[
        syntax.PortRange, _cluster("Range from which Services get their node ports.", default="30000-32767")
    ]
    event_ttl: Annotated[
        Duration,
        _cluster("How long to keep an Event after its last write, such as 30m; 0 keeps Events forever.", default="1h"),
    ]
    min_request_timeout: Annotated[
        syntax.Seconds,
        _cluster("End a watch without timeoutSeconds after one to two times this long; 0 never does.", default="1800"),
    ]
    watch_cache: Annotated[
        Boolean,
        _cluster(
            "If false, a list at resourceVersion 0 has pages, and a watch gets no periodic bookmarks.", default=True
        ),
    ]
    advertise_address: Annotated[
        syntax.IpAddress,
        _cluster("Address in the endpoints of the Service default/kubernetes.", described_default="the server's own"),
    ]
    external_hostname: Annotated[
        str | None,
        Syntax("HOST"),
        _cluster("Host in the server's discovery documents.", described_default="the advertised address"),
    ]
    endpoint_reconciler_type: Annotated[
        str,
        Syntax("TYPE", choices=("lease", "master-count", "none")),
        _cluster("With none, the Service default/kubernetes gets no endpoints.", default="lease"),
    ]

    enable_admission_plugins: Annotated[
        Names,
        _admission("Admission plugins to add to the defaults. ServiceAccount is a default only when controllers run."),
    ]
    disable_admission_plugins: Annotated[Names, _admission("Default admission plugins to turn off.")]
    admission_control_config_file: Annotated[
        InputFile,
        _admission(
            "AdmissionConfiguration with Pod Security's defaults and exemptions, the resources that need a quota, "
            "and the credentials for admission webhooks."
        ),
    ]
    default_not_ready_toleration_seconds: Annotated[
        syntax.SignedSeconds, _admission("How long a pod tolerates a node that is not ready.", default="300")
    ]
    default_unreachable_toleration_seconds: Annotated[
        syntax.SignedSeconds, _admission("How long a pod tolerates a node that is unreachable.", default="300")
    ]
    allow_privileged: Annotated[Boolean, _admission("Accept privileged containers.", default=True)]
    enable_aggregator_routing: Annotated[
        Boolean,
        _admission(
            "Call the Service of a webhook or an APIService at a ready endpoint, unless pods are simulated.",
            default=False,
        ),
    ]
    service_resolver: Annotated[
        syntax.Services,
        _admission("Address of a Service that a webhook or an APIService refers to. Repeatable.", where=_OWN),
    ]
    skip_unresolved_webhooks: Annotated[
        Flag,
        _admission(
            "Skip each admission webhook whose Service has no --service-resolver, and send the client a warning.",
            where=_OWN,
        ),
    ]

    anonymous_auth: Annotated[
        bool | None,
        syntax.BOOLEAN,
        _auth(
            "Treat a request without credentials as system:anonymous, instead of responding with 401.",
            described_default="true, but false with AlwaysAllow over TLS",
        ),
    ]
    authentication_config: Annotated[
        InputFile, _auth("AuthenticationConfiguration with JWT issuers and the paths for anonymous requests.")
    ]
    token_file: Annotated[
        InputFile,
        _auth('CSV file of additional users: token,user,uid,"group1,group2".', upstream_name="token-auth-file"),
    ]
    client_ca_file: Annotated[
        InputFile,
        _auth(
            "CA bundle for verifying client certificates. CN is the user name and O lists the groups.",
            where=_SET_BY_SUITE,
        ),
    ]
    service_account_issuer: Annotated[
        syntax.Urls,
        _auth(
            "Issuer of ServiceAccount tokens. Repeat to accept others.",
            default="https://kubernetes.default.svc",
            where=_SET_BY_SUITE,
        ),
    ]
    service_account_signing_key_file: Annotated[
        InputFile,
        _auth(
            "PEM RSA or ECDSA key that signs ServiceAccount tokens.",
            described_default="generated and kept in the store",
            where=_SET_BY_SUITE,
        ),
    ]
    service_account_key_file: Annotated[
        syntax.InputFiles, _auth("PEM file with more keys or certificates that verify ServiceAccount tokens.")
    ]
    api_audiences: Annotated[
        Names, _auth("Audiences of the tokens that the server accepts.", described_default="the issuer")
    ]
    service_account_max_token_expiration: Annotated[
        syntax.TokenLifetime, _auth("Longest lifetime that a TokenRequest gets.", described_default="no limit")
    ]
    service_account_extend_token_expiration: Annotated[
        Boolean,
        _auth("Keep the token that a pod mounts valid for a year, although it is renewed hourly.", default=True),
    ]
    service_account_lookup: Annotated[
        Boolean, _auth("Reject a legacy ServiceAccount token once its Secret or account is gone.", default=True)
    ]
    service_account_jwks_uri: Annotated[
        syntax.HttpsUrl,
        _auth("URL of the keys in the server's OpenID discovery document.", described_default="the server's own"),
    ]
    enable_bootstrap_token_auth: Annotated[
        Boolean, _auth("Accept the bootstrap tokens that Secrets in kube-system define.", default=False)
    ]
    authentication_token_webhook_config_file: Annotated[
        InputFile, _auth("Kubeconfig of a webhook that gets a TokenReview for each unknown token.")
    ]
    authentication_token_webhook_version: Annotated[
        syntax.ReviewVersion, _auth("Version of those TokenReviews.", default="v1beta1")
    ]
    authentication_token_webhook_cache_ttl: Annotated[
        Duration, _auth("How long to reuse a response of that webhook.", default="2m")
    ]
    oidc_issuer_url: Annotated[syntax.Url, _oidc("URL of an OpenID issuer whose ID tokens are accepted.")]
    oidc_client_id: Annotated[syntax.ClientId, _oidc("Audience that those tokens must have.")]
    oidc_ca_file: Annotated[InputFile, _oidc("CA bundle that verifies the issuer.", described_default="the system's")]
    oidc_username_claim: Annotated[syntax.Claim, _oidc("Claim with the user's name.", default="sub")]
    oidc_username_prefix: Annotated[
        syntax.Prefix,
        _oidc("Prefix of the user's name; - for none.", described_default="the issuer's URL and #, but none for email"),
    ]
    oidc_groups_claim: Annotated[syntax.Claim, _oidc("Claim with the user's groups.")]
    oidc_groups_prefix: Annotated[syntax.Prefix, _oidc("Prefix of each group.")]
    oidc_required_claim: Annotated[syntax.Claims, _oidc("Value that a claim must have. Repeatable.")]
    oidc_signing_algs: Annotated[Names, _oidc("Accepted signing algorithms.", described_default="RS256")]

    authorization_mode: Annotated[
        syntax.AuthorizationMode,
        _authorization(f"Authorizers in the order in which they decide: {', '.join(syntax.AUTHORIZERS)}.", "RBAC"),
    ]
    authorization_config: Annotated[
        InputFile,
        _authorization("AuthorizationConfiguration with the authorizers and their match conditions.", excludes=()),
    ]
    authorization_webhook_config_file: Annotated[
        InputFile, _authorization("Kubeconfig of the webhook that gets SubjectAccessReviews in the mode Webhook.")
    ]
    authorization_webhook_version: Annotated[
        syntax.ReviewVersion, _authorization("Version of those SubjectAccessReviews.", default="v1beta1")
    ]
    authorization_webhook_cache_authorized_ttl: Annotated[
        Duration, _authorization("How long to reuse a response that allows a request.", default="5m")
    ]
    authorization_webhook_cache_unauthorized_ttl: Annotated[
        Duration, _authorization("How long to reuse any other response.", default="30s")
    ]

    proxy_client_cert_file: Annotated[
        InputFile,
        _extensions(
            "PEM client certificate for extension API servers.",
            described_default="generated in the data directory",
            needs=("proxy_client_key_file",),
        ),
    ]
    proxy_client_key_file: Annotated[
        InputFile, _extensions("Unencrypted PEM private key for that certificate.", needs=("proxy_client_cert_file",))
    ]
    requestheader_client_ca_file: Annotated[
        InputFile,
        _extensions("CA bundle that verifies a front proxy, both for extension API servers and for this server."),
    ]
    requestheader_allowed_names: Annotated[
        Names, _front_proxy("Common names that a front proxy may have.", described_default="any")
    ]
    requestheader_username_headers: Annotated[
        Names, _front_proxy("Headers with the user's name, usually X-Remote-User.")
    ]
    requestheader_uid_headers: Annotated[Names, _front_proxy("Headers with the user's UID, usually X-Remote-Uid.")]
    requestheader_group_headers: Annotated[
        Names, _front_proxy("Headers with the user's groups, usually X-Remote-Group.")
    ]
    requestheader_extra_headers_prefix: Annotated[
        Names, _front_proxy("Prefixes of the headers with the user's extra values, usually X-Remote-Extra-.")
    ]

    access_log: Annotated[Flag, _logs("Log each request to standard error.", where=_OWN)]
    audit_log_path: Annotated[
        OutputFile, _logs("Write an audit log, which `crdkit versions clients` can read; - is standard output.")
    ]
    audit_policy_file: Annotated[
        InputFile,
        _logs(
            "Audit policy that says what to log.",
            described_default="one event per request, at the Metadata level",
            needs=("audit_log_path",),
        ),
    ]

    port: Annotated[
        Port,
        _network(
            "Port to listen on; 0 picks a free one.",
            described_default="6443 for serve, otherwise 0",
            where=~(EntryPoint.ENVTEST | EntryPoint.PYTEST),  # These can start several servers at a time.
            upstream_name="secure-port",
        ),
    ]


class Options(ServerOptions, total=False):
    """All options, with those that `Server` does not take. In the settings of a server, every key has a value."""

    trace_file: Annotated[
        OutputFile,
        _logs(
            "Keep the trace of what happens on the server in this file, which `crdkit ui` opens. "
            "Without this, run, envtest and pytest keep one only after a failure.",
            where=_OWN & ~EntryPoint.UI,  # It would replace the trace that a user has meant to open.
        ),
    ]
    fault_injection: Annotated[
        Flag,
        _logs(
            "For tests: let administrators inject faults and read recorded requests.", where=_OWN & ~EntryPoint.PYTEST
        ),
    ]

    local_webhooks: Annotated[
        int | None,
        syntax.integer("PORT", 1, 65535),
        _admission(
            "Send the calls of admission and conversion webhooks that name a Service to this port on 127.0.0.1, and "
            "issue the certificate for that server. A kubebuilder manager listens on 9443.",
            where=EntryPoint.SERVE | EntryPoint.RUN,
            excludes=("exec", "skip_unresolved_webhooks", "etcd_shared"),
        ),
    ]
    using: Annotated[
        str | None,
        Syntax("MODULE:FUNCTION"),
        _admission(
            "Python function to call as the conversion webhook, with an object and the target apiVersion.",
            where=EntryPoint.SERVE | EntryPoint.RUN,
        ),
    ]

    ui: Annotated[Flag, _console("Also serve the web console. It always listens on loopback only.")]
    ui_port: Annotated[Port, _console("Port of the web console.", described_default="a free one", needs=("ui",))]

    host: Annotated[
        str, Syntax("ADDRESS"), _network("Address to listen on.", default="127.0.0.1", upstream_name="bind-address")
    ]
    http: Annotated[
        Flag,
        _network(
            "Serve without TLS. kubectl and client-go send no token over plain HTTP.",
            where=EntryPoint.SERVE,
            excludes=("tls_cert_file", "client_ca_file", "requestheader_client_ca_file", "exec"),
        ),
    ]
    tls_cert_file: Annotated[
        InputFile,
        _network(
            "PEM serving certificate, followed by its CAs.",
            described_default="generated in the data directory",
            needs=("tls_private_key_file",),
        ),
    ]
    tls_private_key_file: Annotated[
        InputFile, _network("Unencrypted PEM private key for --tls-cert-file.", needs=("tls_cert_file",))
    ]

    data_dir: Annotated[
        syntax.Directory,
        _storage("Directory for persistent state.", where=EntryPoint.SERVE | EntryPoint.RUN | EntryPoint.UI),
    ]
    memory: Annotated[
        Flag, _storage("Store objects in memory only; they are lost on exit.", excludes=("etcd_endpoints",))
    ]
    unsafe_no_fsync: Annotated[
        Flag,
        _storage(
            "Do not flush writes to disk. A power failure can corrupt the data.", excludes=("memory", "etcd_endpoints")
        ),
    ]
    etcd_endpoints: Annotated[
        str | None, Syntax("URL,URL"), _storage("Use etcd for storage: comma-separated URLs such as https://host:2379.")
    ]
    etcd_prefix: Annotated[
        str, Syntax("PREFIX"), _etcd("Prefix of all etcd keys.", default="/registry", needs=("etcd_endpoints",))
    ]
    etcd_cafile: Annotated[
        InputFile, _etcd("CA bundle used to verify etcd's server certificate.", needs=("etcd_endpoints",))
    ]
    etcd_certfile: Annotated[InputFile, _etcd("Client certificate for etcd.", needs=("etcd_keyfile", "etcd_endpoints"))]
    etcd_keyfile: Annotated[
        InputFile, _etcd("Private key for --etcd-certfile.", needs=("etcd_certfile", "etcd_endpoints"))
    ]
    etcd_shared: Annotated[
        Flag,
        _storage(
            "Write to the etcd of a real cluster, and leave etcd's compaction to that cluster.",
            needs=("etcd_endpoints",),
        ),
    ]


def _option(name: str, value_syntax: Syntax, declared: Option) -> Option:
    return declared._replace(name=name, syntax=value_syntax)


OPTIONS: Final = {name: _option(name, *annotation.__metadata__) for name, annotation in Options.__annotations__.items()}


def options_of(entry_point: EntryPoint) -> list[Option]:
    """Return the options that an entry point has, in the order of their declarations."""
    return [option for option in OPTIONS.values() if entry_point in option.where]
