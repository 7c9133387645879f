"""Wrap a program's UDP or TCP packet as an EmulNet message."""

import re
from typing import Any

from ringscope.peers.programs.incarnation import RawPacket
from ringscope.peers.python.values import NodeMessage, shorten

#: The kind of a packet that is only an acknowledgement. Explanations omit these.
BARE_ACK = "tcp-ack"
#: Matches the value of a field such as `"type"` in JSON or in a pickle, or else a leading word.
_KIND = re.compile(
    rb"(?is).*?(?:type|kind|cmd|command|action)(?:['\"]: ?['\"]|\x94\x8c.)([a-z][a-z_-]{1,19})"
    rb"|\W{0,2}([a-z][a-z_]{2,19})(?![\w.-])"
)


def kind_of(raw: RawPacket) -> str:
    """Return a packet's message kind, such as "tcp-ack". For UDP, guess it from the data."""
    protocol, _, _, data, _ = raw
    if protocol == "refused":
        return "udp-refused"
    if protocol != "udp":
        return "tcp" if protocol == "data" else f"tcp-{protocol}"
    found = _KIND.match(data[:200])
    return (found[1] or found[2]).decode().lower() if found else "udp"


class Packet(NodeMessage):
    """A UDP or TCP packet of a program, as a message on the simulated network.

    `raw` is the packet as the peers see it. `location` is the "file:line" that sent it, or "".
    """

    __slots__ = ("location", "raw")

    def __init__(self, raw: RawPacket, location: str, transaction: int) -> None:
        super().__init__(kind_of(raw), (), transaction, raw[3])
        self.raw = raw
        self.location = location

    def fields(self) -> dict[str, Any]:
        """Return the packet's source port, destination port and data."""
        return {"from_port": self.raw[1], "port": self.raw[2], "data": self.body}

    def details(self) -> str:
        """Format the packet like `text`, but with its ports and more of its data."""
        return self._text(f"port {self.raw[1]} to {self.raw[2]}: {self._data(400)}".strip(": "))

    def text(self) -> str:
        """Format the packet briefly, as in `ping(PING 7, sent by node.py:88)`."""
        return self._text(shorten(self._data(60)))

    def _text(self, content: str) -> str:
        parts = [content] if content else []
        if self.location:
            parts.append(f"sent by {self.location}")
        return f"{self.kind}({', '.join(parts)})"

    def _data(self, max_bytes: int) -> str:
        text = " ".join(self.body[:max_bytes].decode(errors="replace").split())
        if not text.isprintable() or "\ufffd" in text[:-1]:
            return f"{len(self.body):,} bytes"
        return f"{text}…" if len(self.body) > max_bytes else text
