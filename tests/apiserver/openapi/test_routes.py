"""The paths of a resource and their operations."""

import pytest

from crdkit.apimachinery.meta.types import Json
from crdkit.apimachinery.meta.version import V1_33, V1_36
from crdkit.apimachinery.scheme.kinds import NAMESPACE, find_kind
from crdkit.apiserver.openapi.routes import Route, build_routes, camel_case
from tests.support.apiserver.kites import kite, version

SUBRESOURCES = {"status": {}, "scale": {"specReplicasPath": ".spec.lines", "statusReplicasPath": ".status.lines"}}


def crd_routes(kube=V1_36, **changes: Json) -> list[Route]:
    return build_routes((), kite(version(subresources=SUBRESOURCES), **changes).versions, kube)


def builtin_routes(kind) -> list[Route]:
    return build_routes([kind], (), V1_36)


def methods(routes: list[Route]) -> dict[str, list[str]]:
    return {route.path: [operation.action.method for operation in route.operations] for route in routes}


def test_namespaced_resource_can_be_listed_in_all_namespaces() -> None:
    collection = "/apis/example.com/v1/namespaces/{namespace}/kites"
    assert methods(crd_routes()) == {
        "/apis/example.com/v1/kites": ["get"],
        collection: ["delete", "get", "post"],
        f"{collection}/{{name}}": ["delete", "get", "patch", "put"],
        f"{collection}/{{name}}/scale": ["get", "patch", "put"],
        f"{collection}/{{name}}/status": ["get", "patch", "put"],
    }


def test_cluster_scoped_resource_has_no_namespace_paths() -> None:
    assert next(iter(methods(crd_routes(scope="Cluster")))) == "/apis/example.com/v1/kites"


def test_builtin_methods_follow_the_verbs() -> None:
    assert methods(builtin_routes(find_kind("authentication.k8s.io/v1", "TokenReview"))) == {
        "/apis/authentication.k8s.io/v1/tokenreviews": ["post"]
    }
    assert methods(builtin_routes(NAMESPACE))["/api/v1/namespaces/{name}/finalize"] == ["put"]


def operations(routes: list[Route]) -> dict[str, str]:
    return {operation.operation_id: operation.description for route in routes for operation in route.operations}


def test_operation_ids_include_group_version_and_kind() -> None:
    described = operations(crd_routes(group="my-group.example.com"))
    assert described["listMyGroupExampleComV1KiteForAllNamespaces"] == "list objects of kind Kite"
    assert described["deleteMyGroupExampleComV1CollectionNamespacedKite"] == "delete collection of Kite"
    assert described["patchMyGroupExampleComV1NamespacedKiteScale"] == "partially update scale of the specified Kite"
    assert described["createMyGroupExampleComV1NamespacedKite"] == "create a Kite"
    assert "readCoreV1NamespaceStatus" in operations(builtin_routes(NAMESPACE))


@pytest.mark.parametrize(
    ("kind", "expected"), [("Area", "create an Area"), ("News", "create News"), ("Pass", "create a Pass")]
)
def test_descriptions_use_the_right_article(kind: str, expected: str) -> None:
    assert expected in operations(crd_routes(kind=kind)).values()


@pytest.mark.parametrize(
    ("name", "expected"),
    [("stable.example.com", "stableExampleCom"), ("1st-group", "stGroup"), ("a_b", "a_b"), ("v1beta1", "v1beta1")],
)
def test_identifiers_contain_only_letters_and_digits(name: str, expected: str) -> None:
    assert camel_case(name).lower() == expected.lower()


def test_common_parameters_belong_to_the_path() -> None:
    one = next(route for route in crd_routes() if route.path.endswith("{name}"))
    assert [each.name for each in one.parameters] == ["name", "namespace", "pretty"]


def test_shard_selector_exists_since_1_36() -> None:
    def parameters(route: Route) -> list[str]:
        return [each.name for each in route.parameters]

    everywhere, older = crd_routes()[0], crd_routes(V1_33)[0]
    assert set(parameters(everywhere)) - set(parameters(older)) == {"shardSelector"}


def test_subresource_can_have_its_own_kind() -> None:
    route = next(route for route in builtin_routes(find_kind("v1", "Pod")) if route.path.endswith("/eviction"))
    (post,) = route.operations
    assert (post.operation_id, post.description) == ("createCoreV1NamespacedPodEviction", "create eviction of a Pod")
    assert post.group_version_kind == {"group": "policy", "version": "v1", "kind": "Eviction"}
    assert post.response_schema == "io.k8s.api.policy.v1.Eviction"
