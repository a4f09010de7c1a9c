"""Defaults, gated fields, validation and warnings of pod specs."""

from pathlib import Path

import pytest
import yaml

from crdkit.apimachinery.meta.paths import ROOT
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.version import SUPPORTED, V1_33, V1_34, V1_36, V1_37, KubeVersion
from crdkit.apiserver.resources.core.pod.compute import pod_limits, pod_requests, qos_class
from crdkit.apiserver.resources.core.pod.template import drop_disabled_template_fields, validate_template
from crdkit.apiserver.resources.core.pod.warnings import pod_warnings
from tests.support.apiserver.pods import pod_spec
from tests.support.apiserver.resources import create_errors, decoded

VALID_SPECS = yaml.safe_load(Path(__file__).with_name("valid_specs.yaml").read_text(encoding="utf-8"))


def template(fragment: str | JsonObject, kube: KubeVersion = V1_36, old: JsonObject | None = None) -> JsonObject:
    result = decoded("PodTemplate", {"template": {"spec": pod_spec(fragment)}}, kube)["template"]
    drop_disabled_template_fields(result, old, kube)
    return result


def errors_of(fragment: str | JsonObject, kube: KubeVersion = V1_36) -> list[str]:
    return [error.text(kube) for error in validate_template(template(fragment, kube), ROOT, kube)]


@pytest.mark.parametrize("kube", SUPPORTED, ids=str)
def test_accepts_valid_specs_and_defaults_them_idempotently(kube: KubeVersion) -> None:
    for fragment in VALID_SPECS:
        assert errors_of(fragment, kube) == []
        pod = decoded("Pod", {"spec": pod_spec(fragment)}, kube)
        assert decoded("Pod", pod, kube) == pod


@pytest.mark.parametrize(
    ("fragment", "expected"),
    [
        ("containers: []", "spec.containers: Required value"),
        ("initContainers: [{name: app, image: a}]", 'spec.initContainers[0].name: Duplicate value: "app"'),
        ("container: {ports: [{name: '80', containerPort: 80}]}", "must contain at least one letter (a-z)"),
        ("container: {env: [{name: a=b}]}", "printable ASCII characters other than '='"),
        ("container: {env: [{name: a, valueFrom: {fieldRef: {fieldPath: x}}}]}", "field label not supported: x"),
        ("container: {env: [{name: a, valueFrom: {fileKeyRef: {volumeName: v, path: p, key: k}}}]}", 'Not found: "v"'),
        ("container: {livenessProbe: {}}", "livenessProbe: Required value: must specify a handler type"),
        ("container: {lifecycle: {preStop: {sleep: {seconds: 31}}}}", "terminationGracePeriodSeconds (30)"),
        ("container: {resources: {requests: {cpu: 2}, limits: {cpu: 1}}}", "less than or equal to cpu limit of 1"),
        ("container: {resources: {limits: {cpu: 1, hugepages-2Mi: 3Mi}}}", "integer multiple of hugepages-2Mi"),
        ("container: {resources: {requests: {cpu: 2}}}, resources: {requests: {cpu: 1}}", "container requests of 2"),
        ("container: {restartPolicy: Never, restartPolicyRules: [{action: Restart}]}", "must be specified"),
        ("container: {volumeMounts: [{name: a, mountPath: /a}]}", 'volumeMounts[0].name: Not found: "a"'),
        (
            "volumes: [{name: a, emptyDir: {}, secret: {}}]",
            "secret: Forbidden: may not specify more than 1 volume type",
        ),
        ("volumes: [{name: a, gcePersistentDisk: {}}]", "volumes[0].persistentDisk.pdName: Required value"),
        ("volumes: [{name: a, configMap: {name: a, items: [{key: a, path: ..a}]}}]", "must not start with '..'"),
        ("hostNetwork: true, securityContext: {sysctls: [{name: net.a}]}", "when 'hostNetwork' is true"),
        ("hostNetwork: true, hostnameOverride: a", "may not be specified when hostNetwork is true"),
        ("os: {name: windows}, securityContext: {runAsUser: 0}", "cannot be set for a windows pod"),
        ("tolerations: [{key: a, tolerationSeconds: 0}]", "must be 'NoExecute' when `tolerationSeconds` is set"),
        ("dnsPolicy: None", "must provide `dnsConfig` when `dnsPolicy` is None"),
        ("hostAliases: [{ip: 10.01.0.1}]", "must not have leading 0s"),
        ("hostAliases: [{ip: '::ffff:1.2.3.4'}]", "must not be an IPv4-mapped IPv6 address"),
    ],
)
def test_rejects(fragment: str, expected: str) -> None:
    (error,) = errors_of(fragment)
    assert error.endswith(expected)


def test_only_pods_need_a_trimmed_image() -> None:
    assert errors_of("container: {image: ' '}") == []
    assert create_errors("Pod", {"spec": pod_spec("container: {image: ' '}")}) == [
        'spec.containers[0].image: Invalid value: " ": must not have leading or trailing whitespace'
    ]


def test_cluster_policy_can_forbid_privileged_containers() -> None:
    privileged = template("container: {securityContext: {privileged: true}}")
    (error,) = validate_template(privileged, ROOT, V1_36, allow_privileged=False)
    assert error.detail == "disallowed by cluster policy"


def test_update_keeps_values_that_an_earlier_release_accepted() -> None:
    old = template("hostAliases: [{ip: 10.01.0.1}]")
    new = template("hostAliases: [{ip: 10.01.0.1}, {ip: 10.02.0.1}]")
    assert [str(error.path) for error in validate_template(new, ROOT, V1_36, old)] == ["spec.hostAliases[1].ip"]


def test_drops_gated_fields_unless_in_use() -> None:
    fragment = "container: {restartPolicy: Never}, volumes: [{name: a, image: {reference: a, pullPolicy: Never}}]"
    assert template(fragment, V1_34) == template("", V1_34)
    assert template(fragment, V1_34, old=template(fragment)) == template(fragment) != template("")
    assert errors_of(fragment, V1_33) == [
        "spec.containers[0].restartPolicy: Forbidden: may not be set for non-init containers"
    ]


@pytest.mark.parametrize(
    ("image", "policy"),
    [
        ("nginx", "Always"),
        ("localhost:5000/a/b", "Always"),
        (f"a:latest@sha256:{'0' * 64}", "Always"),
        (f"a@sha256:{'0' * 64}", "IfNotPresent"),
        ("a:latest-1", "IfNotPresent"),
        ("NGINX", "IfNotPresent"),
    ],
)
def test_defaults_pull_policy(image: str, policy: str) -> None:
    assert template({"container": {"image": image}})["spec"]["containers"][0]["imagePullPolicy"] == policy


@pytest.mark.parametrize(
    ("resources", "expected"),
    [
        ("requests: {cpu: 0}", "BestEffort"),
        ("limits: {cpu: 1}", "Burstable"),
        ("limits: {cpu: 1, memory: 1}", "Guaranteed"),
    ],
)
def test_qos_class(resources: str, expected: str) -> None:
    assert (
        qos_class(decoded("Pod", {"spec": pod_spec(f"container: {{resources: {{{resources}}}}}")})["spec"], V1_36)
        == expected
    )


def test_totals_count_earlier_sidecars_and_overhead() -> None:
    spec = template("""
        container: {resources: {requests: {cpu: 1}}}, overhead: {cpu: 100u},
        initContainers: [{restartPolicy: Always, resources: {requests: {cpu: 2}}}, {resources: {requests: {cpu: 4}}}]
    """)["spec"]
    assert (pod_requests(spec), pod_limits(spec)) == ({"cpu": "6001m"}, {})


def test_huge_exponents_are_not_expanded() -> None:
    assert errors_of("container: {resources: {limits: {a/b: '1e999999999', cpu: '0e-999999999'}}}") == []


@pytest.mark.parametrize(
    ("fragment", "expected"),
    [
        ("container: {env: [{name: A}, {name: A, value: $(A)b}, {name: A}]}", "env[2]: hides previous definition"),
        ("container: {resources: {limits: {memory: 100m}}}", 'fractional byte value "100m"'),
        ("container: {ports: [{containerPort: 1}, {containerPort: 1}]}", "ports[1]: duplicate port definition"),
        (
            "volumes: [{name: v, secret: {secretName: s, items: [{path: a}, {path: a/b}, {path: ab}]}}]",
            '"a" with "a/b"',
        ),
    ],
)
def test_warns(fragment: str, expected: str) -> None:
    (warning,) = pod_warnings(template(fragment), ROOT, V1_36)
    assert expected in warning


def test_pairwise_warnings_are_bounded() -> None:
    volume = {"name": "a", "configMap": {"name": "a", "items": [{"key": "a", "path": "a" * 5000}] * 200}}
    assert 0 < sum(map(len, pod_warnings(template({"volumes": [volume]}), ROOT, V1_36))) < 300_000


@pytest.mark.parametrize(
    ("kube", "errors"), [(V1_36, []), (V1_37, ["spec.volumes[0].image.reference: Required value"])]
)
def test_image_volume_of_a_template_needs_a_reference(kube: KubeVersion, errors: list[str]) -> None:
    fragment = "volumes: [{name: a, image: {}}]"
    assert errors_of(fragment, kube) == errors
    assert validate_template(template(fragment, kube), ROOT, kube, old=template(fragment, kube)) == []


def test_selinux_change_policy_can_be_mount_option_from_1_37() -> None:
    fragment = "securityContext: {seLinuxChangePolicy: MountOption}"
    assert errors_of(fragment, V1_37) == []
    assert errors_of(fragment, V1_36) == [
        'spec.securityContext.seLinuxChangePolicy: Unsupported value: "MountOption": supported values: "Recursive"'
    ]


CERTIFICATE = "signerName: example.com/a, keyType: ED25519, keyPath: key"


@pytest.mark.parametrize(
    ("source", "expected"),
    [
        ("clusterTrustBundle: {name: 'example.com:a:b', path: ca}", []),
        ("clusterTrustBundle: {signerName: example.com/a, labelSelector: {}, path: ca}", []),
        ("clusterTrustBundle: {path: ca}", [": Required value: either name or signerName must be specified"]),
        ("clusterTrustBundle: {name: a}", [".path: Required value"]),
        ("clusterTrustBundle: {name: '', path: ca}", [".name: Required value: must be a valid object name"]),
        (
            "clusterTrustBundle: {name: a, labelSelector: {}, path: ca}",
            [".labelSelector: Invalid value: {}: labelSelector must be unset if name is specified"],
        ),
        (
            "clusterTrustBundle: {name: a, signerName: a.b/c, path: ca}",
            [
                (
                    ': Invalid value: {"Name":"a","SignerName":"a.b/c","LabelSelector":null,"Optional":null,"Path":"ca",'
                    '"User":null}: only one of name and signerName may be used'
                )
            ],
        ),
        (
            f"clusterTrustBundle: {{name: {'a' * 254}, path: ca}}",
            [
                f'.name: Invalid value: "{"a" * 254}": not a valid clustertrustbundlename: must be no more than 253 characters'
            ],
        ),
        (f"podCertificate: {{{CERTIFICATE}, maxExpirationSeconds: 90000, userAnnotations: {{a.b/c: d}}}}", []),
        (
            f"podCertificate: {{{CERTIFICATE}, maxExpirationSeconds: 60}}",
            [".maxExpirationSeconds: Invalid value: 60: if provided, maxExpirationSeconds must be >= 3600"],
        ),
        (
            "podCertificate: {signerName: kubernetes.io/a, keyType: ED25519, keyPath: a, maxExpirationSeconds: 90000}",
            [".maxExpirationSeconds: Invalid value: 90000: if provided, maxExpirationSeconds must be <= 86400"],
        ),
        (
            f"podCertificate: {{{CERTIFICATE}, userAnnotations: {{a: b}}}}",
            ['.userAnnotations: Invalid value: "a": must be a domain-prefixed key (such as "acme.io/foo")'],
        ),
        (
            "podCertificate: {keyType: ED25519}",
            [
                ".signerName: Required value",
                ": Required value: specify at least one of credentialBundlePath, keyPath, and certificateChainPath",
            ],
        ),
    ],
)
def test_validates_certificate_projections(source: str, expected: list[str]) -> None:
    prefix = "spec.volumes[0].projected.sources[0]." + source.partition(":")[0]
    fragment = f"volumes: [{{name: a, projected: {{sources: [{{{source}}}]}}}}]"
    assert errors_of(fragment, V1_37) == [prefix + error for error in expected]


def test_certificate_projections_cannot_share_a_path() -> None:
    sources = f"[{{podCertificate: {{{CERTIFICATE}}}}}, {{clusterTrustBundle: {{name: a, path: key}}}}]"
    assert errors_of(f"volumes: [{{name: a, projected: {{sources: {sources}}}}}]", V1_37) == [
        'spec.volumes[0].projected: Invalid value: "key": conflicting duplicate paths'
    ]


@pytest.mark.parametrize(
    ("kube", "stored", "paths"),
    [
        (V1_36, "{capabilities: {add: [CAP_SYS_ADMIN]}}", ["spec.containers[0].securityContext"]),
        (V1_37, "{capabilities: {add: [CAP_SYS_ADMIN]}}", []),
        (V1_37, "{}", ["spec.containers[0].securityContext"]),
    ],
)
def test_update_that_forbids_escalation_with_sys_admin(kube: KubeVersion, stored: str, paths: list[str]) -> None:
    context = "{capabilities: {add: [CAP_SYS_ADMIN]}, allowPrivilegeEscalation: false}"
    new = template(f"container: {{securityContext: {context}}}", kube)
    old = template(f"container: {{securityContext: {stored}}}", kube)
    assert [str(error.path) for error in validate_template(new, ROOT, kube, old)] == paths
