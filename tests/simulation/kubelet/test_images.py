"""The names and IDs of images."""

import pytest

from crdkit.simulation.kubelet.images import full_name, image_id, name_fault

DIGEST = f"sha256:{'0' * 64}"


def test_malformed_names() -> None:
    valid = ["a", "a__b/c--d.e:V_1.0", "Host.io:5000/a/b", "[::1]:5000/a", f"a:1@{DIGEST}"]
    invalid = ["a:", ":1", "/a", "a/", "a//b", "App", "a:1:2", "a:1+b", "a@sha256:0", "https://a.io/b", "${IMAGE}"]
    assert [name for name in valid + invalid if name_fault(name)] == invalid


@pytest.mark.parametrize(
    ("image", "name"),
    [
        ("nginx", "docker.io/library/nginx:latest"),
        ("team/app:1", "docker.io/team/app:1"),
        ("index.docker.io/nginx:1", "docker.io/library/nginx:1"),
        ("localhost:5000/app", "localhost:5000/app:latest"),
        (f"quay.io/team/app:1@{DIGEST}", f"quay.io/team/app@{DIGEST}"),
    ],
)
def test_full_name(image: str, name: str) -> None:
    assert full_name(image) == full_name(name) == name


def test_id_has_the_digest_of_the_name_or_one_for_each_tag() -> None:
    assert image_id(f"nginx:1@{DIGEST}") == f"docker.io/library/nginx@{DIGEST}"
    assert image_id("nginx:1") == image_id("docker.io/library/nginx:1") != image_id("nginx:2")
