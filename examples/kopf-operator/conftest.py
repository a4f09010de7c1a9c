import pytest
import website_operator  # noqa: F401 (registers the handlers)
from kopf.testing import KopfRunner


@pytest.fixture
def operator(apiserver):
    """Run the operator in a thread during the test."""
    with KopfRunner(["run", "--standalone", "--namespace", "default"]):
        apiserver.wait_for_request(verb="watch", kind="Website")
        yield


@pytest.fixture
def blog():
    return {"apiVersion": "example.com/v1", "kind": "Website", "metadata": {"name": "blog"}, "spec": {"image": "nginx"}}
