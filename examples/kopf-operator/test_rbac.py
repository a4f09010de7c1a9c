from pathlib import Path

import yaml
from kopf.testing import KopfRunner


def test_role_is_sufficient_and_minimal(apiserver, blog):
    _, role, _ = apiserver.apply(Path(__file__).with_name("rbac.yaml"))
    kubeconfig = apiserver.kubeconfig_for("website-operator")
    with apiserver.redirect_clients(kubeconfig), KopfRunner(["run", "--standalone", "--namespace", "default"]):
        apiserver.apply(blog)
        apiserver.wait_for_request(verb="patch", kind="Website", subresource="")
        apiserver.wait_for("Website", "blog", lambda site: site["status"]["readyReplicas"] == 1)
        apiserver.wait_until_idle()

    needed = apiserver.minimal_role(user="system:serviceaccount:default:website-operator")
    assert yaml.safe_load(needed)["rules"] == role["rules"], needed
