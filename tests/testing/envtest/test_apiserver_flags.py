"""The translation of kube-apiserver's flags."""

from __future__ import annotations

import pytest

from crdkit.testing.envtest import apiserver_flags, go_flags


def translate(command_line: str) -> tuple[list[str], list[str]]:
    unsupported: list[str] = []
    flags, _ = go_flags.parse(command_line.split())
    return list(apiserver_flags.translate(flags, unsupported.append)), unsupported


@pytest.mark.parametrize(
    ("command_line", "option"),
    [
        ("--secure-port=1", "--port=1"),
        ("--secure_port 1", "--port=1"),
        ("--token-auth-file=a=b.csv", "--token-file=a=b.csv"),
        ("--allow-privileged --v 2", "--allow-privileged=true"),
        ("--authorization-mode=RBAC,AlwaysAllow", "--authorization-mode=AlwaysAllow"),
        ("", "--allow-privileged=false"),
        ("", "--authorization-mode=AlwaysAllow"),
        ("--disable-admission-plugins=", "--enable-admission-plugins=ServiceAccount"),
    ],
)
def test_supported_flags_and_defaults(command_line: str, option: str) -> None:
    options, unsupported = translate(command_line)
    assert option in options
    assert unsupported == []


@pytest.mark.parametrize("flag", ["--max-requests-inflight=800", "-v=4", "--anonymous-auth", "--feature-gates="])
def test_flags_without_effect_are_dropped_silently(flag: str) -> None:
    assert translate(flag) == translate("")


@pytest.mark.parametrize(
    "flag",
    [
        "--anonymous-auth=false",
        "--audit-log-path=-",
        "--enable-admission-plugins=ImagePolicyWebhook",
        "--never-heard-of=true",
    ],
)
def test_other_flags_are_reported(flag: str) -> None:
    assert translate(flag) == (translate("")[0], [flag])


def test_the_supported_items_of_a_list_still_apply() -> None:
    options, unsupported = translate("--authorization-mode=Node,RBAC --disable-admission-plugins=Foo,ServiceAccount")
    assert {"--authorization-mode=RBAC", "--disable-admission-plugins=ServiceAccount"} <= set(options)
    assert unsupported == ["--authorization-mode=Node", "--disable-admission-plugins=Foo"]


def test_audit_flags_and_optional_plugins_apply() -> None:
    flags = ["--audit-policy-file=a.yaml", "--enable-admission-plugins=OwnerReferencesPermissionEnforcement"]
    options, unsupported = translate(" ".join([*flags, "--audit-log-format=json", "--audit-log-maxage=0"]))
    assert set(flags) <= set(options)
    assert unsupported == []
