# shellcheck shell=bash
# Functions for steps.txt. The test sets the upper-case variables.
set -o pipefail

rustchat() { timeout 90 "$BINARY" "$@"; }

# The last release, in both runs: a machine that has not been upgraded yet.
released() { BINARY=$RELEASED rustchat "$@"; }

# Runs an admin command on the second cluster, which has three servers.
east() { (cd "$EAST_HOME" && RUSTCHAT_NODES=nodes.conf rustchat "$@"); }

# as USER COMMAND...
as() { rustchat "${@:2}" --user "$1" --password-file "${PASSWORD:-pw}" --server "$WEST:7101"; }

# say USER TO TEXT [OPTION...]
say() { as "$1" chat --send "$2" "${@:4}" <<<"$3"; }

# import CSV [OPTION...], with \n between the rows.
import() { printf '%b\n' "$1" >list.csv && rustchat user import list.csv "${@:2}"; }

# Prints the first string with this key in the JSON on standard input.
field() { grep -oP "\"$1\": ?\"\K[^\"]*" | sed -n 1p; }

# Repeats a command until it succeeds, and prints the output of that attempt.
eventually() {
    until "$@" >attempt; do
        ((SECONDS < 60)) || return 1
        sleep 0.1
    done
    cat attempt
}

# Treats exit code 1 as success: a slow or full disk on the test machine causes it.
may_degrade() { "$@" || (($? == 1)); }

# Removes server events, such as a slow disk, from an export.
without_events() { grep -vE '"event":|\[server n1|\*chat server 1'; }

# prints PATTERN COMMAND...: succeeds if the command's output matches.
prints() { "${@:2}" | grep -E "$1" >/dev/null; }

# Prints the response body, then the status and content type. Exits with 22 for a status from 400.
http() { curl -sS --noproxy '*' -m 90 --fail-with-body -w '\nHTTP %{http_code} %{content_type}\n' "$@"; }
get() { http "http://$WEST:7301$1"; }
post() { http "http://$WEST:7301$1" -H 'Content-Type: application/json' -d "$2"; }

# hook QUERY CURL_OPTION...: prints the response, then the last message in the webhook's room.
hook() { http "$(<hook.url)$1" "${@:2}" && as ann export '#alerts' --format json | without_events | tail -1; }
hook_json() { hook "${2-}" -H 'Content-Type: application/json' -d "$1"; }

# Prints each metric's name and type as JSON, so that new metrics are allowed like new keys.
metrics() { echo "{$(get /metrics | sed -En 's/^# TYPE (\S+) (\S+)/"\1": "\2"/p' | paste -sd,)}"; }
