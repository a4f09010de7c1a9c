from pathlib import Path

FIELDS = {"example.com/v1beta1": "host", "example.com/v1": "hostname"}


def convert(domain, api_version):
    if domain.get("spec"):
        domain["spec"] = {FIELDS[api_version]: domain["spec"][FIELDS[domain["apiVersion"]]]}
    return {"metadata": {}, **domain, "apiVersion": api_version}


def test_domain_can_be_read_in_both_versions(apiserver):
    apiserver.apply(Path(__file__).with_name("domains.yaml"))
    apiserver.webhooks.convert("Domain", convert)
    spec = {"host": "blog.example.com"}
    apiserver.apply({"apiVersion": "example.com/v1beta1", "kind": "Domain", "metadata": {"name": "blog"}, "spec": spec})

    assert apiserver.get("Domain", "blog")["spec"] == {"hostname": "blog.example.com"}
    assert apiserver.get("domains.v1beta1.example.com", "blog")["spec"] == {"host": "blog.example.com"}
