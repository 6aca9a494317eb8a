#!/usr/bin/env python3
"""A second, independent client of rustchat, with `protobuf` as its only dependency.

    rustchat proto > rustchat.fds
    python3 rustchat_client.py --ca keys/cluster.crt --user carol --password-file pw \
        --register send bob < lines
    python3 rustchat_client.py --ca keys/cluster.crt --user bob --password-file pw tail --count 3
    python3 rustchat_client.py --ca keys/cluster.crt --user carol --state carol.json tail
    python3 rustchat_client.py --ca keys/cluster.crt --user carol --state carol.json rooms
    python3 rustchat_client.py --ca keys/cluster.crt --user carol --state carol.json \
        send '#ops' < lines
    python3 rustchat_client.py --ca keys/cluster.crt --user carol --state carol.json \
        send-file '#ops' trace.log
    python3 rustchat_client.py --ca keys/cluster.crt --user carol --state carol.json \
        fetch-file MESSAGE-ID > trace.log

It finds the leader over UDP, checks that it belongs to the cluster whose certificate it has,
follows its redirect, registers or logs in, and then sends the lines of standard input, or prints
what it receives, as one JSON object a message. It joins a room before it writes there. The protocol
is described in proto/client.proto and proto/discovery.proto.
"""

import argparse
import hashlib
import json
import os
import secrets
import socket
import ssl
import struct
import sys
import time
import unicodedata
from datetime import datetime, timezone

from google.protobuf import descriptor_pb2, descriptor_pool, message_factory

VERSION = 1
CHAT = 1
KNOWS_ROOMS = 2  # a feature bit of the Hello; without it, the server sends no rooms
TEXT, NOTE = 1, 2  # kinds of bodies
FILE = int.from_bytes(b"file", "big")  # the kind of a body that sends an upload
HAS_FILES = 1024  # a feature bit of the Welcome
FILE_PART = 256 * 1024
OVERLOADED = 10  # the code of a temporary refusal
MEMBER, OWNER = 2, 4  # roles in a room; a moderator is 3
QUESTION_BYTES = 512
REDIRECTS = 5
SERVER_NAME = "server.rustchat"
# A server drops clients that say nothing for 60 s, and answers each ping.
PING_AFTER = 15
SILENT_FOR = 45


def load_messages(path):
    """The message classes of the descriptor set from `rustchat proto`."""
    files = descriptor_pb2.FileDescriptorSet()
    with open(path, "rb") as f:
        files.ParseFromString(f.read())
    pool = descriptor_pool.DescriptorPool()
    for file in files.file:
        pool.Add(file)

    class Messages:
        def __getattr__(self, name):
            kind = pool.FindMessageTypeByName("rustchat.v1." + name)
            return message_factory.GetMessageClass(kind)

    return Messages()


def discover(pb, port, addresses, seconds=5.0):
    """Finds the leader over UDP. Only the leader answers."""
    sock = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    sock.setsockopt(socket.SOL_SOCKET, socket.SO_BROADCAST, 1)
    sock.settimeout(0.3)
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        nonce = secrets.token_bytes(16)
        question = pb.Question(version=VERSION, nonce=nonce, purpose=1)
        missing = QUESTION_BYTES - question.ByteSize()
        question.padding = bytes(max(missing, 0))
        for address in addresses:
            try:
                sock.sendto(question.SerializeToString(), (address, port))
            except OSError:
                continue
        try:
            data, _ = sock.recvfrom(65536)
        except socket.timeout:
            continue
        answer = pb.Answer.FromString(data)
        if answer.nonce == nonce:
            return answer.leader.host, answer.leader.client
    raise SystemExit("no leader answered on UDP port %d; is a cluster running?" % port)


def trust_in(args):
    """A TLS 1.3 context that accepts only this cluster's servers; None without TLS."""
    if args.insecure_plain:
        return None
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.minimum_version = ssl.TLSVersion.TLSv1_3
    context.load_verify_locations(args.ca)
    return context


def load_state(path):
    """The device ID and token of an earlier run, or a new ID without a token."""
    if path and os.path.exists(path):
        with open(path, encoding="utf-8") as f:
            kept = json.load(f)
        return bytes.fromhex(kept["device"]), bytes.fromhex(kept["token"])
    return secrets.token_bytes(16), b""


def save_state(path, device, token):
    """Stores the device ID and token in a private file: the token replaces the password."""
    if not path:
        return
    new = path + ".new"
    with os.fdopen(os.open(new, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600), "w") as f:
        json.dump({"device": device.hex(), "token": token.hex()}, f)
    os.replace(new, path)


class Refused(SystemExit):
    """Ends the program with the server's reason, unless it is caught."""

    def __init__(self, frame):
        super().__init__("refused: " + (frame.text or "code %d" % frame.code))
        self.is_temporary = frame.code == OVERLOADED


class Connection:
    """Frames over TLS: four bytes of length, big-endian, then one protobuf message."""

    def __init__(self, pb, host, port, trust):
        self.pb = pb
        self.sock = socket.create_connection((host, port), timeout=PING_AFTER)
        self.pings = 0
        self.sent_at = time.monotonic()
        self.live = False  # pings are allowed after the login
        if trust:
            # A certificate names the cluster's servers, and no address.
            self.sock = trust.wrap_socket(self.sock, server_hostname=SERVER_NAME)

    def send(self, **fields):
        data = self.pb.ClientFrame(**fields).SerializeToString()
        self.sock.sendall(struct.pack(">I", len(data)) + data)
        self.sent_at = time.monotonic()

    def receive(self):
        (length,) = struct.unpack(">I", self._exactly(4))
        frame = self.pb.ServerFrame.FromString(self._exactly(length))
        kind = frame.WhichOneof("frame")
        return kind, getattr(frame, kind) if kind else None

    def _exactly(self, count):
        data = b""
        heard = time.monotonic()
        while len(data) < count:
            if self.live and time.monotonic() - self.sent_at >= PING_AFTER:
                self.pings += 1
                self.send(ping=self.pb.Ping(token=self.pings))
            try:
                more = self.sock.recv(count - len(data))
            except socket.timeout:
                if time.monotonic() - heard > SILENT_FOR:
                    raise ConnectionError("the server does not answer") from None
                continue
            if not more:
                raise ConnectionError("the server closed the connection")
            heard = time.monotonic()
            data += more
        return data


class Chat:
    """A logged-in session."""

    def __init__(self, pb, where, args, password):
        self.pb = pb
        self.trust = trust_in(args)
        self.device, self.token = load_state(args.state)
        self.names = {}
        self.conversations = {}
        self.early = []
        self.conn = self._connect(where)
        self._log_in(args, password)
        self.conn.send(resume=pb.Resume())
        self.ready = self._until("ready")
        self.conn.live = True

    def _connect(self, where):
        placed = False
        first = where
        for _ in range(REDIRECTS):
            try:
                conn = Connection(self.pb, *where, self.trust)
            except OSError:
                if not placed:
                    raise
                # The server that redirected keeps a client that comes back as placed.
                conn = Connection(self.pb, *first, self.trust)
            conn.send(hello=self.pb.Hello(
                min=VERSION, max=VERSION, features=KNOWS_ROOMS, purpose=CHAT,
                device=self.device, placed=placed))
            kind, frame = conn.receive()
            if kind == "welcome":
                self.features = frame.features
                return conn
            if kind != "redirect":
                raise SystemExit("the server answered the hello with %s: %s" % (kind, frame))
            where, placed = (frame.to.host, frame.to.client), True
        raise SystemExit("too many redirects")

    def _log_in(self, args, password):
        if self.token:
            self.conn.send(token=self.pb.Token(name=args.user, token=self.token))
        elif password is None:
            raise SystemExit("no token in %s: a password is needed" % args.state)
        elif args.register:
            self.conn.send(register=self.pb.Register(name=args.user, password=password))
        else:
            self.conn.send(login=self.pb.Login(name=args.user, password=password))
        answer = self._until("authenticated")
        self.me = answer.user
        if answer.token:
            save_state(args.state, self.device, answer.token)

    def _until(self, wanted):
        """The next frame of one kind; pushes that arrive first are queued."""
        while True:
            kind, frame = self.conn.receive()
            if kind in ("refused", "upload_refused"):
                raise Refused(frame)
            if kind in ("busy", "go_away"):
                raise SystemExit("the server says %s: try again" % kind)
            if kind == "conversations":
                self._learn(frame)
            if kind == wanted:
                return frame
            if kind in ("push", "ack"):
                self.early.append((kind, frame))

    def _learn(self, frame):
        for conversation in frame.conversations:
            self.conversations[conversation.id] = conversation
            for member in conversation.members:
                self.names[member.user.SerializeToString()] = member.name

    def rooms(self, search=""):
        """The rooms that the user may join or is in, whose names contain a text."""
        after, more = "", True
        while more:
            self.conn.send(rooms=self.pb.Rooms(request=1, search=search, after=after))
            page = self._until("room_list")
            yield from page.rooms
            after, more = page.rooms[-1].title if page.rooms else "", page.more

    def join(self, name):
        """Joins a room, unless the user is in it, and returns its ID."""
        found = [room for room in self.rooms(name) if "#" + room.title == name]
        if not found:
            raise SystemExit("there is no room " + name)
        room = found[0]
        if not MEMBER <= room.room.role <= OWNER:
            action = self.pb.RoomAction(role=self.pb.RoleChange(role=MEMBER))
            self.conn.send(change_room=self.pb.ChangeRoom(request=1, room=room.id, action=action))
            self._until("done")
        return room.id

    def _target(self, to):
        if to.startswith("#"):
            return {"conversation": self.join(to)}
        self.conn.send(lookup=self.pb.Lookup(request=1, name=to))
        return {"user": self._until("found").user}

    def send(self, to, lines):
        """Sends the lines to a user or room; returns when all are committed by a majority."""
        bodies = [self.pb.Body(kind=TEXT, data=line.encode()) for line in lines]
        self._commit(self._target(to), bodies)
        print(json.dumps({"committed": len(lines), "to": to}), flush=True)

    def send_file(self, to, path):
        """Uploads a file, and then sends the message that has it."""
        target = self._target(to)
        upload = secrets.token_bytes(16)
        with open(path, "rb") as f:
            digest = hashlib.sha256()
            for part in iter(lambda: f.read(FILE_PART), b""):
                digest.update(part)
            info = self.pb.FileInfo(
                name=os.path.basename(path), size=f.tell(), sha256=digest.digest())
            # The first part is empty, so a refusal comes before any byte is sent.
            stored, data = 0, b""
            while True:
                part = self.pb.Upload(
                    request=1, id=upload, info=info, offset=stored, data=data, **target)
                stored = self._ask_about_file("uploaded", upload=part).stored
                if stored == info.size:
                    break
                f.seek(stored)
                data = f.read(FILE_PART)
        # A caption would follow the ID. The server adds the line that names the file.
        self._commit(target, [self.pb.Body(kind=FILE, data=upload)])
        print(json.dumps({"committed": 1, "to": to}), flush=True)

    def fetch_file(self, message_id, out):
        """Writes the file of a message, whose ID is as `tail` prints it."""
        origin, device, group, number = message_id.split("-")
        message = self.pb.MessageId(origin=bytes.fromhex(origin), device=bytes.fromhex(device),
                                    group=int(group, 16), number=int(number))
        digest, offset = hashlib.sha256(), 0
        while True:
            wanted = self.pb.FileRange(message=message, offset=offset, length=FILE_PART)
            fetch = self.pb.FetchFile(request=1, range=wanted)
            part = self._ask_about_file("fetched_file", fetch_file=fetch).part
            if not part.data:
                raise SystemExit("this message has no file")
            out.write(part.data)
            digest.update(part.data)
            offset += len(part.data)
            if offset >= part.info.size:
                break
        if digest.digest() != part.info.sha256:
            raise SystemExit("the file does not match its SHA-256")

    def _ask_about_file(self, wanted, **request):
        if not self.features & HAS_FILES:
            raise SystemExit("this server is too old for files")
        while True:
            self.conn.send(**request)
            try:
                return self._until(wanted)
            except Refused as refused:
                if not refused.is_temporary:
                    raise
                time.sleep(0.5)

    def _commit(self, target, bodies):
        first = 1 + max([s.last_number for s in self.ready.sends if s.group == 0] or [0])
        acked, sent = first - 1, first
        while acked < first + len(bodies) - 1:
            window = acked + min(self.ready.window, 512)
            batch = bodies[sent - first:max(window - first + 1, 0)]
            if batch:
                run = self.pb.SendRun(group=0, first_number=sent, bodies=batch, **target)
                self.conn.send(send=self.pb.Send(runs=[run], confirmed=acked))
                sent += len(batch)
            ack = self._next_ack()
            if ack.expected:
                sent = ack.expected
            for outcome in ack.outcomes:
                # Earlier ones were accepted for a room of another cluster, and refused there.
                if outcome.refusal and outcome.first_number >= first:
                    raise SystemExit("message %d was refused: code %d"
                                     % (outcome.first_number, outcome.refusal))
            acked = max(acked, ack.upto)

    def _next_ack(self):
        return self._until("ack")

    def tail(self, count):
        """Prints messages from others: first what is unread, then live."""
        seen = {}
        while count is None or count > 0:
            kind, frame = self.early.pop(0) if self.early else self.conn.receive()
            if kind == "conversations":
                self._learn(frame)
            if kind == "go_away":
                raise SystemExit("the server ends the connection: " + frame.text)
            if kind != "push":
                continue
            for run in self._with_earlier_unread(frame.runs, seen):
                if count is not None and count <= 0:
                    return
                count = self._print_run(run, seen, count)
                last = run.first_seq + len(run.bodies) - 1
                entry = self.pb.MarkEntry(conversation=run.conversation, delivered=last, read=last)
                self.conn.send(mark=self.pb.Mark(marks=[entry]))

    def _with_earlier_unread(self, runs, seen):
        """The server pushes only the end of a room's backlog, so the rest must be fetched."""
        for run in runs:
            conversation = self.conversations.get(run.conversation)
            if conversation and conversation.HasField("room") and run.conversation not in seen:
                first = max(conversation.room.read + 1, conversation.room.visible_from)
                while first < run.first_seq:
                    seqs = {"from": first, "to": run.first_seq - 1}
                    self.conn.send(fetch=self.pb.Fetch(
                        request=1, conversation=run.conversation, **seqs))
                    page = self._until("history")
                    yield from page.runs
                    first = page.to + 1
            yield run

    def _print_run(self, run, seen, count):
        for offset, body in enumerate(run.bodies):
            seq = run.first_seq + offset
            if seq <= seen.get(run.conversation, 0):
                continue
            seen[run.conversation] = seq
            if run.sender == self.me or body.kind == NOTE:  # a note: somebody joined, for example
                continue
            at = datetime.fromtimestamp(run.at_ms / 1000, tz=timezone.utc)
            title = getattr(self.conversations.get(run.conversation), "title", "")
            print(json.dumps({
                "conversation": "%x" % run.conversation,
                "seq": seq,
                "id": "%s-%s-%x-%d" % (
                    run.origin.hex(), run.device.hex(), run.group, run.first_number + offset),
                "from": run.sender_name or self.names.get(run.sender.SerializeToString(), "?"),
                "text": body.data.decode("utf-8", "replace"),
                "at": at.isoformat(timespec="milliseconds").replace("+00:00", "Z"),
                **({"room": "#" + title} if title else {}),
            }), flush=True)
            if count is not None:
                count -= 1
        return count


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--descriptors", default="rustchat.fds")
    parser.add_argument("--user", required=True)
    parser.add_argument("--password-file", help="needed until --state has a token")
    parser.add_argument("--state", metavar="FILE", help="keeps the device and its token")
    parser.add_argument("--register", action="store_true")
    parser.add_argument("--discovery-port", type=int, default=7100)
    parser.add_argument("--ask", action="append", help="address to ask instead of broadcasting")
    trust = parser.add_mutually_exclusive_group(required=True)
    trust.add_argument("--ca", help="the cluster's certificate: keys/cluster.crt")
    trust.add_argument("--insecure-plain", action="store_true", help="no TLS at all")
    parser.add_argument("--server", help="HOST:PORT instead of discovery")
    commands = parser.add_subparsers(dest="command", required=True)
    commands.add_parser("send", help="lines of standard input").add_argument("to")
    send_file = commands.add_parser("send-file")
    send_file.add_argument("to")
    send_file.add_argument("path")
    commands.add_parser("fetch-file", help="to standard output").add_argument("id")
    commands.add_parser("tail").add_argument("--count", type=int)
    commands.add_parser("rooms", help="lists them")
    args = parser.parse_args()

    pb = load_messages(args.descriptors)
    password = None
    if args.password_file:
        with open(args.password_file, encoding="utf-8-sig") as f:
            # Every rustchat client normalizes passwords to NFC.
            password = unicodedata.normalize("NFC", f.readline().rstrip("\r\n"))
    if args.server:
        host, port = args.server.rsplit(":", 1)
        where = host, int(port)
    else:
        where = discover(pb, args.discovery_port, args.ask or ["255.255.255.255", "127.255.255.255"])
    chat = Chat(pb, where, args, password)
    if args.command == "send":
        chat.send(args.to, sys.stdin.read().splitlines())
    elif args.command == "send-file":
        chat.send_file(args.to, args.path)
    elif args.command == "fetch-file":
        chat.fetch_file(args.id, sys.stdout.buffer)
    elif args.command == "rooms":
        for room in chat.rooms():
            print(json.dumps({"room": "#" + room.title, "topic": room.room.topic,
                              "members": room.room.members}))
    else:
        chat.tail(args.count)


if __name__ == "__main__":
    try:
        main()
    except (BrokenPipeError, KeyboardInterrupt):
        os._exit(0)
