"""The cluster's DNS records and responses, and the files that lead a program to them."""

from collections.abc import Iterator

import dns.flags
import dns.message
import dns.rcode
import pytest

from crdkit.simulation.programs.network.dns_messages import respond
from crdkit.simulation.programs.network.records import Record, Records
from crdkit.simulation.programs.network.resolver_files import files_of
from crdkit.testing import Server
from tests.support.simulation.programs import Object, pod, resource, service, shell, workload

DOMAIN = "default.svc.cluster.local"


@pytest.fixture(scope="module")
def records() -> Iterator[Records]:
    """Provide the records of a cluster with simulated pods, which does not change any more."""
    container = {"name": "main", "image": "app"}
    with Server(simulate=True) as server:
        server.simulation.behave("unready", labels={"app": "down"})
        server.apply([service("db", clusterIP="None"), workload("db", container, "StatefulSet")])
        server.wait_for("StatefulSet", "db", lambda found: found["status"]["readyReplicas"] == 1)
        server.apply([service("down", clusterIP="None"), workload("down", container, "StatefulSet")])
        server.apply(service("web", clusterIP="10.0.0.80"))
        for name, target in (("alias", "git.example"), ("loop", f"loop.{DOMAIN}")):
            server.apply(resource("Service", name, spec={"type": "ExternalName", "externalName": target}))
        server.simulation.advance(0)
        simulation = server._backend.simulation
        assert simulation is not None
        yield Records(simulation.cluster().environment.informers, {"git.example": "240.2.0.1"})


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "record_type", "expected"),
    [
        (f"WEB.{DOMAIN}", "A", ["10.0.0.80"]),
        (f"web.{DOMAIN}", "AAAA", []),
        (f"_http._tcp.web.{DOMAIN}", "SRV", [f"0 100 80 web.{DOMAIN}."]),
        (f"_other._tcp.web.{DOMAIN}", "SRV", None),
        ("web.other.svc.cluster.local", "A", None),
        (f"db.{DOMAIN}", "A", ["240.128.0.1"]),
        (f"db.{DOMAIN}", "SRV", [f"0 100 8080 db-0.db.{DOMAIN}."]),
        (f"db-0.db.{DOMAIN}", "A", ["240.128.0.1"]),
        (f"db-1.db.{DOMAIN}", "A", None),
        (f"down.{DOMAIN}", "A", None),
        (f"down-0.down.{DOMAIN}", "A", None),
        ("240-128-0-1.default.pod.cluster.local", "A", ["240.128.0.1"]),
        ("240-128-0.default.pod.cluster.local", "A", None),
        ("80.0.0.10.in-addr.arpa", "PTR", [f"web.{DOMAIN}."]),
        ("1.0.128.240.in-addr.arpa", "PTR", [f"db-0.db.{DOMAIN}."]),
        (f"alias.{DOMAIN}", "A", ["git.example.", "240.2.0.1"]),
        (f"alias.{DOMAIN}", "CNAME", ["git.example."]),
        (f"loop.{DOMAIN}", "A", [f"loop.{DOMAIN}."]),
        ("example.com", "A", None),
    ],
)
def test_query(records: Records, name: str, record_type: str, expected: list[str] | None) -> None:
    query = dns.message.make_query(name, record_type).to_wire()
    response = dns.message.from_wire(respond(query, records.lookup, over_tcp=False))
    assert response.rcode() == (dns.rcode.NXDOMAIN if expected is None else dns.rcode.NOERROR)
    assert [str(data) for record_set in response.answer for data in record_set] == (expected or [])


@pytest.mark.parametrize("over_tcp", [False, True])
def test_large_response_needs_tcp(over_tcp: bool) -> None:
    many = [Record("A", f"240.128.0.{number}") for number in range(100)]
    query = dns.message.make_query("many", "A").to_wire()
    response = dns.message.from_wire(respond(query, lambda _: many, over_tcp=over_tcp))
    assert bool(response.flags & dns.flags.TC) != over_tcp


@pytest.mark.parametrize("query", [b"", b"\xff" * 40])
def test_malformed_query_gets_no_response(query: bytes) -> None:
    assert respond(query, lambda _: [], over_tcp=False) == b""


@pytest.mark.parametrize(
    ("spec", "expected"),
    [
        ({}, f"nameserver 169.254.1.1\nsearch {DOMAIN} svc.cluster.local cluster.local\noptions ndots:5\n"),
        ({"hostNetwork": True}, "nameserver 169.254.1.1\n"),
        (
            {"dnsPolicy": "None", "dnsConfig": {"nameservers": ["192.0.2.1"], "options": [{"name": "edns0"}]}},
            "nameserver 192.0.2.1\noptions edns0\n",
        ),
    ],
)
def test_resolver_configuration(spec: Object, expected: str) -> None:
    assert files(spec)["resolv.conf"] == expected


def test_hosts() -> None:
    lines = files({"subdomain": "db", "hostAliases": [{"ip": "192.0.2.1", "hostnames": ["a", "b"]}]})["hosts"]
    assert lines.splitlines()[2:] == [f"240.128.0.1 app.db.{DOMAIN} app", "192.0.2.1 a b", "240.2.0.1 git.example"]


def files(spec: Object) -> dict[str, str]:
    obj = pod(shell(""), **{"dnsPolicy": "ClusterFirst"} | spec)
    obj["metadata"]["namespace"] = "default"
    return files_of(obj, "app", "240.128.0.1", {"git.example": "240.2.0.1", "localhost": "127.0.0.1"})
