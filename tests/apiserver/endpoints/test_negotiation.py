"""Accept, Content-Type, Accept-Encoding and pretty printing."""

import pytest

from crdkit.apimachinery.meta.status import StatusError
from crdkit.apiserver.endpoints import negotiation
from crdkit.apiserver.endpoints.negotiation import Media
from crdkit.apiserver.registry.request import OBJECT_FORMAT, Query, ResponseFormat

JSON, YAML = "application/json", "application/yaml"
TYPES = "application/json, application/yaml, application/vnd.kubernetes.protobuf"
META = "g=meta.k8s.io"


@pytest.mark.parametrize(
    ("accept", "expected"),
    [
        ("", JSON),
        ("*/*", JSON),
        ("*", JSON),
        ("application/*", JSON),
        ("application/yaml;q=0.3, application/json;q=0.9", JSON),
        ("application/json;q=0.3, application/yaml;q=0.9", YAML),
        ("application/yaml, application/json", YAML),
        ("text/html, application/xhtml+xml, application/xml;q=0.9, */*;q=0.8", JSON),
        ("*/*, application/yaml", YAML),
        ("application/json;q=0", JSON),
        ("application/json;charset=utf-8", JSON),
        ("application/json;export=1", JSON),
        ("application/json;sv=v1", JSON),
        ("application/vnd.kubernetes.protobuf, application/json", JSON),
        ("application/json;as=Table;v=v7;g=meta.k8s.io, application/yaml", YAML),
        ("nonsense, application/yaml", YAML),
    ],
)
def test_most_preferred_media_type_is_chosen(accept: str, expected: str) -> None:
    assert negotiation.for_objects(accept) == Media(expected)


@pytest.mark.parametrize(
    "accept",
    [
        "text/html",
        "nonsense",
        "application/vnd.kubernetes.protobuf",
        "application/json;sv=v2",
        "application/json;stream=odd",
        f"application/json;as=Nonsense;{META};v=v1",
        f"application/json;as=Table;{META};v=v3",
        f"application/json;as=table;{META};v=v1",
        f"application/json;as=Table;{META}",
        "application/json;v=v1",
    ],
)
def test_unavailable_media_type_returns_406(accept: str) -> None:
    with pytest.raises(StatusError) as error:
        negotiation.for_objects(accept)
    assert error.value.status == {
        "kind": "Status",
        "apiVersion": "v1",
        "metadata": {},
        "status": "Failure",
        "message": f"only the following media types are accepted: {TYPES}",
        "reason": "NotAcceptable",
        "code": 406,
    }


@pytest.mark.parametrize(
    ("accept", "form"),
    [
        (f"application/json;as=Table;v=v1;{META}", ResponseFormat("Table", "v1")),
        (
            f"application/json;as=Table;v=v1;{META},application/json;as=Table;v=v1beta1;{META},application/json",
            ResponseFormat("Table", "v1"),
        ),
        (
            f"application/json;as=PartialObjectMetadataList;v=v1beta1;{META}",
            ResponseFormat("PartialObjectMetadataList", "v1beta1"),
        ),
        (f"application/json;AS=Table;v=v1;{META}", None),
        (f"application/json;AS=Table;{META}", None),
        ("application/json", OBJECT_FORMAT),
    ],
)
def test_parameters_select_the_response_format(accept: str, form: ResponseFormat | None) -> None:
    if form is None:
        with pytest.raises(StatusError):
            negotiation.for_objects(accept)
    else:
        assert negotiation.for_objects(accept).response_format == form


def test_a_watch_cannot_be_yaml() -> None:
    with pytest.raises(StatusError) as error:
        negotiation.stream_type(negotiation.for_objects(YAML))
    assert str(error.value) == (
        "only the following media types are accepted: application/json;stream=watch, application/vnd.kubernetes.protobuf;stream=watch"
    )
    assert negotiation.stream_type(negotiation.for_objects("application/json;stream=watch")) == JSON


def test_errors_fall_back_to_json() -> None:
    assert negotiation.for_error(YAML).type == YAML
    assert negotiation.for_error("text/html") == Media(JSON, pretty=True)
    assert negotiation.for_error(f"application/json;as=Table;v=v1;{META},application/json") == Media(JSON)


@pytest.mark.parametrize(
    ("content_type", "expected"),
    [
        ("", JSON),
        ("application/json", JSON),
        ("Application/JSON; charset=utf-8", JSON),
        ("application/yaml", YAML),
        ("application/json;", JSON),
    ],
)
def test_content_type_is_parsed_leniently(content_type: str, expected: str) -> None:
    assert negotiation.check_body_type(content_type) == expected


@pytest.mark.parametrize(
    "content_type", ["text/plain", "application/json;x", "application/json; a=1; a=2", "application/x-yaml", ";"]
)
def test_unknown_content_type_returns_415(content_type: str) -> None:
    with pytest.raises(StatusError) as error:
        negotiation.check_body_type(content_type)
    assert error.value.code == 415
    assert (
        str(error.value) == f"the body of the request was in an unknown format - accepted media types include: {TYPES}"
    )


@pytest.mark.parametrize(
    ("query", "accept", "agent", "expected"),
    [
        ({}, JSON, "kubectl/v1", False),
        ({}, JSON, "curl/8.5.0", True),
        ({}, JSON, "Curl/1", False),
        ({}, JSON, "Wget/1.21", True),
        ({}, JSON, "Mozilla/5.0 (X11)", True),
        ({"pretty": ["true"]}, JSON, "", True),
        ({"pretty": [""]}, JSON, "", False),
        ({"pretty": ["odd"]}, JSON, "", False),
        ({"pretty": ["0"]}, JSON, "curl/8", False),
        ({}, "application/json;pretty=1", "", True),
    ],
)
def test_pretty_printing(query: dict[str, list[str]], accept: str, agent: str, expected: bool) -> None:
    assert negotiation.wants_indentation(Query(query), negotiation.for_objects(accept), agent) is expected


@pytest.mark.parametrize(
    ("header", "expected"),
    [("gzip", True), ("br, gzip", True), ("br;q=1.0, gzip;q=0.8", False), ("*", False), ("GZIP", False), ("", False)],
)
def test_gzip_must_be_listed_without_parameters(header: str, expected: bool) -> None:
    assert negotiation.wants_gzip(header) is expected


def test_excess_accept_clauses_are_ignored() -> None:
    header = ",".join(f"text/x;q=0.{number:06}" for number in range(40_000))
    assert len(negotiation.parse_accept(header)) == negotiation.MAX_CLAUSES
