"""With ``--against cluster:``, everything that the cluster can say comes from the cluster."""

import base64
import json
from collections.abc import Iterator
from dataclasses import replace

import pytest

from crdkit.checkers.remote import discovery
from crdkit.checkers.validate.live import objects
from crdkit.checkers.validate.live.connection import connect
from crdkit.checkers.validate.live.state import ClusterState
from crdkit.testing import Server
from tests.support.checkers.manifests import placed, policy
from tests.support.checkers.repository import config_map, deployment, namespace, obj, project, write  # noqa: F401
from tests.support.checkers.sandbox import each_helm  # noqa: F401
from tests.support.cli.commands import crdkit, validate
from tests.support.clients.widgets import WIDGET_CRD, widget
from tests.support.programs import HELM_3, needs_helm

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("project")]

IN_SHOP = {"namespace": "shop"}
CLASSES = [
    obj("IngressClass", "a", "networking.k8s.io/v1", spec={"controller": "a.b/c"}),
    obj("RuntimeClass", "a", "node.k8s.io/v1", handler="a"),
    obj("PriorityClass", "a", "scheduling.k8s.io/v1", value=1),
    obj("StorageClass", "a", "storage.k8s.io/v1", provisioner="a.b/c"),
]
CHART = {"apiVersion": "v2", "name": "c", "version": "1.0.0"}
PASSWORD = "hunter2-hunter2"
ENCODED = base64.b64encode(PASSWORD.encode()).decode()


def errors(*manifests: object, options: str = "") -> list[str]:
    write({"a.yaml": "".join(f"---\n{json.dumps(manifest)}\n" for manifest in manifests)})
    report = validate("a.yaml", "--against=cluster:", *options.split())
    return [finding["message"] for finding in report["findings"] if finding["severity"] == "error"]


def pod(**spec: str) -> dict[str, object]:
    return obj("Pod", "a", spec={"containers": [{"name": "a", "image": "a"}], **spec})


def read(*manifests: object) -> list[str]:
    with connect("cluster:") as cluster:
        state = ClusterState(cluster.discovery, cluster.namespace, apis=None)
        return [
            file.removeprefix("cluster:/") for file, _ in objects.read(cluster, placed("a.yaml", *manifests), state)
        ]


@pytest.fixture
def developer(apiserver: Server) -> Iterator[None]:
    """Act as a user who administers only the namespace shop, which is that of the context."""
    binding = obj("RoleBinding", "dev", "rbac.authorization.k8s.io/v1", metadata=IN_SHOP)
    binding["roleRef"] = {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "admin"}
    binding["subjects"] = [{"kind": "ServiceAccount", "name": "dev", **IN_SHOP}]
    apiserver.apply([obj("Namespace", "shop"), obj("ServiceAccount", "dev", metadata=IN_SHOP), binding])
    with apiserver.redirect_clients(apiserver.kubeconfig_for("dev", namespace="shop")):
        yield


def test_only_the_objects_that_matter_are_read(apiserver: Server) -> None:
    wanted = obj("ConfigMap", "a", metadata=IN_SHOP)
    limits = [obj("LimitRange", "a", metadata=metadata, spec={"limits": []}) for metadata in ({}, IN_SHOP)]
    rules = policy({"expression": "true"}, paramKind={"apiVersion": "v1", "kind": "Service"})
    apiserver.apply([namespace("baseline"), wanted, config_map("a"), *limits, *CLASSES, *rules, obj("Node", "a")])
    absent = [obj("ConfigMap", name, metadata=IN_SHOP) for name in ("", "..", "../secrets", "b")]
    found = read(wanted, wanted, obj("Node", "a"), *absent, obj("A", "a", "a.b/v1", metadata=IN_SHOP))
    assert [name for name in found if "/system-" not in name] == [
        "ConfigMap/shop/a",
        "Node/default/a",
        "Namespace/default/shop",
        "LimitRange/shop/a",
        "Service/default/kubernetes",
        "ValidatingAdmissionPolicy.admissionregistration.k8s.io/default/p",
        "ValidatingAdmissionPolicyBinding.admissionregistration.k8s.io/default/p",
        *(f"{it['kind']}.{it['apiVersion'].partition('/')[0]}/default/a" for it in CLASSES),
    ]
    assert {request.verb for request in apiserver.requests()} == {"get", "list"}


@pytest.mark.parametrize("code", [403, 500])
def test_an_object_that_cannot_be_read_is_not_taken_for_a_missing_one(apiserver: Server, code: int) -> None:
    apiserver.faults.fail(code, verb="get", kind="ConfigMap")
    write({"a.yaml": config_map("a")})
    result = crdkit("validate", "a.yaml", "--against=cluster:", "--fail-on=unchecked")
    expected = (1, "cannot be read from the cluster: the object") if code == 403 else (2, "cannot list the cluster's")
    assert (result.exit_code, expected[1] in result.output) == (expected[0], True), result.output


def test_the_release_and_its_apis_are_those_of_the_cluster() -> None:
    binding = obj("MutatingAdmissionPolicyBinding", "b", "admissionregistration.k8s.io/v1", spec={"policyName": "p"})
    beta = binding | {"apiVersion": "admissionregistration.k8s.io/v1beta1"}
    apis = {"runtime_config": {beta["apiVersion"]: True}, "feature_gates": {"MutatingAdmissionPolicy": True}}
    with Server(kube_version="1.34", **apis) as server, server.redirect_clients():
        assert errors(beta) == []
        assert errors(binding)[0].startswith('no matches for kind "MutatingAdmissionPolicyBinding" in version')
        assert errors(binding, options="--kube-version=1.38") == []
    device_class = obj("DeviceClass", "a", "resource.k8s.io/v1", spec={})
    with Server(runtime_config={"resource.k8s.io/v1": False}) as server, server.redirect_clients():
        assert errors(device_class) == ['no matches for kind "DeviceClass" in version "resource.k8s.io/v1"']


@pytest.mark.usefixtures("apiserver")
def test_an_unknown_release_is_unchecked(monkeypatch: pytest.MonkeyPatch) -> None:
    discover = discovery.discover
    monkeypatch.setattr(discovery, "discover", lambda client: replace(discover(client), version="v1.99.1-gke.1"))
    assert errors(config_map("a")) == []
    assert "unknown Kubernetes release: 1.99.1" in errors(config_map("a"), options="--fail-on=unchecked")[0]


def test_what_neither_the_cluster_nor_the_input_has_is_an_error(apiserver: Server) -> None:
    in_shop = obj("ConfigMap", "a", metadata=IN_SHOP)
    assert errors(in_shop) == ['namespaces "shop" not found']
    assert errors(obj("Namespace", "shop"), in_shop) == []
    assert errors(in_shop, obj("Namespace", "shop")) == [
        'namespaces "shop" not found (move the Namespace up from line 4)'
    ]
    write({"a.yaml": in_shop, "b.yaml": obj("Namespace", "shop")})
    assert validate("b.yaml", "a.yaml", "--against=cluster:")["findings"] == []
    (late,) = validate("a.yaml", "b.yaml", "--against=cluster:")["findings"]
    assert (late["severity"], late["message"].endswith("unless b.yaml is applied first")) == ("warning", True)
    piped = f"{json.dumps(in_shop)}\n{json.dumps(obj('Namespace', 'shop'))}\n"
    assert crdkit("validate", "-", "--against=cluster:", stdin=piped).exit_code == 1
    assert errors(widget("a")) == ['no matches for kind "Widget" in version "example.com/v1"']
    assert errors(widget("a"), WIDGET_CRD) == []
    assert errors(pod(serviceAccountName="b")) == [
        'error looking up service account default/b: serviceaccount "b" not found'
    ]
    assert errors(obj("ServiceAccount", "b"), pod(serviceAccountName="b")) == []
    assert "move the ServiceAccount up" in errors(pod(serviceAccountName="b"), obj("ServiceAccount", "b"))[0]

    apiserver.apply([obj("Namespace", "shop"), in_shop | {"metadata": in_shop["metadata"] | {"finalizers": ["a.b/c"]}}])
    apiserver.delete("Namespace", "shop")
    assert errors(obj("ConfigMap", "b", metadata=IN_SHOP), in_shop) == [
        "unable to create new content in namespace shop because it is being terminated"
    ]


def test_a_catalog_neither_installs_a_crd_nor_replaces_that_of_the_cluster(apiserver: Server) -> None:
    write({"catalog/example.com/widget.yaml": json.dumps(WIDGET_CRD).replace('"minimum": 0', '"minimum": 5')})
    catalog = "--crds=catalog/{group}/{kind}.yaml"
    assert errors(widget("a", size=1), options=catalog) == ['no matches for kind "Widget" in version "example.com/v1"']
    assert len(errors(widget("a", size=1), options="--crds=catalog")) == 1
    apiserver.apply(WIDGET_CRD)
    assert errors(widget("a", size=1), options=catalog) == []


@pytest.mark.usefixtures("developer")
def test_a_user_of_one_namespace_gets_a_useful_result(apiserver: Server) -> None:
    live = deployment()
    apiserver.apply([live | {"metadata": live["metadata"] | IN_SHOP}, WIDGET_CRD, *CLASSES])
    assert errors(deployment(), pod(priorityClassName="a", runtimeClassName="a"), widget("a", size=-1)) == []
    assert {entry["object"]: entry["reason"] for entry in validate("a.yaml", "--against=cluster:")["unchecked"]} == {
        "Deployment shop/a": "cannot be read from the cluster: admission policies, webhooks",
        "Pod shop/a": "cannot be read from the cluster: RuntimeClasses, PriorityClasses, admission policies, webhooks",
        "Widget shop/a": "cannot be read from the cluster: the CRD of Widget.example.com",
    }
    assert "field is immutable" in errors(deployment(app="other"))[0]


def test_an_update_is_merged_as_kubectl_would(apiserver: Server) -> None:
    ports = [{"name": "http", "port": 80}, {"name": "https", "port": 443}]
    hook = deployment() | {"metadata": {"name": "a", "annotations": {"helm.sh/hook": "pre-install"}}}
    apiserver.apply([CLASSES[0], obj("Service", "a", spec={"ports": ports})])
    apiserver.request("POST", "/apis/apps/v1/namespaces/default/deployments?fieldManager=kubectl-create", hook)
    without_spec = obj("IngressClass", "a", "networking.k8s.io/v1")
    assert errors(without_spec, obj("Service", "a", spec={"ports": ports * 2}), options="--method=client-side") == []
    (message,) = errors(obj("Service", "a", spec={"ports": ports * 4}), options="--method=client-side")
    assert "$setElementOrder list, since spec.ports repeats a port" in message
    with_udp = [*ports, {"name": "quic", "port": 80, "protocol": "UDP"}]
    assert errors(obj("Service", "a", spec={"ports": with_udp}), options="--method=client-side") == []
    with_udp.insert(2, {"name": "new", "port": 81})
    assert errors(obj("Service", "a", spec={"ports": with_udp}), options="--method=client-side") == [message]
    assert "field is immutable" in errors(deployment(app="other") | {"metadata": hook["metadata"]})[0]


@pytest.mark.parametrize(
    ("change", "is_accepted"),
    [
        ({"image": {"$patch": "delete"}}, True),
        ({"$patch": "replace", "image": ""}, True),
        ({"args": ["a", {"$patch": "replace"}]}, True),
        ({"env": [{"name": "other", "$patch": "delete"}]}, True),
        ({"env": [{"$patch": "delete"}]}, False),
    ],
)
def test_kubectl_drops_a_map_with_a_directive_from_an_update(apiserver: Server, change, is_accepted) -> None:
    manifest = deployment()
    container = manifest["spec"]["template"]["spec"]["containers"][0]
    container["env"] = [{"name": "E"}]
    apiserver.apply(manifest)
    container |= change
    assert (errors(manifest, options="--method=client-side") == []) is is_accepted
    assert errors(manifest, options="--method=server-side")


@pytest.mark.parametrize("manager", ["kubectl-create", "kubectl-run"])
def test_an_object_that_kubectl_has_created_is_updated_as_by_kubectl_apply(apiserver: Server, manager: str) -> None:
    def with_variable(**source: object) -> dict[str, object]:
        manifest = deployment()
        manifest["spec"]["template"]["spec"]["containers"][0]["env"] = [{"name": "E", **source}]
        return manifest

    path = "/apis/apps/v1/namespaces/default/deployments"
    apiserver.request("POST", f"{path}?fieldManager={manager}", with_variable(value="v"))
    scale = obj("Scale", "a", "autoscaling/v1", spec={"replicas": 2})
    apiserver.request("PUT", f"{path}/a/scale?fieldManager=kubectl", scale)
    (message,) = errors(with_variable(valueFrom={"fieldRef": {"fieldPath": "metadata.name"}}))
    assert "may not be specified when `value` is not empty" in message

    applied = {"kubectl.kubernetes.io/last-applied-configuration": json.dumps({"stringData": {"a": "1", "b": "2"}})}
    secret = obj("Secret", "s", immutable=True, stringData={"a": "1", "b": "2"}, metadata={"annotations": applied})
    apiserver.request("POST", "/api/v1/namespaces/default/secrets", secret)
    assert errors(obj("Secret", "s", immutable=True, stringData={"a": "1"})) == []


def test_kubectl_rounds_a_large_integer_that_changes_in_a_custom_resource(apiserver: Server) -> None:
    apiserver.apply([WIDGET_CRD, widget("a")])
    largest = widget("a") | {"spec": {"size": 1, "parts": [{"name": "a", "count": 2**63 - 1}]}}
    assert errors(largest, options="--method=server-side") == []
    assert "must be of type integer" in errors(largest, options="--method=client-side")[0]


def test_a_manifest_that_was_saved_from_another_version_is_an_error(apiserver: Server) -> None:
    apiserver.apply(obj("ConfigMap", "a"))
    saved = apiserver.get("ConfigMap", "a")
    assert errors(saved) == []
    apiserver.apply(obj("ConfigMap", "a", data={"a": "b"}))
    assert errors(saved) == ["metadata.resourceVersion: the object has been modified (remove this field)"]
    assert errors(obj("ConfigMap", "a", metadata={"resourceVersion": "0"})) == []
    other = obj("ConfigMap", "a", metadata={"uid": "other"})
    assert errors(other) == ["metadata.uid: field is immutable (remove this field)"]


def test_a_service_must_fit_the_ranges_of_the_cluster(apiserver: Server) -> None:
    def service(**spec: str) -> dict[str, object]:
        return obj("Service", "a", spec={"ports": [{"port": 80}], **spec})

    own = apiserver.get("Service", "kubernetes")["spec"]["clusterIP"]
    assert errors(service(clusterIP=f"{own}0")) == []
    assert "range" in errors(service(clusterIP="192.0.2.1"))[0]
    assert "not configured for dual-stack" in errors(service(ipFamilyPolicy="RequireDualStack"))[0]


def test_an_object_that_a_live_webhook_may_get_is_unchecked(apiserver: Server) -> None:
    webhook = {
        "name": "a.example.com",
        "admissionReviewVersions": ["v1"],
        "sideEffects": "None",
        "clientConfig": {"service": {"namespace": "default", "name": "missing"}},
        "rules": [
            {"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["secrets", "pods"]}
        ],
        "namespaceSelector": {"matchLabels": {"hook": "on"}},
    }
    selected = {"labels": {"hook": "on"}}
    apiserver.apply([obj("Secret", "old"), obj("Namespace", "default", metadata=selected)])
    path = "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations"
    configuration = obj("ValidatingWebhookConfiguration", "a", "admissionregistration.k8s.io/v1", webhooks=[webhook])
    apiserver.request("POST", path, configuration)
    others = [obj("Secret", "old"), obj("ConfigMap", "a"), obj("Secret", "a", metadata={"namespace": "kube-system"})]
    assert errors(*others, options="--fail-on=unchecked") == []
    assert errors(obj("Namespace", "shop"), obj("Secret", "a", metadata=IN_SHOP), options="--fail-on=unchecked") == []
    relabeled = [obj("Namespace", "kube-system", metadata=selected), others[-1]]
    for manifests in ([obj("Secret", "a")], [deployment()], relabeled):
        (message,) = errors(*manifests, options="--fail-on=unchecked")
        assert "the webhook a.example.com" in message


@pytest.mark.usefixtures("apiserver")
def test_the_parameters_of_a_new_policy_may_be_in_the_cluster() -> None:
    rules = policy({"expression": "params.data.a == ''"}, paramKind={"apiVersion": "v1", "kind": "ConfigMap"})
    rules[1]["spec"]["paramRef"] = {"name": "limits", "parameterNotFoundAction": "Deny"}
    assert errors(deployment(), *rules) == []
    assert "the parameters of the policy p" in errors(deployment(), *rules, options="--fail-on=unchecked")[0]


@needs_helm
@pytest.mark.usefixtures("apiserver")
@pytest.mark.parametrize("manifest", [obj("Namespace", "shop"), obj("Secret", "a", metadata={"namespace": "default"})])
def test_the_namespace_of_a_release_must_exist_first(manifest: object, monkeypatch: pytest.MonkeyPatch) -> None:
    write({"c/Chart.yaml": CHART, "c/templates/a.yaml": manifest})
    monkeypatch.setenv("HELM_NAMESPACE", "shop")
    (finding,) = validate("c", "--against=cluster:")["findings"]
    assert finding["message"].startswith('namespaces "shop" not found')
    assert validate("c", "--against=cluster:", "--helm-option=--create-namespace")["findings"] == []


@pytest.mark.usefixtures("apiserver", "each_helm")
@pytest.mark.parametrize("each_helm", [HELM_3], indirect=True)
def test_helm_3_cannot_create_the_namespace_twice() -> None:
    write({"c/Chart.yaml": CHART, "c/templates/a.yaml": obj("Namespace", "shop")})
    options = ["--helm-option=--namespace=shop", "--helm-option=--create-namespace"]
    (finding,) = validate("c", "--against=cluster:", *options)["findings"]
    assert finding["message"].startswith('namespaces "shop" already exists')


@needs_helm
def test_a_chart_sees_the_cluster() -> None:
    apis = ["example.com/v1/Widget", "apps/v1/Scale", "monitoring.coreos.com/v1", "policy/v1beta1"]
    seen = "".join(f'{{{{ .Capabilities.APIVersions.Has "{api}" }}}} ' for api in apis)
    template = f'apiVersion: v1\nkind: ConfigMap\nmetadata: {{name: "{seen}{{{{ .Capabilities.KubeVersion }}}}"}}'
    write({"c/Chart.yaml": CHART, "c/templates/a.yaml": template})
    with Server(kube_version="1.34.3") as server, server.redirect_clients():
        server.apply(WIDGET_CRD)
        (finding,) = validate("c", "--against=cluster:")["findings"]
    assert '"true true false false v1.34.3"' in finding["message"]


def secret_policy(expression: str) -> list[dict[str, object]]:
    rules = policy({"expression": "false", "messageExpression": f"'was ' + {expression}"})
    rule = {"apiGroups": [""], "apiVersions": ["v1"], "operations": ["*"], "resources": ["secrets"]}
    rules[0]["spec"]["matchConstraints"] = {"resourceRules": [rule]}
    return rules


@pytest.mark.parametrize(
    "value",
    [
        "oldObject.data.password",
        "object.?data.?password.orValue('none')",
        "oldObject.metadata.annotations['copy']",
        "oldObject.metadata.annotations['kubectl.kubernetes.io/last-applied-configuration']",
    ],
)
def test_no_policy_can_read_a_live_secret(apiserver: Server, value: str) -> None:
    applied = json.dumps(obj("Secret", "db", stringData={"user": PASSWORD}))
    annotations = {"copy": PASSWORD, "kubectl.kubernetes.io/last-applied-configuration": applied}
    apiserver.apply(obj("Secret", "db", metadata={"annotations": annotations}, data={"password": ENCODED}))
    (message,) = errors(obj("Secret", "db"), *secret_policy(f"{value}.split('').join(' ')"))
    printed = message.partition(" was ")[2].replace(" ", "")
    assert printed
    assert PASSWORD not in printed
    assert ENCODED not in printed


def test_the_values_of_a_live_secret_are_still_compared(apiserver: Server) -> None:
    apiserver.apply(obj("Secret", "db", immutable=True, data={"password": ENCODED, "other": ENCODED}))
    assert errors(obj("Secret", "db", data={"password": ENCODED})) == []
    assert errors(obj("Secret", "db", stringData={"password": PASSWORD})) == []
    assert "immutable" in errors(obj("Secret", "db", stringData={"password": "new"}))[0]


def test_a_manifest_for_the_record_of_a_release_is_checked_only_in_part(apiserver: Server) -> None:
    apiserver.apply(obj("Secret", "r", type="helm.sh/release.v1", data={"release": ENCODED}))
    assert "Helm's record of a release" in errors(obj("Secret", "r"), options="--fail-on=unchecked")[0]


def test_a_live_policy_with_a_secret_as_its_parameter_is_unchecked(apiserver: Server) -> None:
    rules = policy({"expression": "params.data.password == ''"}, paramKind={"apiVersion": "v1", "kind": "Secret"})
    rules[1]["spec"]["paramRef"] = {"name": "db", "parameterNotFoundAction": "Deny"}
    apiserver.apply([obj("Secret", "db", data={"password": ENCODED}), *rules])
    assert errors(deployment()) == []
    assert validate("a.yaml", "--against=cluster:")["reasons"] == {
        "a.yaml": "cannot be read from the cluster: the parameters of the policy p"
    }
