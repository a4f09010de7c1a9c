"""Reading trace files, also damaged and foreign ones."""

import json
from pathlib import Path
from typing import Any, Final

import pytest
from hypothesis import given
from hypothesis import strategies as st

from crdkit.apiserver.trace.lines import HEADER, ChangeLine
from crdkit.testing.traces import reading, summary

SECTION: Final = b'{"type":"section","title":"a","time":1}\n'
CREATE: Final = b'{"type":"change","operation":"create","key":"k","object":{"a":1},"time":2}\n'
UPDATE: Final = b'{"type":"change","operation":"update","key":"k","object":{"a":2},"time":3,"later":[]}\n'


def read(tmp_path: Path, content: bytes) -> list[reading.Section]:
    (tmp_path / "trace").write_bytes(content)
    return reading.read(tmp_path / "trace")


def test_change_gets_the_object_of_the_one_before_it(tmp_path: Path) -> None:
    (section,) = read(
        tmp_path, HEADER + SECTION + CREATE + b'{"type":"later"}\n' + UPDATE + b'{"type":"end","time":4}\n'
    )
    assert [change.previous for change in section.of_type(ChangeLine)] == [{}, {"a": 1}]
    assert (section.end, section.is_complete) == (4, True)


def test_unfinished_last_line_is_left_out(tmp_path: Path) -> None:
    sections = read(tmp_path, HEADER + SECTION + CREATE + UPDATE[:30])
    assert len(sections[0].lines) == 1
    assert summary.summarize(sections).omissions == [
        "what happened after the trace was cut off, as when a server is killed"
    ]


def test_each_cut_inside_a_section_is_noticed(tmp_path: Path) -> None:
    section = SECTION + CREATE + b'{"type":"end","time":4}\n'
    content = HEADER + section * 2
    for size in set(range(1, len(content))) - {len(HEADER), len(HEADER + section)}:
        if size < len(HEADER + SECTION):
            with pytest.raises(reading.InvalidTrace, match="cut off before its first section"):
                read(tmp_path, content[:size])
        else:
            expected = [True, False] if size > len(HEADER + section) else [False]
            assert [each.is_complete for each in read(tmp_path, content[:size])] == expected


def test_progress_is_in_mebibytes(tmp_path: Path) -> None:
    (tmp_path / "trace").write_bytes(HEADER + SECTION + (b'{"type":"note"}' + b" " * 700_000 + b"\n") * 3)
    progress: list[int] = []
    reading.read(tmp_path / "trace", progress.append)
    assert progress == [0, 0, 1, 1]


@pytest.mark.parametrize(
    ("content", "message"),
    [
        (b"", "the file is empty"),
        (b'{"kind":"Event"}\n', "is not a trace of crdkit"),
        (HEADER.replace(b"1", b"2"), "reads only traces of version 1"),
        (HEADER + CREATE, "line 2 is damaged: expected a section"),
        (HEADER + SECTION + b"\xff\0\n" + CREATE, "line 3 is damaged: JSON is malformed"),
        (HEADER + SECTION + b"[]\n", "line 3 is damaged: Expected `object`, got `array`"),
        (
            HEADER + SECTION + b'{"type":"request","code":"403"}\n',
            "line 3 is damaged: Expected `int`, got `str` - at `..code`",
        ),
        (HEADER + SECTION + b'{"type":"request","dropped":[1]}\n', "line 3 is damaged: Expected `str`, got `int`"),
        (HEADER + SECTION + b'{"type":"change","object":[]}\n', "line 3 is damaged: Expected `object`"),
        (HEADER + SECTION + b'{"type":"log","lines":["a"]}\n', "line 3 is damaged: times and lines differ"),
        pytest.param(
            HEADER + SECTION + b'{"type":"change","object":' + b'{"a":' * 5000 + b"1" + b"}" * 5001 + b"\n",
            "line 3 is damaged",
            id="deep",
        ),
    ],
)
def test_damaged_or_foreign_file(tmp_path: Path, content: bytes, message: str) -> None:
    with pytest.raises(reading.InvalidTrace, match=message):
        read(tmp_path, content)


FIELDS: Final = (
    "metadata status finalizers deletionTimestamp ownerReferences uid controller conditions containerStatuses state "
    "waiting terminated exitCode reason type involvedObject managedFields fieldsV1"
)
VALUES: Final = st.recursive(
    st.sampled_from([None, True, 1, "Warning", "False"]),
    lambda inner: st.lists(inner, max_size=2) | st.dictionaries(st.sampled_from(FIELDS.split()), inner, max_size=4),
    max_leaves=12,
)


@pytest.mark.slow
@given(st.lists(st.dictionaries(st.sampled_from(["metadata", "status"]), VALUES), min_size=1, max_size=3))
def test_objects_of_any_shape_can_be_summarized(objects: list[dict[str, Any]]) -> None:
    changes = [
        {
            "type": "change",
            "operation": "update",
            "origin": "network",
            "resource": resource,
            "repeats": 99,
            "object": obj,
        }
        for resource in ("pods", "events")
        for obj in objects
    ]
    sections = reading.parse([SECTION, *(json.dumps(change).encode() + b"\n" for change in changes)])
    assert 0 < len(summary.render(summary.summarize(sections))) < summary.MAX_LINES


def test_a_trace_beyond_the_limit_is_rejected_unread(tmp_path: Path) -> None:
    with (tmp_path / "trace").open("wb") as file:
        file.write(HEADER + SECTION)
        file.truncate(reading.MAX_FILE_BYTES + 1)
    progress: list[int] = []
    with pytest.raises(reading.InvalidTrace, match="larger than 512 MiB"):
        reading.read(tmp_path / "trace", progress.append)
    assert progress == []


def test_a_line_beyond_the_limit_is_rejected(tmp_path: Path) -> None:
    with pytest.raises(reading.InvalidTrace, match="line 3 is longer than 32 MiB"):
        read(tmp_path, HEADER + SECTION + b'{"type":"end"}' + b" " * (32 << 20))
