"""A program's packet gets a kind and a short text, although its format is unknown."""

import pickle

import pytest

from ringscope.peers.programs.packet import Packet, kind_of


@pytest.mark.parametrize(
    ("protocol", "data", "kind"),
    [
        ("data", b"PING", "tcp"),
        ("ack", b"", "tcp-ack"),
        ("refused", b"", "udp-refused"),
        ("udp", b"PING 7", "ping"),
        ("udp", b'{"from": 1, "type": "Join"}', "join"),
        ("udp", pickle.dumps({"cmd": "leave"}), "leave"),
        ("udp", b"host.example.org", "udp"),
        ("udp", bytes(200) + b'"type": "join"', "udp"),
    ],
)
def test_the_kind_of_a_datagram_is_its_type_field_or_its_first_word(protocol, data, kind):
    assert kind_of((protocol, 7, 8, data, ())) == kind


@pytest.mark.parametrize(
    ("data", "location", "text", "details"),
    [
        (b"1\n 2", "a.py:3", "udp(1 2, sent by a.py:3)", "udp(port 7 to 8: 1 2, sent by a.py:3)"),
        (b"", "", "udp()", "udp(port 7 to 8)"),
        (b"\0\1", "", "udp(2 bytes)", "udp(port 7 to 8: 2 bytes)"),
        (b"\xff1", "", "udp(2 bytes)", "udp(port 7 to 8: 2 bytes)"),
        (b"1".ljust(60), "", "udp(1)", "udp(port 7 to 8: 1)"),
        (b"1".ljust(61), "", "udp(1…)", "udp(port 7 to 8: 1)"),
    ],
)
def test_a_packet_shows_printable_data_or_else_its_size(data, location, text, details):
    packet = Packet(("udp", 7, 8, data, ()), location, 0)
    assert (packet.text(), packet.details()) == (text, details)
    assert packet.fields() == {"from_port": 7, "port": 8, "data": data}
