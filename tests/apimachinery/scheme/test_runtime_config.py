"""The ``--feature-gates`` and ``--runtime-config`` options."""

import pytest

from crdkit.apimachinery.meta.features import GATES, IMPLEMENTED_GATES, Feature
from crdkit.apimachinery.meta.version import SUPPORTED, V1_33, V1_34, V1_35, V1_36, KubeVersion
from crdkit.apimachinery.scheme.feature_gates import is_enabled, known_gates
from crdkit.apimachinery.scheme.kinds import all_kinds
from crdkit.apimachinery.scheme.runtime_config import configure
from crdkit.options.syntax import parse_runtime_config, parse_switches


def configured(kube, gates="", apis=""):
    warnings = []
    return configure(kube, parse_switches([gates]), parse_runtime_config([apis]), warnings.append), warnings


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
        (V1_36, "", "api/all=yes", "expected api/all=true"),
    ],
)
def test_invalid_settings_are_rejected(kube, gates, apis, message):
    with pytest.raises(ValueError, match=message):
        configured(kube, gates, apis)


@pytest.mark.parametrize(
    ("gates", "apis", "ending"),
    [
        ("PodLogsQuerySplitStreams=true", "", "their fields: PodLogsQuerySplitStreams"),
        ("", "coordination.k8s.io/v1beta1", "does not serve the API coordination.k8s.io/v1beta1"),
        ("", "batch/v1/jobs=false", "serves them anyway: batch/v1"),
        ("", "api/all=true", "no alpha API other than MutatingAdmissionPolicy"),
    ],
)
def test_settings_that_are_not_implemented_are_reported(gates, apis, ending):
    _, (warning,) = configured(V1_36, gates, apis)
    assert warning.endswith(ending)


def test_an_api_needs_both_its_gate_and_its_setting():
    gate, api = "MutatingAdmissionPolicy=true", "admissionregistration.k8s.io/v1beta1"
    assert added(V1_34, gate) == added(V1_34, apis=api) == set()
    assert added(V1_34, gate, api) == {api}


def test_the_most_specific_setting_wins():
    apis = "resource.k8s.io/v1beta1=false,networking.k8s.io/v1beta1=false,api/alpha=false,api/all=true"
    assert added(V1_36, apis=apis) == {
        "admissionregistration.k8s.io/v1beta1",
        "resource.k8s.io/v1beta2",
        "storage.k8s.io/v1beta1",
    }


def test_resource_group_can_be_turned_off():
    for options in (("DynamicResourceAllocation=false", ""), ("", "resource.k8s.io/v1=false")):
        assert "resource.k8s.io" not in {kind.group for kind in all_kinds(configured(V1_34, *options)[0])}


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
