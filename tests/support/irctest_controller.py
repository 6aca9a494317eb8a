"""Lets irctest (https://github.com/progval/irctest) start rustchat. `irctest` here runs it.

This module is the controller, and a pytest plugin that marks the tests in irctest_failures.txt as
expected failures. irctest's clients differ from real ones in two ways, which the controller makes
up for: most of them have no account, and they do not answer PING.
"""

import fnmatch
import json
import os
import re
import socket
import subprocess
import time
from pathlib import Path

import pytest
from irctest.basecontrollers import BaseServerController, DirectoryBasedController
from irctest.client_mock import ClientMock
from irctest.runner import NotImplementedByController
from irctest.specifications import Capabilities, OptionalBehaviors

PROJECT = Path(__file__).resolve().parents[2]
PROGRAM = os.environ.get("IRCTEST_RUSTCHAT", PROJECT / "target/debug/rustchat")
PASSWORD = "no-secret"
CAPABILITIES = """account-tag away-notify batch echo-message extended-join extended-monitor
    labeled-response message-tags multi-prefix server-time setname draft/message-redaction
    draft/multiline draft/read-marker"""
BEHAVIORS = """CAP_REQ_MINUS INVITE_LIST MULTI_JOIN MULTI_KICK MULTI_NAMES_COMMAND ELIST_M ELIST_N
    ELIST_U"""
ISUPPORT = {"CASEMAPPING": "ascii", "PREFIX": "(ov)@+", "UTF8ONLY": None, "WHOX": None}


class RustchatController(BaseServerController, DirectoryBasedController):
    software_name = "rustchat"
    supports_sts = False
    supported_sasl_mechanisms = frozenset({"PLAIN"})
    capabilities = frozenset(Capabilities(name) for name in CAPABILITIES.split())
    optional_behaviors = frozenset(OptionalBehaviors[name] for name in BEHAVIORS.split())
    isupport = ISUPPORT

    def run(self, hostname, port, *, password, ssl, websocket_port, **_):
        if password or ssl or websocket_port:
            raise NotImplementedByController("one password for all, TLS or WebSocket")
        if self.test_config.account_registration_requires_email:
            raise NotImplementedByController("email verification")
        self.create_config()
        self.hostname, self.port = hostname, port
        client, peer, admin = (self.get_hostname_and_port()[1] for _ in range(3))
        with self.open_file("nodes.conf") as nodes:
            nodes.write('cluster = "irctest"\ndiscovery = 0\n[[node]]\nid = 1\nhost = "127.0.0.1"\n')
            nodes.write(f"client = {client}\npeer = {peer}\nadmin = {admin}\n")
        self.client_address, self.stand_ins = f"127.0.0.1:{client}", set()
        self.place = {"cwd": self.directory, "env": {"HOME": self.directory}}
        command = [PROGRAM, "serve", "--nodes", "nodes.conf", "--node", "1", "--data", "data"]
        command += ["--insecure-plain", "--irc", f"127.0.0.1:{port}"]
        self.proc = self.execute(command + ["--irc-name", "My.Little.Server"], **self.place)
        ClientMock.controller = self

    def rustchat(self, *words, check=True):
        options = dict(self.place, input=b"", stdout=subprocess.PIPE)
        return subprocess.run([PROGRAM, *words], check=check, **options).stdout

    def wait_for_port(self):
        """Waits until the new cluster has its newest format, and with it rooms."""
        deadline = time.monotonic() + 60
        while not self.port_open:
            self.check_is_alive()
            assert time.monotonic() < deadline, "the server did not start"
            time.sleep(0.3)
            status = self.rustchat("status", "--json", "--insecure-plain", check=False)
            formats = [node.get("format") for node in json.loads(status or "{}").get("nodes", [])]
            self.port_open = any(it and it["current"] == it["known"] for it in formats)

    def wait_for_services(self):
        pass

    def kill_proc(self):
        """An orderly stop would wait for the clients, which irctest closes afterwards."""
        self.proc.kill()
        self.proc.wait()
        self.proc = None

    def add_stand_in(self, nick):
        """Creates an account for an anonymous client. Returns false if the name is taken."""
        with socket.create_connection(("127.0.0.1", self.port), timeout=30) as connection:
            connection.sendall(f"NICK {nick}\r\nREGISTER * * {PASSWORD}\r\nQUIT\r\n".encode())
            is_new = b" REGISTER SUCCESS " in connection.makefile("rb").read()
        if is_new:
            self.stand_ins.add(nick)
        return is_new

    def registerUser(self, case, username, password=None):
        self.wait_for_port()
        if username in self.stand_ins:
            self.rustchat("user", "delete", username, "--yes")
        (self.directory / "password").write_text(password)
        login = ["--user", username, "--register", "--password-file", "password"]
        server = ["--server", self.client_address, "--insecure-plain"]
        self.rustchat("chat", *login, *server, "--send", username)


send_line, get_messages = ClientMock.sendLine, ClientMock.getMessages


def send_line_with_account(client, line):
    """Gives a client without an account one for its nick, unless that is taken."""
    command, _, rest = line.partition(" ") if isinstance(line, str) else ("", "", "")
    sent = vars(client).setdefault("sent", {})
    is_first = command.upper() in {"NICK", "USER"} - sent.keys()
    sent[command.upper()] = rest
    is_complete = is_first and {"NICK", "USER"} <= sent.keys()
    if is_complete and client.controller.add_stand_in(sent["NICK"]):
        send_line(client, f"PASS {PASSWORD}")
    send_line(client, line)


def get_messages_without_pings(client, *args, **options):
    messages = get_messages(client, *args, **options)
    return [m for m in messages if not getattr(m, "command", m).startswith("PING")]


ClientMock.sendLine, ClientMock.getMessages = send_line_with_account, get_messages_without_pings


def pytest_collection_modifyitems(items):
    """A listed test that passes fails the run, so the list stays true."""
    listed = Path(__file__).with_name("irctest_failures.txt").read_text()
    for reason, tests in re.findall(r"^(\w.*)\n((?: .*\n)+)", listed, re.MULTILINE):
        for pattern in tests.split():
            for item in items:
                names = [f"{group}.{item.name}" for group in (item.path.stem, item.parent.name)]
                if fnmatch.filter(names, pattern.replace("[", "[[]")):
                    item.add_marker(pytest.mark.xfail(reason=reason, strict=True))


def get_irctest_controller_class():
    return RustchatController
