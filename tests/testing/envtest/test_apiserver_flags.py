"""The parsing, validation and translation of kube-apiserver's flags."""

import os
import re
import shlex
from pathlib import Path

import pytest

from crdkit.apimachinery.meta.version import SUPPORTED, KubeVersion
from crdkit.apiserver.observability.audit_policy import AuditPolicy
from crdkit.apiserver.resources.admission_plugins.plugins import known_plugins
from crdkit.testing.envtest import apiserver_flags, flag_aliases

KUBE = KubeVersion(1, 36, 0)
REQUIRED = (
    "--etcd-servers=e --service-account-issuer=i --service-account-key-file=k --service-account-signing-key-file=k"
)


def translate(command_line: str, kube: KubeVersion = KUBE, overridden: tuple[str, ...] = ()) -> list[str]:
    values = apiserver_flags.parse(shlex.split(f"{REQUIRED} {command_line}"), kube)
    apiserver_flags.check(values, kube)
    return list(apiserver_flags.translate(values, kube, kube, overridden))


def values_of(flag: str, options: list[str]) -> list[str]:
    return [option.partition("=")[2] for option in options if option.startswith(f"{flag}=")]


@pytest.mark.parametrize(
    ("command_line", "flag", "values"),
    [
        ("--secure-port=1 --secure_port 0x10", "--port", ["16"]),
        ("--min-request-timeout=010", "--min-request-timeout", ["8"]),
        ("--token-auth-file=a=b.csv", "--token-file", ["a=b.csv"]),
        ("--token-auth-file --v", "--token-file", ["--v"]),
        ("--token-auth-file=a --token-auth-file=", "--token-file", []),
        ("--allow-privileged --v 2", "--allow-privileged", ["true"]),
        ("--authorization-mode=RBAC --authorization-mode=Node", "--authorization-mode", ["RBAC,Node"]),
        ("--api-audiences=a,'\"b\"' --api-audiences=c", "--api-audiences", ["a", "b", "c"]),
        ("--oidc-required-claim=a=b,c", "--oidc-required-claim", ["a=b,c"]),
        ("--event-ttl=1.5s", "--event-ttl", ["1500000000ns"]),
        ("--service-node-port-range=10+5", "--service-node-port-range", ["10-15"]),
        ("--service-node-port-range=10", "--service-node-port-range", ["10-10"]),
        ("--audit-log-path -", "--audit-log-path", ["-"]),
        ("--audit-policy-file=a.yaml", "--audit-log-path", [os.devnull]),
        ("", "--allow-privileged", ["false"]),
        ("", "--anonymous-auth", []),
        ("", "--authorization-mode", ["AlwaysAllow"]),
        ("--authorization-config=a", "--authorization-mode", []),
        ("--disable-admission-plugins=", "--enable-admission-plugins", ["ServiceAccount"]),
        ("--disable-admission-plugins=ServiceAccount", "--enable-admission-plugins", []),
    ],
)
def test_applied_flags_and_defaults(command_line: str, flag: str, values: list[str]) -> None:
    assert values_of(flag, translate(command_line)) == values


@pytest.mark.parametrize(
    "command_line",
    [
        "-v4 -v=4 -v 4 --vmodule=a*=1, -hv1 '' --",
        "--max-requests-inflight=800 --max-mutating-requests-inflight=0 --request-timeout=1m --goaway-chance=.01",
        "--feature-gates= --cors-allowed-origins= --bind-address= --service-node-port-range=",
        "--enable-garbage-collector --tls-min-version=VersionTLS12 --etcd-compaction-interval=300s",
        "--kubelet-preferred-address-types=InternalIP --watch-cache-sizes=pods#100 --log-json-info-buffer-size=0",
        "--audit-log-format=legacy --audit-log-maxage=-1 --audit-webhook-config-file=a",
        "--requestheader-allowed-names=a --proxy-client-key-file=a --authentication-token-webhook-version=v1",
    ],
)
def test_flags_without_effect(command_line: str) -> None:
    assert translate(command_line) == translate("")


@pytest.mark.parametrize(
    ("command_line", "message"),
    [
        ("--never_heard-of=true", "unknown flag: --never_heard-of"),
        ("--watch-cache-max-events=0", "unknown flag"),
        ("-secure-port=1", "unknown shorthand flag: 's' in -secure-port=1"),
        ("--=1", "bad flag syntax"),
        ("--anonymous-auth false", 'does not take any arguments, got ["false"]'),
        ("--event-ttl", "flag needs an argument: --event-ttl"),
        ("-v=x", 'invalid argument "x" for "-v, --v" flag: strconv.ParseUint'),
        ("--profiling=", "strconv.ParseBool"),
        ("--secure-port=09", "invalid syntax"),
        ("--kubelet-port=-1", "strconv.ParseUint"),
        ("--tls-curve-preferences=4294967296", "value out of range"),
        ("--bind-address=localhost", "failed to parse IP"),
        ("--api-audiences='a\"b'", "parse error"),
        ("--service-node-port-range=a", "unable to parse port range"),
        ("--service-node-port-range=1-70000", "cannot be greater than 65535"),
        ("--service-node-port-range=2-1", "cannot be less than start port"),
        ("--secure-port=0", "--secure-port must be between 1 and 65535"),
        ("--service-account-signing-key-file=", "--service-account-signing-key-file must be specified"),
        ("--service-account-issuer=i", "already specified"),
        ("--coordinated-leadership-retry-period=10s", "renew-deadline must be greater"),
        ("--max-requests-inflight=0 --max-mutating-requests-inflight=0", "something positive"),
        ("--runtime-config=api/all=false", "conflicts with --enable-priority-and-fairness"),
        ("--advertise-address=::1", "must match public address family"),
        ("--audit-log-path=- --audit-log-truncate-max-batch-size=1", "max-event-size must be positive, and at most"),
        ("--audit-log-path=- --audit-log-mode=batch --audit-log-batch-throttle-enable", "qps must be positive"),
        ("--logging-format=json --vmodule=a=1", "only supported for the text"),
        ("--logging-format=json --feature-gates=AllBeta=false", "LoggingBetaOptions"),
        ("--log-json-split-stream", "LoggingAlphaOptions"),
        ("--log-flush-frequency=0", "must be positive"),
        ("--requestheader-uid-headers=X-Id", "X-Remote-Uid"),
        ("--admission-control=Priority --enable-admission-plugins=LimitRanger", "mutually exclusive"),
        ("--admission-control= --disable-admission-plugins=", "mutually exclusive"),
        ("--admission-control=Foo", 'admission-control plugin "Foo" is unknown'),
        ("--encryption-provider-config=a", "is not supported: crdkit does not encrypt stored objects"),
        ("--request-timeout=5s", "(accepted: 1m and more)"),
        ("--watch-cache-sizes=pods#0", "is not supported"),
        ("--audit-log-path=- --audit-log-format=legacy", "is not supported"),
    ],
)
def test_flags_that_stop_the_start(command_line: str, message: str) -> None:
    with pytest.raises(ValueError, match=re.escape(message)):
        translate(command_line)


def test_a_loopback_address_cannot_be_advertised_from_1_37_on() -> None:
    assert "--advertise-address=127.0.0.1" in translate("--advertise-address=127.0.0.1")
    with pytest.raises(ValueError, match="cannot use public IP"):
        translate("--advertise-address=127.0.0.1", KubeVersion(1, 37, 0))


def test_a_front_proxy_needs_names_if_it_shares_a_ca_with_clients(tmp_path: Path) -> None:
    for name, bodies in (("clients", "ab"), ("proxies", "bc"), ("others", "c")):
        (tmp_path / name).write_text("".join(f"-----BEGIN X-----\n{body}\n-----END X-----\n" for body in bodies))
    flags = f"--client-ca-file={tmp_path}/clients --requestheader-client-ca-file={tmp_path}"
    translate(f"{flags}/others")
    translate(f"{flags}/proxies --requestheader-allowed-names=a")
    translate(f"{flags}/proxies", KubeVersion(1, 34))
    with pytest.raises(ValueError, match="overlapping certificates"):
        translate(f"{flags}/proxies")


def test_an_older_release_has_the_flags_and_plugins_that_its_envtest_passes() -> None:
    old = KubeVersion.parse("1.23", lambda _: None)
    assert translate("--insecure-port=0", old) == translate("", old)
    assert "SecurityContextDeny" in known_plugins(old)


def test_an_audit_log_without_a_policy_stays_empty_unless_it_is_the_users() -> None:
    (policy,) = values_of("--audit-policy-file", translate("--audit-log-path=a"))
    AuditPolicy.load(Path(policy))
    assert values_of("--audit-policy-file", translate("--audit-log-path=a", overridden=("--audit-log-path",))) == []


def test_the_certificate_in_cert_dir_is_a_default(tmp_path: Path) -> None:
    assert translate(f"--cert-dir={tmp_path}") == translate("")
    (tmp_path / "apiserver.crt").touch()
    assert values_of("--tls-private-key-file", translate(f"--cert-dir={tmp_path}")) == [f"{tmp_path}/apiserver.key"]
    assert values_of("--tls-private-key-file", translate(f"--cert-dir={tmp_path} --tls-cert-file=a")) == []


@pytest.mark.parametrize("names", ["", "AlwaysAdmit", "ServiceAccount,LimitRanger", "ValidatingAdmissionWebhook"])
def test_admission_control_names_all_plugins_that_run(names: str) -> None:
    options, named = translate(f"--admission-control={names}"), set(filter(None, names.split(",")))
    assert set(values_of("--enable-admission-plugins", options)) == named
    assert set(values_of("--disable-admission-plugins", options)) == known_plugins(KUBE) - named


def test_a_server_knows_its_own_plugins_while_it_emulates_another_release() -> None:
    values = {"disable-admission-plugins": ["PodResizeValidator", "Priority"]}
    assert flag_aliases.admission_plugins(values, KUBE, KubeVersion(1, 35))["disable-admission-plugins"] == ["Priority"]


@pytest.mark.parametrize(("values", "served"), [([], "1.34"), (["1.34"], "1.34"), (["kube=1.33"], "1.33")])
def test_a_suite_can_emulate_an_older_release(values: list[str], served: str) -> None:
    assert str(flag_aliases.emulated_version(values, KubeVersion(1, 34, 3), pytest.fail)) == served


@pytest.mark.parametrize(
    ("value", "message"),
    [
        ("1.35", "emulation version 1.35 is newer than kube-apiserver 1.34"),
        ("1.33.2", "patch version not allowed, got: kube=1.33.2"),
        ("wardle=1.2", "component not registered: wardle"),
        ("1.32,kube=1.33", "duplicate version flag, kube=1.32 and kube=1.33"),
    ],
)
def test_releases_that_kube_apiserver_does_not_emulate(value: str, message: str) -> None:
    with pytest.raises(ValueError, match=message):
        flag_aliases.emulated_version([value], KubeVersion(1, 34, 3), pytest.fail)


def test_an_unknown_release_is_not_taken_for_the_nearest_one() -> None:
    with pytest.raises(ValueError, match=r"1\.99 is newer"):
        flag_aliases.emulated_version(["1.99"], SUPPORTED[-1], lambda _: None)
