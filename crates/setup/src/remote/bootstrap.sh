#!/bin/sh
# Receives the program on a host, and runs it as the agent of `rustchat setup`.
set -eu
umask 022
export PATH=/usr/sbin:/usr/bin:/sbin:/bin
echo "rustchat-answer $(uname -m) $(sha256sum /usr/bin/rustchat 2>/dev/null || true)"
read -r format bytes
[ "$format" != installed ] || exec /usr/bin/rustchat setup agent

# Directories for temporary files often forbid programs.
dir=$(mktemp -d /usr/lib/rustchat-setup.XXXXXX)
trap 'rm -rf "$dir"' EXIT
trap 'exit 1' HUP PIPE TERM
chmod 755 "$dir"
file=$dir/rustchat.$format
head -c "$bytes" >"$file"
[ "$(wc -c <"$file")" = "$bytes" ]
case $format in
deb)
    dpkg-deb --extract "$file" "$dir"
    "$dir/usr/bin/rustchat" setup agent --package "$file"
    ;;
tar.gz)
    tar -xzf "$file" -C "$dir" --no-same-owner --strip-components 1
    "$dir/rustchat" setup agent
    ;;
*)
    chmod 755 "$file"
    "$file" setup agent
    ;;
esac
