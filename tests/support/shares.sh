# shellcheck shell=bash
# Selects tests for a shorter run. With RUSTCHAT_TEST_SHARE=K/N, a run has the core tests in
# tests/core.txt and the Kth of N shares of the others. A checksum of its name assigns a test to a
# share, so a new test moves no other test, and the N shares together contain every test.

share=${RUSTCHAT_TEST_SHARE:-1/1}
if [[ ! $share =~ ^[1-9][0-9]?/[1-9][0-9]?$ ]] || ((${share%/*} > ${share#*/})); then
    echo "RUSTCHAT_TEST_SHARE is \"$share\". Set it to K/N with K from 1 to N, such as 2/3." >&2
    exit 64
fi
declare -A skipped_counts=()

# core_patterns GROUP: prints the group's patterns, with the last release in place of LAST_RELEASE.
core_patterns() {
    local version
    read -r version _ < <(tail -1 tests/releases)
    sed -n "s/LAST_RELEASE/${version//./_}/; s/^$1  *//p" tests/core.txt
}

is_in_share() {
    local checksum
    read -r checksum _ < <(cksum <<<"$1")
    ((checksum % ${share#*/} + 1 == ${share%/*}))
}

# select_tests GROUP NAME...: sets the array `selected` to the tests to run, and prints the others.
# Fails if a core pattern matches none of them, so that a renamed test cannot drop out of the core.
select_tests() {
    local group=$1 pattern name is_used status=0
    local -A core=()
    shift
    while read -r pattern; do
        is_used=false
        for name; do
            # shellcheck disable=SC2053 # the pattern is a glob
            if [[ $name == $pattern ]]; then core[$name]=1 is_used=true; fi
        done
        if [ "$is_used" = false ]; then
            echo "No test in $group matches \"$pattern\". Update tests/core.txt." >&2
            status=1
        fi
    done < <(core_patterns "$group")

    selected=()
    for name; do
        if [ -n "${core[$name]-}" ] || is_in_share "$name"; then
            selected+=("$name")
        else
            echo "SKIPPED: $group $name"
        fi
    done
    [ ${#selected[@]} = $# ] || skipped_counts[$group]="$(($# - ${#selected[@]})) of $#"
    return "$status"
}

summarise_skipped() {
    local group
    [ ${#skipped_counts[@]} != 0 ] || return 0
    echo "This run had RUSTCHAT_TEST_SHARE=$share. It skipped these tests, each of them named above:"
    for group in "${!skipped_counts[@]}"; do echo "  $group: ${skipped_counts[$group]}"; done | sort
}
