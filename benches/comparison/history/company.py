"""A generated company: its people, its rooms and its messages. Every run has the same ones."""

import itertools
import math
import random
from collections.abc import Iterator
from typing import NamedTuple

PEOPLE = [f"person{number}" for number in range(200)]
# These people are members of all rooms.
SEARCHERS = PEOPLE[:10]
MONITOR = "monitor"
ALERTS = "alerts"
# In order of falling activity.
CHAT_ROOMS = ["general", *(f"project{number}" for number in range(2, 100))]
ROOMS = [ALERTS, *CHAT_ROOMS]
ALERT_SHARE = 1 / 3
# The rooms that a person reads without writing there, besides #general.
FOLLOWED_ROOMS = 8

FREQUENT_WORDS = (
    "the I to a it is that and you in we for of on this but have not with be so can was just "
    "if do are will no what think yes now there should work when one need thanks get know "
    "check new time why see good then issue change run problem team update today still server "
    "deploy error test build user data fix release request host job customer log alert disk "
    "cluster review restart version network query backup patch memory incident traffic storage "
    "firewall upgrade latency replica rollback timeout certificate pipeline outage"
)
INVENTED_WORDS = 50_000
HOSTS = [f"{role}{number}" for role in ("db", "app", "cache", "lb") for number in range(1, 51)]
TICKETS = 9999
SYMPTOMS = ["disk almost full", "load too high", "probe failed", "replication behind", "no backup"]

# No generated word contains a "q", so these words occur only where they are inserted.
RARE_WORDS = [f"quarry{letter}stone" for letter in "abcdefghijklmno"]
ABSENT_WORDS = [f"quiver{letter}leaf" for letter in "abcde"]
RARE_OCCURRENCES = 3
# Each kind of search has several queries, because a server caches its recent index lookups.
QUERIES = {
    "rare word": RARE_WORDS[:5],
    "absent word": ABSENT_WORDS,
    "ticket ID": ["INC-4217", "INC-5830", "INC-6094", "INC-7351", "INC-8762"],
    "common word": ["deploy", "error", "release", "customer", "restart"],
}
CONCURRENT_QUERIES = {
    "rare words": RARE_WORDS[5:],
    # The index has only letters and digits.
    "full scans": ["=>"] * len(SEARCHERS),
}


class Message(NamedTuple):
    author: str
    text: str


def zipf_weights(count: int) -> list[float]:
    """Weights that are proportional to 1/rank and add up to 1."""
    total = sum(1 / rank for rank in range(1, count + 1))
    return [1 / rank / total for rank in range(1, count + 1)]


ROOM_SHARES = {ALERTS: ALERT_SHARE} | {
    room: (1 - ALERT_SHARE) * weight
    for room, weight in zip(CHAT_ROOMS, zipf_weights(len(CHAT_ROOMS)), strict=True)
}


def assign_authors() -> dict[str, list[str]]:
    """Each person writes in one room. Every room has an author, and busy rooms have many."""
    extra = len(PEOPLE) - len(CHAT_ROOMS)
    rooms = CHAT_ROOMS + random.Random(1).choices(
        CHAT_ROOMS, zipf_weights(len(CHAT_ROOMS)), k=extra
    )
    authors = {ALERTS: [MONITOR]}
    for person, room in zip(PEOPLE, rooms, strict=True):
        authors.setdefault(room, []).append(person)
    return authors


AUTHORS = assign_authors()


def memberships() -> dict[str, list[str]]:
    """The rooms of each user."""
    rooms = {}
    for own, authors in AUTHORS.items():
        for author in authors:
            followed = random.Random(author).sample(ROOMS, FOLLOWED_ROOMS)
            rooms[author] = sorted({own, "general", *followed})
    return rooms | {MONITOR: [ALERTS]} | dict.fromkeys(SEARCHERS, ROOMS)


class Writer:
    """Writes chat messages whose words follow Zipf's law, and alerts."""

    def __init__(self) -> None:
        self.random = random.Random(2)
        invented = dict.fromkeys(self.invent_word() for _ in range(INVENTED_WORDS))
        self.words = [*FREQUENT_WORDS.split(), *invented]
        self.cumulative_weights = list(itertools.accumulate(zipf_weights(len(self.words))))

    def invent_word(self) -> str:
        pick = self.random.choice
        syllables = range(self.random.randint(2, 3))
        return "".join(
            pick("bcdfghlmnprstw") + pick("aeiou") + pick(["", "", *"lnrst"]) for _ in syllables
        )

    def chat(self) -> str:
        length = math.ceil(self.random.expovariate(1 / 14)) or 1
        words = self.random.choices(self.words, cum_weights=self.cumulative_weights, k=length)
        match self.random.randrange(25):
            case 0 | 1:
                words.append(self.random.choice(HOSTS))
            case 2:
                words.append(f"INC-{self.random.randint(1, TICKETS)}")
            case 3:
                words.append(f"https://code.example/changes/{self.random.randbytes(6).hex()}")
        return " ".join(words)

    def alert(self) -> str:
        pick = self.random.choice
        state = pick(["PROBLEM", "RECOVERY"])
        details = f"https://monitoring.example/events/{self.random.randbytes(5).hex()}"
        value = self.random.randrange(1000) / 10
        return f"{state}: {pick(SYMPTOMS)} on {pick(HOSTS)} (value {value}), details at {details}"


def messages(count: int) -> Iterator[Message]:
    writer = Writer()
    rare = RARE_WORDS * RARE_OCCURRENCES
    rare_at = dict(zip(writer.random.sample(range(count), len(rare)), rare, strict=True))
    rooms = writer.random.choices(list(ROOM_SHARES), list(ROOM_SHARES.values()), k=count)
    for position, room in enumerate(rooms):
        text = writer.alert() if room == ALERTS else writer.chat()
        if position in rare_at:
            text += f" {rare_at[position]}"
        yield Message(writer.random.choice(AUTHORS[room]), text)
