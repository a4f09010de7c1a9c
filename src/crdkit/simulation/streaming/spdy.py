"""The part of SPDY/3.1 that Kubernetes clients use: the client opens streams, and there is no flow control.

kubectl runs port-forward over SPDY even inside a WebSocket, and many Go programs use it for exec.
See https://www.chromium.org/spdy/spdy-protocol/spdy-protocol-draft3-1/.
"""

import struct
import zlib
from collections.abc import AsyncIterator
from functools import partial
from typing import Final

from crdkit.simulation.kubelet.script import Stream
from crdkit.simulation.streaming.channels import CHUNK_BYTES, Channel

MAX_STREAMS: Final = 512
_MAX_CONTROL_BYTES: Final = 16 * 1024
_CONTROL: Final = 0x80030000
_SYN_STREAM, _SYN_REPLY, _RST_STREAM, _PING = (_CONTROL + number for number in (1, 2, 3, 6))
_FIN: Final = 1

_WORDS: Final = (
    "options,head,post,put,delete,trace,accept,accept-charset,accept-encoding,accept-language,accept-ranges,age,allow,"
    "authorization,cache-control,connection,content-base,content-encoding,content-language,content-length,"
    "content-location,content-md5,content-range,content-type,date,etag,expect,expires,from,host,if-match,"
    "if-modified-since,if-none-match,if-range,if-unmodified-since,last-modified,location,max-forwards,pragma,"
    "proxy-authenticate,proxy-authorization,range,referer,retry-after,server,te,trailer,transfer-encoding,upgrade,"
    "user-agent,vary,via,warning,www-authenticate,method,get,status,200 OK,version,HTTP/1.1,url,public,set-cookie,"
    "keep-alive,origin"
)
DICTIONARY: Final = b"".join(struct.pack("!I", len(word)) + word for word in _WORDS.encode().split(b",")) + (
    b"100101201202205206300302303304305306307402405406407408409410411412413414415416417502504505"
    b"203 Non-Authoritative Information204 No Content301 Moved Permanently400 Bad Request401 Unauthorized"
    b"403 Forbidden404 Not Found500 Internal Server Error501 Not Implemented503 Service Unavailable"
    b"Jan Feb Mar Apr May Jun Jul Aug Sept Oct Nov Dec 00:00:00 Mon, Tue, Wed, Thu, Fri, Sat, Sun, GMT"
    b"chunked,text/html,image/png,image/jpg,image/gif,application/xml,application/xhtml+xml,text/plain,"
    b"text/javascript,publicprivatemax-age=gzip,deflate,sdchcharset=utf-8charset=iso-8859-1,utf-,*,enq=0."
)
"""The zlib dictionary for headers that the protocol prescribes."""


class Session:
    """The server's side of a SPDY connection over a byte stream."""

    def __init__(self, transport: Stream) -> None:
        self._transport = transport
        self._buffer = b""
        self._channels: dict[int, Channel] = {}
        self._inflater, self._deflater = zlib.decompressobj(zdict=DICTIONARY), zlib.compressobj(zdict=DICTIONARY)

    async def streams(self) -> AsyncIterator[tuple[dict[str, str], Channel]]:
        """Yield the headers and the channel of each stream that the client opens, and meanwhile deliver its data.

        Raises `ConnectionError` when the client disconnects or violates the protocol.
        """
        while True:
            kind, rest = struct.unpack("!II", await self._read(8))
            length, is_last = rest & 0xFFFFFF, bool(rest >> 24 & _FIN)
            if kind < _CONTROL:
                await self._deliver(kind, length, is_last=is_last)
                continue
            if not 4 <= length <= _MAX_CONTROL_BYTES:
                raise ConnectionAbortedError("a SPDY control frame has an invalid length")
            payload = await self._read(length)
            number = int.from_bytes(payload[:4])
            if kind == _SYN_STREAM:
                yield self._parse_headers(payload[10:]), await self._open(number)
            elif kind == _RST_STREAM and (channel := self._channels.pop(number, None)):
                channel.stop_reading()
            elif kind == _PING:
                await self._send(_PING, payload)

    async def _read(self, count: int) -> bytes:
        while len(self._buffer) < count:
            if not (data := await self._transport.read()):
                raise ConnectionResetError("the client has disconnected")
            self._buffer += data
        data, self._buffer = self._buffer[:count], self._buffer[count:]
        return data

    async def _deliver(self, number: int, length: int, *, is_last: bool) -> None:
        for start in range(0, length, CHUNK_BYTES):
            data = await self._read(min(CHUNK_BYTES, length - start))
            if channel := self._channels.get(number):
                await channel.receive(data)
        if is_last and (channel := self._channels.get(number)):
            await channel.receive(b"")

    def _parse_headers(self, compressed: bytes) -> dict[str, str]:
        try:
            block = self._inflater.decompress(compressed, _MAX_CONTROL_BYTES)[4:]
        except zlib.error as error:
            raise ConnectionAbortedError("SPDY headers are malformed") from error
        strings = []
        while block:
            end = 4 + int.from_bytes(block[:4])
            strings.append(block[4:end].decode(errors="replace"))
            block = block[end:]
        return {name.lower(): value for name, value in zip(strings[::2], strings[1::2], strict=False)}

    async def _open(self, number: int) -> Channel:
        if len(self._channels) >= MAX_STREAMS or number in self._channels or not 0 < number < 2**31:
            raise ConnectionAbortedError("the client has opened too many SPDY streams, or an invalid one")
        channel = self._channels[number] = Channel(partial(self._send_data, number))
        no_headers = self._deflater.compress(bytes(4)) + self._deflater.flush(zlib.Z_SYNC_FLUSH)
        await self._send(_SYN_REPLY, number.to_bytes(4) + no_headers)
        return channel

    async def _send_data(self, number: int, data: bytes) -> None:
        if not data:
            self._channels.pop(number, None)
        await self._send(number, data, flags=0 if data else _FIN)

    async def _send(self, kind: int, payload: bytes, flags: int = 0) -> None:
        await self._transport.write(struct.pack("!II", kind, flags << 24 | len(payload)) + payload)
