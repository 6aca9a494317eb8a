# shellcheck shell=bash
# The parts changes, disasters, returns, shards and database of tests/packages/first-day, which sources this file.
# They run the manual's commands for settings, backup copies, a lost laptop, recovery and restore.
# shellcheck disable=SC2016,SC2154 # the machines' shells expand their commands; first-day has the variables

# from_manual PAGE HEADING LANGUAGE [N]: the Nth block in that language below the heading.
from_manual() {
    awk -v heading="$2" -v fence="\`\`\`$3" -v wanted="${4:-1}" '
        /^#+ / && !inside { below = substr($0, index($0, " ") + 1) == heading }
        inside && $1 == "```" { exit }
        inside { sub(/^   /, ""); print }
        below && $1 == fence && ++seen == wanted { inside = 1 }' "docs/admin/$1.md" | grep .
}

# confirmed COMMANDS: runs them in the cluster's directory, and answers the question.
confirmed() { on_terminal yes "cd rustchat-west; $1"; }

invocations() { on_servers systemctl show rustchat --property InvocationID; }
settings_files() { on_servers 'cat /etc/rustchat/rustchat.toml; ls -A /etc/rustchat /etc/rustchat/keys'; }

# all_have KEY VALUE
all_have() { same "$(on_servers "rustchat config show | awk '\$1 == \"$1\" { print \$2 }'" | uniq)" "$2"; }

start_with_team() {
    start_empty
    team_can_work
}

settings_change() {
    local before since=$EPOCHREALTIME restarts server
    step "a setting changes on one server at a time, and edits by hand stay"
    hosts on n2 'echo "capacity = 2 # a large disk" >>/etc/rustchat/rustchat.toml'
    confirmed "$(from_manual ssh 'Change a setting' sh)"
    grep -q 'audit_days: (default) -> 90' "$output"
    grep -q 'capacity: not set on n1.chat.example, n3.chat.example; 2 on n2.chat.example' "$output"
    restarts=$(on_servers journalctl _PID=1 UNIT=rustchat.service --since "@${since/,/.}" --output short-unix)
    same "$(sort <<<"$restarts" | grep -oE 'Stopping|Started' | xargs)" "Stopping Started Stopping Started Stopping Started"
    all_have audit_days 90
    hosts on n2 "grep -qx 'capacity = 2 # a large disk' /etc/rustchat/rustchat.toml"
    on_servers ': </dev/tcp/127.0.0.1/6697'

    step "HSTS is turned on"
    confirmed "$(from_manual gateways 'Enable HSTS' sh)"
    for server in "${servers[@]}"; do
        quietly hosts curl "$server" --head https://chat.example/
        grep -q '^strict-transport-security: max-age=15552000; includeSubDomains' "$output"
    done

    step "a repeat, a reloadable setting and an invalid one restart nothing"
    before=$(invocations)
    quietly in_west rustchat setup set audit_days=90
    quietly in_west rustchat setup set log.level=warn --yes
    all_have log.level warn
    refused 'same address' in_west rustchat setup set "'irc=[::]:443'" --yes
    refused 'rustchat setup set .* --push off' in_west "${setup/--push/--push off} --yes"
    same "$(invocations)" "$before"

    step "a value that was edited by hand is put into force"
    hosts on n1 'sed -i s/:6697/:6698/ /etc/rustchat/rustchat.toml'
    quietly in_west rustchat setup set "'irc=[::]:6698'" --node 1 --yes
    hosts on n1 ': </dev/tcp/127.0.0.1/6698'
}

failures_roll_back() {
    local before leader
    step "all servers are rolled back if the last one fails"
    before=$(settings_files)
    leader=$(in_west rustchat status --json | jq -r '.nodes[] | select(.role == "leader").id')
    hosts on "n$leader" /usr/sbin/sshd -p 7443 -o PidFile=/run/other.pid
    refused 'port 7443 is in use' in_west rustchat setup set hooks=0.0.0.0:7443 --yes
    refused 'was rolled back' in_west rustchat setup set hooks=0.0.0.0:7443 --yes --skip-checks --within 20s
    same "$(grep -c ': rolling back' "$output")" 3
    same "$(settings_files)" "$before"
    hosts on "n$leader" 'kill $(</run/other.pid)'
    all_are_healthy_voters

    step "an interrupted change continues"
    killed_once 'env -C rustchat-west rustchat setup set --web own --yes' \
        hosts on n1 'test -e /etc/rustchat/setup-change.json'
    quietly in_west rustchat setup set --web own --yes
    in_west cat keys/web-authority.crt >"$HOSTS/own.crt"
    for server in "${servers[@]}"; do quietly hosts curl "$server" --cacert "$HOSTS/own.crt" https://chat.example/; done
    quietly in_west rustchat setup set --web acme --yes
    pages_are_verified
}

laptop_is_lost() {
    step "a new laptop gets a directory and a backup key"
    hosts admin 'mv rustchat-west lost'
    on_terminal yes "$(from_manual lost-laptop 'If you have no copy' sh)"
    grep -q 'has no backup.key that decrypts' "$output"
    backup_is_encrypted n3
    refused . hosts admin rustchat backup verify nightly --identity lost/backup.key
    quietly in_west rustchat setup upgrade --yes
    hosts admin 'cp rustchat-west/backup.key lost; rm -r rustchat-west; mv lost rustchat-west'
    quietly in_west rustchat setup connect n2.chat.example
    grep -qx 'Run admin commands in /home/admin/rustchat-west\.' "$output"
}

part_changes() {
    start_with_team
    settings_change
    failures_roll_back
    laptop_is_lost
}

install_rclone() {
    local machine
    for machine; do hosts on "$machine" 'install /dev/stdin /usr/bin/rclone' <target/tools/bin/rclone; done
}

start_bucket() {
    hosts on desk 'mkdir -p /srv/s3/west-backups
        systemd-run --quiet --unit s3 rclone serve s3 --addr :9000 --auth-key KEY_ID,SECRET_KEY /srv/s3'
    soon hosts on desk ': </dev/tcp/127.0.0.1/9000' 2>/dev/null
}

backups_leave_the_hosts() {
    local copy
    step "nightly backups are copied to S3"
    tests/support/provide rclone
    install_rclone desk "${servers[@]}"
    start_bucket
    from_manual backup 'Copy to S3 with rclone' ini | sed 's|https://s3.example.com|http://desk.example:9000|' |
        in_west 'cat >rclone.conf'
    copy=$(from_manual backup 'Copy to S3 with rclone' sh)
    refused 'was rolled back' in_west "${copy/rclone --config/rclonne --config} --yes"
    quietly in_west rustchat status
    all_are_healthy_voters
    confirmed "$copy"
    same "$(hosts on desk 'ls /srv/s3/west-backups | wc -l')" 3
    # Only n2 had a nightly backup. The tests have replaced each other.
    same "$(on_servers 'ls -A /var/backups/rustchat | wc -l' | xargs)" '1 2 1'

    step "status reports a failed copy"
    hosts on n2 'mv /usr/bin/rclone /root'
    refused failed hosts on n2 systemctl start rustchat-backup
    soon refused backup_copy_failed in_west rustchat status
    hosts on n2 'mv /root/rclone /usr/bin; systemctl start rustchat-backup'
    all_are_healthy_voters

    step "status reports a copy command that was deleted by hand, and not one that was unset"
    hosts on n2 'sed -i /^backup_copy/d /etc/rustchat/rustchat.toml; systemctl start rustchat-backup'
    soon refused 'backup copy on n2: .* backup_copy is not set' in_west rustchat status
    quietly in_west rustchat setup set --unset backup_copy --node 3 --yes
    hosts on n3 systemctl start rustchat-backup
    refused backup_copy_failed in_west rustchat status
    same "$(grep -c '^backup copy on' "$output")" 1
    quietly in_west rustchat setup set --unset backup_copy --node 2 --yes
    all_are_healthy_voters
    quietly in_west "$copy --yes"
    all_are_healthy_voters
}

is_as_before() {
    all_are_healthy_voters
    pages_are_verified
    all_have audit_days "$1"
    same "$(on_servers "grep -h '^capacity' /etc/rustchat/rustchat.toml || true")" 'capacity = 2'
    same "$(texts_in_ops hello)" hello-all
    backup_is_encrypted "${servers[0]}"
    same "$(on_servers 'grep -rl AGE-SECRET-KEY /etc /root /tmp /var/tmp /var/lib/rustchat || true')" ''
}

majority_is_lost() {
    local recover
    step "two hosts are lost"
    quietly in_west rustchat setup set capacity=2 --node 2 --yes
    hosts admin 'cp -a rustchat-west old-copy'
    on_servers 'echo "audit_days = 70" >>/etc/rustchat/rustchat.toml'
    refused 'still has its data' in_west rustchat setup restore ../nightly --yes
    hosts off n1
    hosts empty n2
    servers=(n2 n3 n4)
    hosts share "${servers[@]}"
    install_rclone n2 n4
    recover=$(from_manual recovery 'Recover over SSH' sh)
    [[ $recover = 'rustchat setup recover '* ]]
    soon refused 'add --yes' in_west "$recover"
    grep -q 'you lose every message and change that only servers 1, 2 had' "$output"
    killed_once "env -C rustchat-west $recover --yes" hosts on n3 'ls -d /var/lib/rustchat/west/*before-recovery* &>/dev/null'
    confirmed "$recover"
    is_as_before 70
}

hosts_are_lost() {
    local restore
    step "all hosts are lost, and only an old copy of the directory is left"
    on_servers 'sed -i "s/^audit_days.*/audit_days = 60/" /etc/rustchat/rustchat.toml'
    hook_works saved
    hosts on n3 systemctl start rustchat-backup
    hosts empty "${servers[@]}"
    install_rclone "${servers[@]}"
    hosts admin 'rm -r rustchat-west; mv old-copy rustchat-west'
    quietly in_west "$(from_manual backup 'Copy to S3 with rclone' sh 2)"$'\nmv "$newest" west.backup.age'
    restore=$(from_manual recovery 'Restore over SSH' sh)
    [[ $restore = 'rustchat setup restore '* ]]
    refused 'add --yes' in_west "$restore"
    grep -q 'you lose every message, user and device from after' "$output"
    nothing_is_installed
    killed_once "env -C rustchat-west $restore --yes" hosts on n4 test -e /etc/rustchat/setup-repair.json
    confirmed "$restore"
    is_as_before 60
    same "$(texts_in_ops saved | wc -l)" 3
    hook_works restored
}

new_host_lacks_the_copy_program() {
    step "a replacement reports that it cannot copy its backups"
    hosts empty n4
    refused 'still to do: .*rustchat-backup' in_west rustchat setup replace 1 --yes
    grep -q 'Server 1 runs on n4.chat.example, and votes' "$output"
}

old_servers_come_back() {
    local port
    step "a recovery without two hosts, which come back"
    hosts admin 'cp -a rustchat-west unaware'
    for port in 22 7101 7201; do hosts firewall n2 add $port && hosts firewall n3 add $port; done
    hosts on n2 systemctl stop rustchat
    hosts on n3 systemctl stop rustchat
    soon refused 'still to do: server 3 is down' in_west rustchat setup recover --yes
    quietly in_west rustchat rooms add meanwhile
    hosts on n1 systemctl stop rustchat
    for port in 22 7101 7201; do hosts firewall n2 del $port && hosts firewall n3 del $port; done
    hosts on n2 systemctl start rustchat
    quietly hosts on n3 'systemctl start rustchat; rustchat status --wait leader'

    step "no command takes them for the cluster"
    refused 'server 2 is not part of the cluster' in_west rustchat status
    refused 'has not joined since the recovery' in_west rustchat rooms add astray
    refused 'no leader was found' in_west rustchat setup replace 1 --yes
    refused 'no leader was found' hosts admin rustchat setup replace 1 --dir unaware --yes
    quietly hosts admin 'cd unaware; rustchat rooms list'
    grep -q 'warning: no usable answer from n1.chat.example' "$output"
    quietly in_west rustchat setup recover --yes
    grep -q 'Start server 1, which has the data of the last recovery' "$output"
    all_are_healthy_voters
    quietly hosts on n3 rustchat rooms members meanwhile
}

old_servers_outlive_a_restore() {
    local port
    step "a restore without two hosts, which keep running"
    backup_is_encrypted n1 3
    hosts admin 'rm -r unaware; cp -a rustchat-west unaware'
    for port in 22 7101 7201; do hosts firewall n2 add $port && hosts firewall n3 add $port; done
    refused 'still to do: server 3 is down' in_west rustchat setup restore ../nightly --move-aside --yes
    for port in 22 7101 7201; do hosts firewall n2 del $port && hosts firewall n3 del $port; done
    quietly hosts on n2 rustchat status --wait leader
    quietly in_west rustchat rooms add restored
    refused 'form two clusters' hosts admin 'cd unaware; rustchat rooms add astray'
    quietly in_west rustchat setup replace 2 --yes
    grep -q 'Stop server 3, which still runs' "$output"
    quietly in_west rustchat setup recover --yes
    all_are_healthy_voters
    quietly hosts on n3 rustchat rooms members restored
}

old_copy_ends_a_split() {
    local port
    step "an old copy of the directory stops the old servers, although those come first in its list"
    backup_is_encrypted n1 4
    hosts admin 'rm -r unaware; cp -a rustchat-west unaware'
    for port in 22 7101 7201; do hosts firewall n1 add $port && hosts firewall n2 add $port; done
    refused 'still to do: server 1 is down' in_west rustchat setup restore ../nightly --move-aside --yes
    quietly in_west rustchat rooms add latest
    for port in 22 7101 7201; do hosts firewall n1 del $port && hosts firewall n2 del $port; done
    quietly hosts on n1 rustchat status --wait leader
    refused 'form two clusters' hosts admin 'cd unaware; rustchat rooms add astray'
    hosts firewall n3 add 7101
    refused 'form two clusters' hosts admin 'cd unaware; rustchat rooms add astray'
    hosts firewall n3 del 7101
    quietly hosts admin 'cd unaware; rustchat setup recover --yes'
    quietly hosts admin 'cd unaware; rustchat rooms members latest'
    all_are_healthy_voters
    quietly in_west rustchat rooms members latest
}

part_returns() {
    start_with_team
    old_servers_come_back
    old_servers_outlive_a_restore
    old_copy_ends_a_split
}

part_disasters() {
    start_with_team
    backups_leave_the_hosts
    majority_is_lost
    hosts_are_lost
    new_host_lacks_the_copy_program
}

count_messages() {
    in_west 'rm -f counted; rustchat backup create --out counted --json' | jq -c '[.partial, .incomplete_slots, .counts.messages]'
}

part_shards() {
    local room before
    start_with_team
    step "four servers share the history, and two of them are lost"
    servers+=(n4)
    hosts share "${servers[@]}"
    quietly in_west rustchat setup add --host n4.chat.example --ssh --yes
    quietly in_west rustchat setup set copies=2 --yes
    for room in r{1..12}; do quietly in_west rustchat rooms add "$room" --default; done
    for room in r{1..12}; do seq 20 | quietly as_user chat --send "'#$room'" --within 1m; done
    quietly in_west rustchat status --wait settled
    backup_is_encrypted n1 14
    before=$(count_messages)
    hosts empty n1 n2
    soon refused 'shards of the history were only on the lost servers' in_west rustchat setup recover --yes
    quietly in_west rustchat setup recover --merge ../nightly --yes
    grep -q 'sending its part of the history' "$output"
    all_are_healthy_voters
    same "$(count_messages)" "$before"
}

# set_store URL: changes the database URL of all servers.
set_store() { in_west "echo '$1' >../store.url; rustchat setup set --store-file ../store.url --yes"; }

part_database() {
    local before url=mongodb://desk.example:27017
    tests/support/provide 'a MongoDB server'
    start_empty
    rm -rf "$HOSTS/mongod" && mkdir "$HOSTS/mongod"
    # It ends with the machines' network.
    quietly hosts beside desk mongod --fork --bind_ip_all --nounixsocket --dbpath "$HOSTS/mongod" --logpath "$HOSTS/mongod.log"
    on_servers "mkdir -p /etc/rustchat /etc/systemd/system/rustchat.service.d
        (umask 077; echo $url >/etc/rustchat/store.url)"
    from_manual ../reference/settings 'Database credentials under systemd' ini >"$HOSTS/drop-in"
    on_servers "echo '$(<"$HOSTS/drop-in")' >/etc/systemd/system/rustchat.service.d/store.conf"
    team_can_work
    same "$(in_west rustchat status --json | jq -r '.nodes[].storage.kind' | uniq)" mongodb

    step "a setting changes on servers whose database URL is a credential"
    quietly in_west rustchat setup set audit_days=90 --yes
    all_have audit_days 90

    step "a wrong URL restarts nothing, and the right one is installed"
    before=$(invocations)
    refused 'nothing was changed' set_store mongodb://ann:sesame@desk.example:27017
    same "$(grep -c sesame "$output" || true)" 0
    refused 'another kind of store' set_store embedded
    refused 'is empty' in_west "echo $url/other >../store.url; rustchat setup set --store-file ../store.url --node 1 --yes"
    same "$(invocations)" "$before"
    quietly set_store "$url/?appName=west"
    same "$(on_servers 'cat /etc/rustchat/store.url; echo' | uniq)" "$url/?appName=west"
    all_are_healthy_voters

    step "a restore points to the databases that have outlived their hosts"
    hosts empty "${servers[@]}"
    refused 'server 1 has its data in a database on another machine' in_west rustchat setup restore ../nightly --yes
    nothing_is_installed
    quietly in_west rustchat setup restore ../nightly --skip-checks --move-aside --yes
    all_are_healthy_voters
    all_have audit_days 90
}
