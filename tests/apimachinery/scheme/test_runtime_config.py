"""The ``--feature-gates`` and ``--runtime-config`` options."""

import pytest

from crdkit.apimachinery.meta.features import GATES, IMPLEMENTED_GATES, Feature
from crdkit.apimachinery.meta.version import SUPPORTED, V1_33, V1_34, V1_35, V1_36, V1_38, KubeVersion
from crdkit.apimachinery.scheme.feature_gates import is_enabled, known_gates
from crdkit.apimachinery.scheme.kinds import all_kinds
from crdkit.apimachinery.scheme.runtime_config import configure
from crdkit.options.syntax import parse_runtime_config, parse_switches


def configured(kube, gates="", apis="", plugins=()):
    warnings = []
    return configure(kube, parse_switches([gates]), parse_runtime_config([apis]), warnings.append, plugins), warnings


def added(kube, gates="", apis=""):
    """Return the API versions that are served with the options, but not without them."""
    changed, _ = configured(kube, gates, apis)
    return {kind.api_version for kind in all_kinds(changed)} - {kind.api_version for kind in all_kinds(kube)}


@pytest.mark.parametrize("kube", SUPPORTED, ids=str)
def test_features_have_the_defaults_of_their_gates(kube):
    gated = {feature: gate for feature, gate in GATES.items() if gate in known_gates(kube)}
    assert [gate for feature, gate in gated.items() if kube.has(feature) != is_enabled(gate, kube)] == []


def test_implemented_gates_exist():
    assert IMPLEMENTED_GATES - {name for kube in SUPPORTED for name in known_gates(kube)} == set()


def test_gates_turn_features_on_and_off():
    kube, warnings = configured(V1_34, "kube:EnvFiles=true, WatchList=False,PodLevelResources=true")
    assert [kube.has(it) for it in (Feature.ENV_FILES, Feature.WATCH_LIST, Feature.POD_LEVEL_RESOURCES)] == [1, 0, 1]
    assert (str(kube), warnings) == ("1.34", [])


def test_a_named_gate_overrides_its_stage():
    kube, _ = configured(V1_34, "EnvFiles=false,AllAlpha=true")
    assert (is_enabled("HostnameOverride", kube), is_enabled("EnvFiles", kube)) == (True, False)


def test_default_values_change_nothing():
    assert configured(V1_36, "PodLogsQuerySplitStreams=false,MutatingAdmissionPolicy=true") == (V1_36, [])


@pytest.mark.parametrize(
    ("kube", "gates", "apis", "message"),
    [
        (V1_36, "Nonsense=true", "", "unrecognized feature gate: Nonsense"),
        (V1_33, "EnvFiles=true", "", "unrecognized feature gate: EnvFiles"),
        (V1_36, "EnvFiles", "", "expected EnvFiles=true or EnvFiles=false"),
        (V1_36, "DynamicResourceAllocation=false", "", "feature is locked to true"),
        (V1_35, "RestartAllContainersOnContainerExits=true,ContainerRestartRules=false", "", "depends on features"),
        (V1_36, "", "example.com/v1=true", "example.com/v1 has not been registered"),
        (V1_36, "", "batch=false", "invalid key batch"),
        (V1_36, "", "batch/v1/jobs/status=false", "invalid key batch/v1/jobs/status"),
        (V1_36, "", "batch/v1/Job=false", "always lowercase plural"),
        (V1_36, "", "api/v1/events=false", "needs to get ready: v1$"),
        (V1_36, "", "api/all=false,api/v1=true", "needs to get ready: apiregistration.k8s.io/v1/apiservices, "),
        (V1_34, "", "discovery.k8s.io/v1=false", "needs to get ready: discovery.k8s.io/v1/endpointslices"),
        (V1_36, "", "node.k8s.io/v1=false", "or disable the admission plugins RuntimeClass$"),
        (V1_36, "", "scheduling.k8s.io/v1alpha2", "does not implement, .*: scheduling.k8s.io/v1alpha2/podgroups, "),
        (V1_38, "", "api/all,lifecycle.k8s.io/v1alpha1/evictions", "fail: lifecycle.k8s.io/v1alpha1/evictions$"),
        (V1_36, "", "api/all=yes", "expected api/all=true"),
    ],
)
def test_invalid_settings_are_rejected(kube, gates, apis, message):
    with pytest.raises(ValueError, match=message):
        configured(kube, gates, apis)


def test_only_a_gate_that_can_change_a_response_is_reported():
    _, (warning,) = configured(V1_36, "PodLogsQuerySplitStreams=true,EventedPLEG=true,WatchListClient=false")
    assert warning.endswith("their fields: PodLogsQuerySplitStreams")


@pytest.mark.parametrize("kube", SUPPORTED, ids=str)
@pytest.mark.parametrize(
    "apis",
    [
        "api/all=true",
        "api/alpha=true",
        "node.k8s.io/v1alpha1,batch/v1beta1,batch/v1/unknown,apiextensions.k8s.io/v1beta1,api/legacy=false,api/v1",
        "internal.apiserver.k8s.io/v1alpha1=false",
        "internal.apiserver.k8s.io/v1alpha1=true,internal.apiserver.k8s.io/v1alpha1/storageversions=false",
    ],
)
def test_settings_that_name_no_lacking_resource_cause_no_warning(kube, apis):
    assert configured(kube, apis=apis)[1] == []


def test_only_some_apis_need_their_gate():
    assert added(V1_34, "MutatingAdmissionPolicy=true") == added(V1_34, apis="certificates.k8s.io/v1beta1") == set()
    assert added(V1_34, apis="admissionregistration.k8s.io/v1beta1") == {"admissionregistration.k8s.io/v1beta1"}
    assert added(V1_34, "ClusterTrustBundle=true", "certificates.k8s.io/v1beta1") == {"certificates.k8s.io/v1beta1"}


@pytest.mark.parametrize(
    ("kube", "gates", "path", "plugins"),
    [
        (V1_36, "", "batch/v1/jobs", ()),
        (V1_33, "", "discovery.k8s.io/v1/endpointslices", ()),
        (V1_36, "", "node.k8s.io/v1/runtimeclasses", ("RuntimeClass",)),
        (V1_36, "", "node.k8s.io/v1/runtimeclasses", None),
        (V1_36, "MutatingAdmissionPolicy=false", "admissionregistration.k8s.io/v1/mutatingadmissionpolicies", ()),
    ],
)
def test_a_resource_that_nothing_waits_for_can_be_turned_off(kube, gates, path, plugins):
    changed, warnings = configured(kube, gates, f"{path}=false", plugins)
    assert {kind.resource_path for kind in set(all_kinds(kube)) ^ set(all_kinds(changed))} == {path}
    assert warnings == []


def test_the_most_specific_setting_wins():
    apis = "resource.k8s.io/v1beta1=false,networking.k8s.io/v1beta1=false,api/alpha=false,api/all=true"
    assert added(V1_36, apis=apis) == {
        "admissionregistration.k8s.io/v1beta1",
        "coordination.k8s.io/v1beta1",
        "resource.k8s.io/v1beta2",
        "storage.k8s.io/v1beta1",
    }


def test_the_settings_of_an_unknown_release_are_not_rejected():
    older = KubeVersion.parse("1.29", lambda _: None)
    gates = "MinDomainsInPodTopologySpread=true,SidecarContainers=false,WatchList=true"
    kube, warnings = configured(older, gates, "gone.k8s.io/v1alpha1=true")
    assert (kube.flipped_gates, kube.apis) == ({"WatchList"}, set())
    assert [
        warning.removeprefix("continuing, since Kubernetes 1.29 may accept this setting: ") for warning in warnings
    ] == [
        "unrecognized feature gate: MinDomainsInPodTopologySpread (in Kubernetes 1.33)",
        "cannot set feature gate SidecarContainers to false, feature is locked to true",
        "group version gone.k8s.io/v1alpha1 has not been registered in Kubernetes 1.33",
    ]


def test_a_newer_patch_release_rejects_what_its_minor_release_does():
    with pytest.raises(ValueError, match="unrecognized feature gate: Typo"):
        configured(KubeVersion.parse("1.34.99", lambda _: None), "Typo=true")
