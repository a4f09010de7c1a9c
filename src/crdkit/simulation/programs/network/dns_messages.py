"""Responds to a DNS query (RFC 1035) from the records of a cluster."""

from collections.abc import Callable
from typing import Final

import dns.exception
import dns.flags
import dns.message
import dns.name
import dns.rcode
import dns.rdatatype
import dns.rrset

from crdkit.simulation.programs.network.records import Record

_TTL_SECONDS: Final = 1
_MAX_ALIASES: Final = 8
_MAX_RECORDS: Final = 500
_MIN_UDP_BYTES: Final = 512
_MAX_TCP_BYTES: Final = 65535


def respond(query: bytes, lookup: Callable[[str], list[Record]], *, over_tcp: bool) -> bytes:
    """Return the response to a query, or empty bytes if it is malformed."""
    try:
        request = dns.message.from_wire(query)
        response = dns.message.make_response(request, recursion_available=True)
        response.flags |= dns.flags.AA
        for question in request.question[:1]:
            _add_records(response, question.name, dns.rdatatype.to_text(question.rdtype), lookup)
        max_size = _MAX_TCP_BYTES if over_tcp else max(request.payload, _MIN_UDP_BYTES)
        return response.to_wire(max_size=max_size, prefer_truncation=True)
    except dns.exception.DNSException:
        return b""


def _add_records(
    response: dns.message.Message, name: dns.name.Name, record_type: str, lookup: Callable[[str], list[Record]]
) -> None:
    for _ in range(_MAX_ALIASES):
        records = lookup(name.to_text(omit_final_dot=True).lower())
        if not records:
            response.set_rcode(dns.rcode.NXDOMAIN)
            return
        is_alias = records[0].record_type == "CNAME"
        wanted = "CNAME" if is_alias else record_type
        if data := [record.data for record in records if record.record_type == wanted]:
            response.answer.append(dns.rrset.from_text_list(name, _TTL_SECONDS, "IN", wanted, data[:_MAX_RECORDS]))
        if not is_alias or record_type == "CNAME":
            return
        name = dns.name.from_text(records[0].data)
