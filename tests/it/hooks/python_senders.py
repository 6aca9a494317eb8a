"""Posts to a webhook with Apprise or slack_sdk: python_senders.py apprise|slack_sdk URL"""

import sys
from pathlib import Path
from urllib.parse import urlsplit

import requests
from apprise import Apprise, NotifyType
from slack_sdk.models.attachments import Attachment, AttachmentField
from slack_sdk.models.blocks import HeaderBlock, SectionBlock
from slack_sdk.webhook import WebhookClient

library, url = sys.argv[1:]
hook = urlsplit(url)


def allow_only_the_hook(event, arguments):
    if event == "socket.getaddrinfo" and arguments[0] != hook.hostname:
        raise RuntimeError(f"{arguments[0]} is not the test's server")


def notify(address, attach=None, **attributes):
    plugin = Apprise.instantiate(address)
    vars(plugin).update(attributes)
    title = address.split(":")[0]
    assert Apprise(plugin).notify("db1 & db2: 97% voll", title, NotifyType.FAILURE, attach=attach)


def post_with_apprise():
    Path("df.txt").write_text("no space")
    for scheme in ["json", "form"]:
        notify(f"{scheme}://{hook.netloc}{hook.path}")
        notify(f"{scheme}://{hook.netloc}{hook.path}", attach="df.txt")
    notify(f"mmost://{hook.netloc}/" + hook.path.removeprefix("/hooks/").replace("/", "%2F"))
    # These have fixed hosts. The tokens that they append become the query.
    notify("slack://T1/B2/C3/#ops", webhook_url=f"{url}?")
    notify(f"discord://{'1' * 24}/{'t' * 64}?format=markdown", notify_url=f"{url}?")
    # This one speaks only HTTPS, to a path of its own.
    teams = Apprise.instantiate("workflows://teams.invalid/workflow/signature")
    card = teams.gen_payload("db1 & db2: 97% voll", "workflows", NotifyType.FAILURE)
    assert requests.post(url, json=card, timeout=30).text == "ok"


def post_with_slack_sdk():
    client = WebhookClient(url)
    section = SectionBlock(text=":x: <https://ci.example.org/81|Run 81>", fields=["*Branch*\nmain"])
    attachment = Attachment(
        text="mail &amp; jobs", color="#2eb886", fields=[AttachmentField(title="Length", value="0")]
    )
    for message in [
        {"text": "<!channel> *db1* is down"},
        {"text": "Deploy failed", "blocks": [HeaderBlock(text="Deploy failed"), section]},
        {"attachments": [attachment]},
    ]:
        answer = client.send(**message)
        assert (answer.status_code, answer.body) == (200, "ok")


sys.addaudithook(allow_only_the_hook)
{"apprise": post_with_apprise, "slack_sdk": post_with_slack_sdk}[library]()
