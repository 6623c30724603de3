"""Makes a server on loopback seem far away: a proxy that delays every byte in both directions.

Usage: distance.py PORT SERVER_PORT ROUND_TRIP_MS

The proxy needs no root. It delays every client alike, also a client in the server's own region. Jepsen's
network (jepsen/network.py) has real links between regions instead."""

import asyncio
import collections
import socket
import sys


class End(asyncio.Protocol):
    """One socket. What it receives is written to the other socket after the delay, and so is its end."""

    def __init__(self, one_way_s, other=None):
        self.one_way_s, self.other = one_way_s, other
        self.transport = None
        self.under_way = collections.deque()

    def connection_made(self, transport):
        self.transport = transport

    def data_received(self, data):
        self.under_way.append(data)
        asyncio.get_running_loop().call_later(self.one_way_s, self.deliver)

    def connection_lost(self, _):
        self.data_received(None)

    def deliver(self):
        data = self.under_way.popleft()
        if data is None:
            self.other.transport.close()
        elif not self.other.transport.is_closing():
            self.other.transport.write(data)


async def carry(client, server_port, one_way_s):
    loop = asyncio.get_running_loop()
    await asyncio.sleep(2 * one_way_s)  # TCP's handshake
    near = End(one_way_s)
    try:
        _, near.other = await loop.create_connection(lambda: End(one_way_s, near), "127.0.0.1", server_port)
        await loop.connect_accepted_socket(lambda: near, client)
    except OSError:
        client.close()


async def serve(port, server_port, round_trip_ms):
    listener = socket.create_server(("127.0.0.1", port), backlog=256)
    listener.setblocking(False)
    async with asyncio.TaskGroup() as connections:
        while True:
            client, _ = await asyncio.get_running_loop().sock_accept(listener)
            client.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            connections.create_task(carry(client, server_port, round_trip_ms / 2000))


if __name__ == "__main__":
    asyncio.run(serve(*map(int, sys.argv[1:])))
