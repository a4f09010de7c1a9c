import pytest

from crdkit.testing import Denied


@pytest.mark.parametrize("code", [409, 429, 500])
def test_retries_after_an_error(apiserver, operator, blog, code):
    apiserver.faults.fail(code, verb="write", kind="Service")
    apiserver.apply(blog)
    apiserver.wait_for("Service", "blog")
    assert code in [request.code for request in apiserver.requests(verb="write", kind="Service")]


def test_survives_a_lost_response(apiserver, operator, blog):
    apiserver.faults.drop_response(kind="Deployment")
    apiserver.apply(blog)
    apiserver.wait_for("Service", "blog")
    first, retry, *_ = apiserver.requests(verb="write", kind="Deployment")
    assert retry.body == first.body


def test_sees_changes_made_while_its_watch_is_down(apiserver, operator, blog):
    apiserver.faults.delay(0.5, verb="list", kind="Website")
    assert apiserver.faults.expire_watches(kind="Website") == 1
    apiserver.apply(blog)
    apiserver.wait_for("Service", "blog")


def test_reports_crashing_pods(apiserver, operator, blog):
    apiserver.apply(blog)
    apiserver.wait_for("Website", "blog", lambda site: site["status"]["readyReplicas"] == 1)
    apiserver.patch("Deployment", "blog", {"metadata": {"annotations": {"crdkit/simulate": "fail"}}})
    apiserver.wait_for("Website", "blog", lambda site: site["status"]["readyReplicas"] == 0)


def test_recovers_from_a_policy_violation(apiserver, operator, blog):
    def require_tag(request):
        if ":" not in request.object["spec"]["template"]["spec"]["containers"][0]["image"]:
            raise Denied("images need a tag")

    apiserver.webhooks.validate("Deployment", require_tag)
    apiserver.apply(blog)
    assert "images need a tag" in apiserver.wait_for_request(verb="write", kind="Deployment").message
    apiserver.patch("Website", "blog", {"spec": {"image": "nginx:1.29"}})
    apiserver.wait_for("Deployment", "blog", "Available")
