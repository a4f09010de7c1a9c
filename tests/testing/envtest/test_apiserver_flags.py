"""The translation of kube-apiserver's flags."""

from pathlib import Path

import pytest

from crdkit.apimachinery.meta.version import SUPPORTED, KubeVersion
from crdkit.apiserver.resources.admission_plugins.plugins import IMPLEMENTED
from crdkit.testing.envtest import apiserver_flags, flag_aliases, go_flags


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
        ("--audit-log-path -", "--audit-log-path=-"),
        ("", "--allow-privileged=false"),
        ("", "--authorization-mode=AlwaysAllow"),
        ("--disable-admission-plugins=", "--enable-admission-plugins=ServiceAccount"),
    ],
)
def test_supported_flags_and_defaults(command_line: str, option: str) -> None:
    options, unsupported = translate(command_line)
    assert option in options
    assert unsupported == []


@pytest.mark.parametrize(
    "flag", ["--max-requests-inflight=800", "-v=4", "--anonymous-auth", "--anonymous-auth=1", "--feature-gates="]
)
def test_flags_without_effect_are_dropped_silently(flag: str) -> None:
    assert translate(flag) == translate("")


@pytest.mark.parametrize(
    "flag",
    [
        "--anonymous-auth=false",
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


def plugins(options: list[str], switch: str) -> set[str]:
    return {option.partition("=")[2] for option in options if option.startswith(f"--{switch}-admission-plugins=")}


@pytest.mark.parametrize("names", ["", "AlwaysAdmit", "ServiceAccount,LimitRanger", "ValidatingAdmissionWebhook"])
def test_admission_control_names_all_plugins_that_run(names: str) -> None:
    options, unsupported = translate(f"--admission-control={names}")
    named = set(filter(None, names.split(",")))
    assert (plugins(options, "enable"), plugins(options, "disable"), unsupported) == (named, IMPLEMENTED - named, [])


def test_admission_control_can_be_repeated_and_reports_a_missing_plugin() -> None:
    options, unsupported = translate("--admission-control=Priority,AlwaysDeny --admission-control=LimitRanger")
    assert plugins(options, "enable") == {"Priority", "LimitRanger"}
    assert unsupported == ["--enable-admission-plugins=AlwaysDeny"]


def test_authorization_config_selects_the_mode(tmp_path: Path) -> None:
    path = tmp_path / "config.yaml"
    path.write_text("authorizers: [{type: Node, name: node}, {type: RBAC, name: rbac}]")
    assert translate(f"--authorization-config={path}") == translate("--authorization-mode=Node,RBAC")
    path.write_text("authorizers: []")
    with pytest.raises(ValueError, match="needs a list of authorizers"):
        translate(f"--authorization-config={path}")


@pytest.mark.parametrize(
    ("command_line", "message"),
    [
        ("--admission-control=Priority --enable-admission-plugins=LimitRanger", "mutually exclusive"),
        ("--admission-control= --disable-admission-plugins=", "mutually exclusive"),
        ("--admission-control=Foo", 'admission-control plugin "Foo" is unknown'),
        ("--authorization-config=a --authorization-mode=RBAC", "can not be specified when --authorization-mode"),
        ("--authorization-config=absent", "No such file"),
    ],
)
def test_flags_with_which_kube_apiserver_does_not_start(command_line: str, message: str) -> None:
    with pytest.raises(ValueError, match=message):
        translate(command_line)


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
