# Masks the values that differ between two runs of one binary. Each input line is `KEY = VALUE`, where
# KEY is a line number or a JSON path. The test has already masked its directories, hosts and version.

# Random IDs, keys and secrets. A file's checksum is not random.
/\.sha256 = /b
s/SHA256:[A-Za-z0-9+/]{43}/<fingerprint>/g
s/([0-9A-F]{2}:){31}[0-9A-F]{2}/<certificate hash>/g
s/rcbot_[A-Za-z0-9_-]{40}/<bot token>/g
s,(/hooks/[0-9a-f]{32}/)[A-Za-z0-9_-]{43},\1<secret>,g
s/([ ="])[A-Za-z0-9_-]{64}([ "]|$)/\1<token or hash>\2/g
s/\b[0-9a-f]{32}\b/<id>/g
s/\b[0-9a-z]{5}(-[0-9a-z]{5}){4}\b/<code>/g
/^line | = "/s/\b([0-9a-f]{12}|[0-9a-f]{8})\b/<short id>/g
# IDs of events, and in responses for Discord
s/([._]id = )"[0-9]{13,20}"/\1<number>/

# Times
s/[0-9]{4}-[0-9]{2}-[0-9]{2}/<date>/g
s/[0-9]{2}:[0-9]{2}:[0-9]{2}/<h:m:s>/g
s/(<h:m:s>)\.[0-9]{3}/\1.<ms>/g
s/\b[0-9]{2}:[0-9]{2}\b/<h:m>/g

# Log positions and row counts, which depend on batching and on background work
s/(\bentry +|log index |\.index = |\.applied = |[._]rows = |leader +\$WEST:7101 +)[0-9]+/\1<n>/g
s/[0-9]+( +equal$| behind the commit index)/<n>\1/

# The server may not have noticed yet that the previous step has disconnected.
s/(\.online = )(true|false)/\1<boolean>/

# Free disk space
s/[0-9]+ % free/<n> % free/

# The width of a table's columns depends on the masked values.
/^line /s/([^ =])  +/\1  /g
