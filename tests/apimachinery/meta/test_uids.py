"""Random identifiers."""

import uuid

from crdkit.apimachinery.meta.uids import new_uid


def test_uids_are_distinct_version_4_uuids():
    uids = {new_uid() for _ in range(1000)}
    assert len(uids) == 1000
    for uid in uids:
        parsed = uuid.UUID(uid)
        assert (str(parsed), parsed.version, parsed.variant) == (uid, 4, uuid.RFC_4122)
