"""Reads the AdmissionConfiguration of ``--admission-control-config-file``."""

from collections.abc import Callable, Collection, Iterator, Mapping
from functools import partial
from pathlib import Path
from typing import Any, Final

import msgspec

from crdkit.apimachinery.meta import errors
from crdkit.apimachinery.meta.errors import FieldError
from crdkit.apimachinery.meta.features import Feature
from crdkit.apimachinery.meta.paths import ROOT
from crdkit.apimachinery.meta.types import Json
from crdkit.apimachinery.meta.validation.names import dns1123_label, dns1123_subdomain
from crdkit.apimachinery.meta.version import KubeVersion
from crdkit.apiserver import config_files
from crdkit.apiserver.admission.webhooks.credentials import CredentialsByHost
from crdkit.apiserver.config_files import Section
from crdkit.apiserver.resources.admission_plugins.pod_security import policy
from crdkit.apiserver.resources.core.quota.limited import LimitedResource
from crdkit.apiserver.webhooks.kubeconfigs import Kubeconfig

_V1: Final = "apiserver.config.k8s.io/v1"
_POD_SECURITY_VERSIONS: Final = [f"pod-security.admission.config.k8s.io/v1{end}" for end in ("", "beta1", "alpha1")]
_OLD_QUOTA_VERSIONS: Final = [f"resourcequota.admission.k8s.io/v1{end}" for end in ("beta1", "alpha1")]
_EXEMPT_NAMES: Final[Mapping[str, Callable[[str], list[str]]]] = {
    "namespaces": dns1123_label,
    "runtimeClasses": dns1123_subdomain,
    "usernames": lambda name: [] if name else ["username must not be empty"],
}


class _Plugin(Section, frozen=True):
    name: str = ""
    path: str = ""
    configuration: Any = None


class _Admission(Section, frozen=True):
    plugins: tuple[_Plugin, ...] = ()


class _Defaults(Section, rename="kebab", frozen=True):
    enforce: str = ""
    enforce_version: str = ""
    audit: str = ""
    audit_version: str = ""
    warn: str = ""
    warn_version: str = ""


class _Exemptions(Section, frozen=True):
    usernames: tuple[str, ...] = ()
    namespaces: tuple[str, ...] = ()
    runtime_classes: tuple[str, ...] = ()


class _PodSecurity(Section, frozen=True):
    defaults: _Defaults = _Defaults()
    exemptions: _Exemptions = _Exemptions()


class _Quota(Section, frozen=True):
    limited_resources: tuple[LimitedResource, ...] = ()


class _OldWebhooks(Section, forbid_unknown_fields=False, frozen=True):
    kube_config_file: str = ""


class _Policies(Section, frozen=True):
    static_manifests_dir: str = ""

    def __post_init__(self) -> None:
        if self.static_manifests_dir:
            raise ValueError("crdkit does not load policies or webhooks from a staticManifestsDir")


class _Webhooks(_Policies, frozen=True):
    kube_config_file: str = ""


def load(path: Path, enabled: Collection[str], kube: KubeVersion) -> dict[str, Any]:
    """Return the settings of each ``enabled`` plugin that has any. Raises `OSError` or `ValueError`."""
    content = config_files.parse(path.read_bytes())
    versions = (_V1, "apiserver.k8s.io/v1alpha1")
    plugins = config_files.convert_kind(content, _Admission, "AdmissionConfiguration", versions).plugins
    first_entries = {plugin.name: plugin for plugin in reversed(plugins)}
    settings = {}
    for name, plugin in first_entries.items():
        if name not in enabled or (plugin.configuration is None and not plugin.path):
            continue
        try:
            data = (path.parent / plugin.path).read_bytes() if plugin.configuration is None else None
            if read := _READERS.get(name):
                settings[name] = read(plugin.configuration if data is None else config_files.parse(data), kube)
        except ValueError as error:
            raise ValueError(f'couldn\'t init admission plugin "{name}": {error}') from error
    return settings


def _pod_security(value: Json, kube: KubeVersion) -> policy.Settings:
    if value is None:
        return policy.Settings()
    content = config_files.convert_kind(value, _PodSecurity, "PodSecurityConfiguration", _POD_SECURITY_VERSIONS)
    written = {policy.LABEL_PREFIX + key: text for key, text in msgspec.to_builtins(content.defaults).items() if text}
    problems = [
        *policy.validate_labels(written, lambda label: ROOT / "defaults" / label.removeprefix(policy.LABEL_PREFIX)),
        *_validate_exemptions(content.exemptions),
    ]
    if problems:
        raise ValueError(errors.aggregate(problems, kube))
    defaults = {mode: policy.labelled(written, mode, policy.PRIVILEGED) for mode in policy.MODES}
    exempt = content.exemptions
    return policy.Settings(defaults, exempt.namespaces, exempt.usernames, exempt.runtime_classes)


def _validate_exemptions(exemptions: _Exemptions) -> Iterator[FieldError]:
    for field, names in msgspec.to_builtins(exemptions).items():
        for index, name in enumerate(names):
            path = ROOT / "exemptions" / field / index
            if reasons := _EXEMPT_NAMES[field](name):
                yield errors.invalid(path, name, ", ".join(reasons))
            elif name in names[:index]:
                yield errors.duplicate(path, name)


def _has_kind(value: Json, kind: str) -> bool:
    return isinstance(value, dict) and value.get("kind") == kind


def _quota(value: Json, _kube: KubeVersion) -> tuple[LimitedResource, ...]:
    if _has_kind(value, "Configuration"):
        return config_files.convert_kind(value, _Quota, "Configuration", _OLD_QUOTA_VERSIONS).limited_resources
    return config_files.convert_kind(value, _Quota, "ResourceQuotaConfiguration", [_V1]).limited_resources


def _webhooks(value: Json, kube: KubeVersion) -> CredentialsByHost:
    content: _Webhooks | _OldWebhooks
    if kube.has(Feature.ADMISSION_MANIFEST_SETTINGS):
        content = config_files.convert_kind(value, _Webhooks, "WebhookAdmissionConfiguration", [_V1])
    elif _has_kind(value, "WebhookAdmission"):
        content = config_files.convert_kind(value, _OldWebhooks, "WebhookAdmission", [f"{_V1}alpha1"])
    else:
        content = config_files.convert_kind(value, _OldWebhooks, "WebhookAdmissionConfiguration", [_V1])
    if not content.kube_config_file and kube.has(Feature.ADMISSION_MANIFEST_SETTINGS):
        return CredentialsByHost()
    if not (path := Path(content.kube_config_file)).is_absolute():
        problem = errors.invalid(ROOT / "kubeConfigFile", content.kube_config_file, "must be an absolute file path")
        raise ValueError(errors.aggregate([problem], kube))
    kubeconfig = Kubeconfig(path)
    return CredentialsByHost(kubeconfig.credentials(), kubeconfig.current_user)


def _policies(kind: str, value: Json, kube: KubeVersion) -> None:
    if kube.has(Feature.ADMISSION_MANIFEST_SETTINGS):
        config_files.convert_kind(value, _Policies, kind, [_V1])


_READERS: Final[Mapping[str, Callable[[Json, KubeVersion], object]]] = {
    "PodSecurity": _pod_security,
    "ResourceQuota": _quota,
    "MutatingAdmissionWebhook": _webhooks,
    "ValidatingAdmissionWebhook": _webhooks,
    "MutatingAdmissionPolicy": partial(_policies, "MutatingAdmissionPolicyConfiguration"),
    "ValidatingAdmissionPolicy": partial(_policies, "ValidatingAdmissionPolicyConfiguration"),
}
