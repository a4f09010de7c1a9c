import pytest

from crdkit.testing import Rejected


def test_website_becomes_ready_and_scales(apiserver, operator, blog):
    apiserver.apply(blog)
    apiserver.wait_for("Deployment", "blog", "Available")
    apiserver.wait_for("Endpoints", "blog", lambda endpoints: endpoints["subsets"][0]["addresses"])

    apiserver.patch("Website", "blog", {"spec": {"replicas": 3}})
    apiserver.wait_for("Website", "blog", lambda site: site["status"]["readyReplicas"] == 3)
    assert len(apiserver.list("Pod", labels={"example.com/website": "blog"})) == 3
    apiserver.wait_until_idle()  # fails if the operator keeps writing


def test_deleting_a_website_deletes_its_objects(apiserver, operator, blog):
    apiserver.apply(blog)
    apiserver.wait_for("Service", "blog")
    apiserver.delete("Website", "blog")
    apiserver.wait_for_deletion("Deployment", "blog")
    apiserver.wait_for_deletion("Service", "blog")


def test_replicas_must_not_be_negative(apiserver, blog):
    blog["spec"]["replicas"] = -1
    with pytest.raises(Rejected) as raised:
        apiserver.apply(blog)
    assert [cause.field for cause in raised.value.causes] == ["spec.replicas"]
