#!/usr/bin/env python3
"""A bot that answers commands in a room. Needs only `rustchat` on the PATH.

usage: bot.py ROOM [OPTIONS OF `rustchat chat`]

    rustchat bot add helper > helper.token
    ./bot.py '#ops' --user helper --password-file helper.token
"""

import json
import os
import shutil
import subprocess
import sys

COMMANDS = {
    "!ping": lambda: "pong",
    "!load": lambda: "load: {:.2f} {:.2f} {:.2f}".format(*os.getloadavg()),
    "!disk": lambda: f"{shutil.disk_usage('/').free / 2**30:.1f} GiB free on /",
    "!help": lambda: "I know " + ", ".join(COMMANDS),
}


def answer(message):
    """The answer to a line that rustchat printed, or None."""
    if "edits" in message or "reacts" in message:
        return None
    command = COMMANDS.get((message["text"] or "").strip())
    return command and command()


def main(room, *options):
    # rustchat reconnects by itself, and sends each line exactly once.
    words = ["rustchat", "chat", "--tail", room, "--json", "--pipe", *options]
    pipe = subprocess.PIPE
    with subprocess.Popen(words, stdin=pipe, stdout=pipe, encoding="utf-8") as chat:
        for message in map(json.loads, chat.stdout):
            if text := answer(message):
                reply = {"text": text, "reply_to": message["id"]}
                print(json.dumps(reply), file=chat.stdin, flush=True)
    return chat.returncode


if __name__ == "__main__":
    if len(sys.argv) < 2 or sys.argv[1].startswith("-"):
        sys.exit(__doc__)
    try:
        sys.exit(main(*sys.argv[1:]))
    except FileNotFoundError:
        sys.exit("bot.py: rustchat is not on the PATH")
    except KeyboardInterrupt:
        sys.exit(130)
