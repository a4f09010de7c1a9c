"""Lists: selectors, pagination, resource versions, tables and the list cache."""

import asyncio
import base64
import json
import weakref
from typing import Any

import pytest

from crdkit.apimachinery.meta import time_slice
from crdkit.apiserver.registry.encoding.serialization import ListItems
from crdkit.apiserver.registry.handlers import listing
from crdkit.apiserver.registry.responses import list_cache
from crdkit.apiserver.registry.responses.list_cache import MAX_BYTES
from crdkit.apiserver.resources.registry import Registry
from crdkit.apiserver.storage.retention import CompactionSchedule
from tests.support.apiserver.registry import MERGE, Api, kiln
from tests.support.threads import threads_of


def names(body: Any) -> list[str]:
    return [item["metadata"]["name"] for item in body["items"]]


async def fill(api: Api, *kilns: str) -> None:
    await api.create_crd()
    for name in kilns:
        await api.request("create", body=kiln(name, metadata={"labels": {"tier": name}}))


async def test_pages_share_one_snapshot(api: Api) -> None:
    await fill(api, "a", "b", "c")
    first = await api.request("list", query="limit=1")
    assert first.body["metadata"]["remainingItemCount"] == 2
    await api.request("delete", "b")
    await api.request("create", body=kiln("bb"))
    rest = await api.request("list", query=f"continue={first.body['metadata']['continue']}")
    assert (names(first.body), names(rest.body)) == (["a"], ["b", "c"])
    assert rest.body["metadata"]["resourceVersion"] == first.body["metadata"]["resourceVersion"]


async def test_continue_token_expires_after_five_minutes(api: Api, monkeypatch: pytest.MonkeyPatch) -> None:
    await fill(api, "a", "b")
    now = 0
    monkeypatch.setattr(api.registry.cache._history, "_schedule", CompactionSchedule(clock=lambda: now))
    token = (await api.request("list", query="limit=1")).body["metadata"]["continue"]
    await api.request("create", body=kiln("c"))
    now = 290
    await api.request("create", body=kiln("d"))
    assert names((await api.request("list", query=f"continue={token}")).body) == ["b"]
    now = 300
    await api.request("create", body=kiln("e"))
    expired = await api.request("list", query=f"continue={token}")
    assert expired.code == 410
    rest = await api.request("list", query=f"continue={expired.body['metadata']['continue']}")
    assert names(rest.body) == ["b", "c", "d", "e"]


async def test_page_with_a_selector_is_filled_to_the_limit(api: Api) -> None:
    await fill(api, *(f"k{number:02}" for number in range(20)))
    first = await api.request("list", query="limit=2&labelSelector=tier+in+(k03,k09,k15)")
    assert names(first.body) == ["k03", "k09"]
    assert "remainingItemCount" not in first.body["metadata"]
    rest = await api.request(
        "list", query=f"limit=2&labelSelector=tier+in+(k03,k09,k15)&continue={first.body['metadata']['continue']}"
    )
    assert (names(rest.body), rest.body["metadata"]["continue"]) == (["k15"], "")


@pytest.mark.parametrize(
    "selector", ["labelSelector=tier+notin+(b{}),tier+in+(b,c)", "fieldSelector=metadata.name=c{}"]
)
async def test_long_selector_is_parsed_in_a_thread(api: Api, monkeypatch: pytest.MonkeyPatch, selector: str) -> None:
    await fill(api, "a", "b", "c")
    threads = threads_of(monkeypatch, listing, "list_options")
    more = "".join(f",metadata.name!=x{number}" if selector[0] == "f" else f",x{number}" for number in range(1000))
    for padding in ("", more):
        assert names((await api.request("list", query=selector.format(padding))).body) == ["c"]
    assert threads == [True, False]


async def test_numeric_parameters_are_parsed_before_selectors(api: Api) -> None:
    await api.create_crd()
    for verb in ("list", "watch", "deletecollection"):
        response = await api.request(verb, query="labelSelector=a+b&fieldSelector=c&limit=few&timeoutSeconds=long")
        assert (response.code, response.message) == (400, 'strconv.ParseInt: parsing "long": invalid syntax')


async def test_an_earlier_state_can_be_listed(api: Api) -> None:
    await fill(api, "a")
    version = (await api.request("list")).body["metadata"]["resourceVersion"]
    await api.request("create", body=kiln("b"))
    exact = await api.request("list", query=f"resourceVersion={version}&resourceVersionMatch=Exact")
    assert names(exact.body) == ["a"]


async def test_unsupported_field_selector_is_rejected(api: Api) -> None:
    await fill(api, "a", "b")
    assert names((await api.request("list", query="fieldSelector=metadata.name%3Db")).body) == ["b"]
    assert (
        await api.request("list", query="fieldSelector=spec.heat%3D1")
    ).message == "field label not supported: spec.heat"


async def test_cached_list_reflects_every_write(api: Api, registry: Registry) -> None:
    await fill(api, "a", "b")
    for _ in range(3):
        assert names((await api.request("list")).body) == ["a", "b"]
    await api.request("create", body=kiln("c"))
    for _ in range(3):
        assert names((await api.request("list")).body) == ["a", "b", "c"]
        assert names((await api.request("list", namespace="")).body) == ["a", "b", "c"]
    await api.request("delete", "a")
    assert names((await api.request("list")).body) == ["b", "c"]
    assert names((await api.request("list", namespace="")).body) == ["b", "c"]
    assert names((await api.request("list", namespace="kube-system")).body) == []


@pytest.mark.slow
async def test_write_only_reencodes_its_chunk(api: Api, monkeypatch: pytest.MonkeyPatch) -> None:
    await fill(api, *(f"k{number:03}" for number in range(300)))
    await api.request("list")
    encoded: list[int] = []

    class RecordingChunk(list_cache._EncodedChunk):
        def __init__(self, items: ListItems) -> None:
            super().__init__(items)
            encoded.append(self.size)

    monkeypatch.setattr(list_cache, "_EncodedChunk", RecordingChunk)
    whole = sum(len(json.dumps(item)) for item in (await api.request("list", query="resourceVersion=0")).body["items"])
    assert encoded == []
    for name in ("k000", "k150", "k299"):
        await api.request("patch", name, {"spec": {"heat": 1}}, type=MERGE)
        await api.request("list", query="resourceVersion=0&limit=10")
    assert len(encoded) == 3
    assert max(encoded) < whole / 4


@pytest.mark.slow
async def test_invalidated_chunks_are_freed(api: Api, registry: Registry) -> None:
    await fill(api, *(f"k{number:03}" for number in range(300)))
    for _ in range(2):
        await api.request("list")
    cached, size = [reference() for reference in registry.store.lists._sizes], registry.store.lists.size
    assert size == sum(chunk.size for chunk in cached if chunk is not None)
    references = [weakref.ref(chunk) for chunk in cached if chunk is not None and len(chunk.source.entries)]
    del cached
    for number in range(300):
        await api.request("patch", f"k{number:03}", {"spec": {"heat": number}}, type=MERGE)
    assert [reference() for reference in references] == [None] * len(references)
    await api.request("list")
    assert registry.store.lists.size == sum(registry.store.lists._sizes.values()) < size * 1.5


@pytest.mark.slow
async def test_large_list_is_the_same_whole_selected_or_paged(api: Api, registry: Registry) -> None:
    """Covers cached, invalidated and uncached chunks."""
    await api.create_crd(schema={"type": "object", "x-kubernetes-preserve-unknown-fields": True})
    padding = "x" * 40_000
    for number in range(150):
        await api.request("create", body=kiln(f"k{number:03}", spec={"text": padding}))
    expected = [(await api.request("get", f"k{number:03}")).body for number in range(150)]
    for number in (7, 8, 149):
        assert (await api.request("list")).body["items"] == expected
        assert (await api.request("list", query="labelSelector=!none")).body["items"] == expected
        paged: list[Any] = []
        token = ""
        while len(paged) < 150:
            page = (await api.request("list", query=f"limit=40&continue={token}")).body
            paged += page["items"]
            token = page["metadata"]["continue"]
            assert page["metadata"].get("remainingItemCount", 0) == 150 - len(paged)
        assert paged == expected
        assert token == ""
        expected[number] = (await api.request("patch", f"k{number:03}", {"spec": {"heat": number}}, type=MERGE)).body
    assert registry.store.lists.size <= MAX_BYTES


async def create_crd_with_column(api: Api, column: dict[str, str]) -> None:
    schema = {"type": "object", "x-kubernetes-preserve-unknown-fields": True}
    version = {
        "name": "v1",
        "served": True,
        "storage": True,
        "schema": {"openAPIV3Schema": schema},
        "additionalPrinterColumns": [column],
    }
    await api.create_crd(versions=[version])


async def test_table_has_the_printer_columns(api: Api) -> None:
    column = {"name": "Heat", "type": "integer", "jsonPath": ".spec.heat"}
    await create_crd_with_column(api, column)
    await api.request("create", body=kiln(spec={"heat": 7.9}))
    table = (await api.request("list", form=("Table", "v1"))).body
    assert [header["name"] for header in table["columnDefinitions"]] == ["Name", "Heat"]
    assert [row["cells"] for row in table["rows"]] == [["a", 7]]
    assert table["rows"][0]["object"]["kind"] == "PartialObjectMetadata"


async def test_continue_token_cannot_escape_its_prefix(api: Api) -> None:
    await fill(api, "a")
    response = await api.request("list", query="continue=eyJ2IjoibWV0YS5rOHMuaW8vdjEiLCJydiI6MTAsInN0YXJ0IjoiLi4vYSJ9")
    assert (response.code, response.message) == (400, "invalid continue token: continue key is not valid: ../a")


@pytest.mark.parametrize(
    ("token", "message"),
    [
        ("[]", "json: cannot unmarshal array into Go value of type storage.continueToken"),
        ("null", "server does not recognize this encoded version "),
        ('{"rv": "1"}', "json: cannot unmarshal string into Go struct field continueToken.rv of type int64"),
        ('{"rv": 1.5}', "json: cannot unmarshal number 1.5 into Go struct field continueToken.rv of type int64"),
        ('{"v": 5}', "json: cannot unmarshal number into Go struct field continueToken.v of type string"),
    ],
)
async def test_malformed_continue_token(api: Api, token: str, message: str) -> None:
    await api.create_crd()
    response = await api.request(
        "list", query="continue=" + base64.urlsafe_b64encode(token.encode()).decode().rstrip("=")
    )
    assert (response.code, response.message) == (400, f"invalid continue token: continue key is not valid: {message}")


@pytest.mark.parametrize(
    ("timestamp", "cell"), [("", "<unknown>"), ("null", "<unknown>"), ("0", "<invalid>"), (5, None)]
)
async def test_date_column_with_invalid_values(api: Api, timestamp: Any, cell: Any) -> None:
    column = {"name": "When", "type": "date", "jsonPath": ".spec.when"}
    await create_crd_with_column(api, column)
    await api.request("create", body=kiln(spec={"when": timestamp}))
    table = await api.request("get", "a", form=("Table", "v1"))
    assert table.body["rows"][0]["cells"] == ["a", cell]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("query", "kind"),
    [
        ("labelSelector=absent", ""),
        ("fieldSelector=metadata.name=x", ""),
        ("", "Table"),
        ("", "PartialObjectMetadataList"),
    ],
)
async def test_list_yields_to_other_tasks_between_objects(api, monkeypatch, query, kind):
    await fill(api, *(f"k{number}" for number in range(20)))
    monkeypatch.setattr(time_slice, "SLICE_SECONDS", 0)
    task = asyncio.create_task(api.request("list", query=query, form=(kind, "v1")))
    for _ in range(20):
        await asyncio.sleep(0)
    assert not task.done()
    assert (await task).code == 200


async def test_size_of_a_table_row_is_bounded(api):
    columns = [{"name": f"C{number}", "type": "string", "jsonPath": ".spec"} for number in range(100)]
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    await api.create_crd(
        versions=[
            {"name": "v1", "served": True, "storage": True, "schema": schema, "additionalPrinterColumns": columns}
        ]
    )
    await api.request("create", body=kiln(spec="x" * 100_000))
    cells = (await api.request("list", form=("Table", "v1"))).body["rows"][0]["cells"]
    assert [len(cell) for cell in cells if cell] == [1, 100_000, 100_000]


@pytest.mark.parametrize(
    ("path", "cell"), [(".spec.manager", None), ("..manager", "ann"), (".metadata.managedFields[0].manager", "ann")]
)
async def test_table_rows_have_the_managed_fields(api: Api, path: str, cell: str | None) -> None:
    await create_crd_with_column(api, {"name": "Manager", "type": "string", "jsonPath": path})
    body = kiln(spec={"a": 1, "managedFields": [], "name": "b"})
    body["metadata"]["annotations"] = {"a": ',"managedFields":[],"name":', "managedFields": "[]", "name": "c"}
    created = await api.request("create", body=body, query="fieldManager=ann")
    (row,) = (await api.request("list", form=("Table", "v1"))).body["rows"]
    assert (row["cells"], row["object"]["metadata"]) == (["a", cell], created.body["metadata"])
    cleared = await api.request("update", "a", {**body, "metadata": created.body["metadata"] | {"managedFields": [{}]}})
    (row,) = (await api.request("list", form=("Table", "v1"))).body["rows"]
    assert row["object"]["metadata"] == cleared.body["metadata"]
