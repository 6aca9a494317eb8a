# shellcheck shell=bash
# For scripts that consist of parts, each a function `part_NAME` with its name in the array `parts`.
# The script's first comment is its help.

# choose_parts [--except] [NAME...]: leaves in `parts` those that the arguments select.
choose_parts() {
    local name chosen=() is_wanted=true
    if [ "${1-}" = --except ]; then
        is_wanted=false
        shift
    fi
    for name; do
        [[ " ${parts[*]} " != *" $name "* || $name = *' '* ]] || continue
        sed -n '1d; /^#/!q; s/^# \?//p' "$script"
        [[ $name != --help && $name != -h ]] || exit 0
        printf '\nThere is no part "%s". Choose from: %s\n' "$name" "${parts[*]}" >&2
        exit 64
    done
    [ $# != 0 ] || return 0
    for name in "${parts[@]}"; do
        local is_named=false
        [[ " $* " != *" $name "* ]] || is_named=true
        [ "$is_named" != "$is_wanted" ] || chosen+=("$name")
    done
    parts=("${chosen[@]}")
}

# try COMMAND...: its failure fails the run, but all other commands still run.
try() { "$@" || failures+=("$part: $*"); }

# keep_report PATTERN COMMAND...: if the command fails, adds its output after the first line with
# PATTERN to `reports`. Print that at the end, since a CI service may show only the last lines.
keep_report() {
    local output status
    output=$(mktemp) || return
    "${@:2}" | tee "$output"
    status=${PIPESTATUS[0]}
    [ "$status" = 0 ] || reports+=$(sed "1,/$1/d" "$output" | cut -c1-300)$'\n'
    rm "$output"
    return "$status"
}

# Runs the parts, and prints their times and what has failed.
run_parts() {
    local part since times=''
    for part in "${parts[@]}"; do
        printf '\n== %s\n' "$part"
        since=$SECONDS
        "part_$part"
        times+=$(minutes $((SECONDS - since)) "$part")$'\n'
    done
    printf '\n%s%s\n' "$times" "$(minutes "$SECONDS" "in all")"
    [ ${#failures[@]} = 0 ] || { printf 'FAILED: %.200s\n' "${failures[@]}" && false; }
}

minutes() { printf '%3d:%02d  %s' $(($1 / 60)) $(($1 % 60)) "$2"; }

failures=()
reports=''
script=$(realpath "$0")
cd "$(dirname "${BASH_SOURCE[0]}")/../.." || exit
PATH=$PWD/target/tools/bin:$PATH
