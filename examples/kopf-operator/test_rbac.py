from pathlib import Path

from kopf.testing import KopfRunner


def test_role_is_sufficient_and_minimal(apiserver, blog):
    apiserver.apply(Path(__file__).with_name("rbac.yaml"))
    kubeconfig = apiserver.kubeconfig_for("website-operator")
    with apiserver.redirect_clients(kubeconfig), KopfRunner(["run", "--standalone", "--namespace", "default"]):
        apiserver.apply(blog)
        apiserver.wait_for_request(verb="patch", kind="Website", subresource="")
        apiserver.wait_for("Website", "blog", lambda site: site["status"]["readyReplicas"] == 1)
        apiserver.wait_until_idle()

    check = apiserver.check_role("system:serviceaccount:default:website-operator")
    assert not check.missing
    assert not check.unused
