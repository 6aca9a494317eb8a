# shellcheck shell=bash
# The part `ordinary` of tests/packages/first-day, which has the functions and sets the variables.
# shellcheck disable=SC2016,SC2154 # the machines' shells expand their commands

# install_on MACHINE: needrestart as Ubuntu configures it, and the C shells.
install_on() {
    tar -c -C target/tools/system debs | quietly hosts on "$1" 'tar -x
        DEBIAN_FRONTEND=noninteractive dpkg --force-unsafe-io --install debs/*.deb
        echo "\$nrconf{restart} = q(a); \$nrconf{kernelhints} = 0;" >/etc/needrestart/conf.d/automatic.conf'
}

# n1 has both families, bindv6only and tcsh. n2 has both families, csh and a password for sudo.
# n3 has no IPv6, and its own name leads to an address that does not loop back, as behind NAT.
make_ordinary() {
    local machine
    for machine in n1 n2 desk; do hosts families "$machine" 46; done
    hosts sysctl n1 net.ipv6.bindv6only=1
    hosts sysctl n3 net.ipv6.conf.all.disable_ipv6=1
    install_on n1
    hosts on n1 'usermod --shell /bin/tcsh admin'
    cat target/tools/system/debs/csh_*.deb |
        quietly hosts on n2 'cat >csh.deb; dpkg --install csh.deb; usermod --shell /bin/csh admin'
    hosts on n3 'echo "198.51.100.3 n3.chat.example" >>/etc/hosts'
    hosts admin 'mv .ssh/config ssh-config; cat ssh-config - >.ssh/config' <<'CONFIG'
RemoteCommand tmux attach
RequestTTY force
PermitLocalCommand yes
LocalCommand touch ~/local-command
StdinNull yes
SessionType none
CONFIG
}

ordinary_checks_name_the_cause() {
    step "a firewall for IPv6 and sudo's requiretty are named"
    hosts firewall n1 add 443 -6
    refused 'port 443 of n1.chat.example \(IPv6 address 2001:db8::1\) cannot be reached' \
        hosts admin 'rustchat setup --cluster west --hosts n1.chat.example --ssh admin --web acme --yes'
    hosts firewall n1 del 443 -6
    hosts on n1 'echo "Defaults requiretty" >/etc/sudoers.d/a-terminal'
    refused 'add .Defaults:USER !requiretty.' hosts admin "${setup/--ssh root/--ssh admin} --yes"
    hosts on n1 'echo "Defaults:admin !requiretty" >>/etc/sudoers.d/a-terminal'
}

# answers_at ADDRESS NAME: the web UI and the client port.
answers_at() {
    quietly hosts curl "$1" "https://$2/"
    quietly in_west rustchat health --server "'$1:7101'"
}

server_process() { hosts on "$1" systemctl show rustchat --value --property MainPID; }

# keeps_running MACHINE COMMANDS: needrestart sees the old program, and leaves it alone.
keeps_running() {
    local before
    before=$(server_process "$1")
    quietly hosts on "$@"
    grep -A20 'restarts being deferred' "$output" | grep -q 'restart.* rustchat.service'
    same "$(server_process "$1")" "$before"
}

needrestart_leaves_servers_alone() {
    local before
    step "needrestart, with the plain program and with the package"
    keeps_running n1 'cp /usr/bin/rustchat copy; mv copy /usr/bin/rustchat; needrestart'
    # As on a host of version 0.4.0.
    hosts on n1 rm /etc/needrestart/conf.d/rustchat.conf
    hosts admin 'cat rustchat_*.deb' | hosts on n1 'cat >new.deb'
    keeps_running n1 'DEBIAN_FRONTEND=noninteractive apt-get install --yes ./new.deb'
    before=$(server_process n1)
    quietly hosts on n1 'rm /etc/needrestart/conf.d/rustchat.conf; needrestart'
    [ "$(server_process n1)" != "$before" ]
}

part_ordinary() {
    tests/support/provide "packages for ordinary hosts"
    start_empty
    make_ordinary
    ordinary_checks_name_the_cause

    step "an installation, with a password for sudo on one host"
    hosts on n2 'echo admin:sesame | chpasswd; sed -i s/NOPASSWD:// /etc/sudoers.d/admin'
    on_terminal sesame "${setup/--ssh root/--ssh admin} --yes"
    grep -q 'all is well' "$output"
    hosts on n2 'sed -i "s/ ALL$/ NOPASSWD: ALL/" /etc/sudoers.d/admin'
    pages_are_verified
    answers_at '[2001:db8::1]' chat.example
    answers_at '[2001:db8::2]' n2.chat.example
    quietly in_west rustchat rooms add ops
    hosts admin test ! -e local-command

    step "commands behind NAT, on a kernel without IPv6"
    # The service cannot create an IPv6 socket, as with the boot option ipv6.disable=1.
    hosts on n3 'mkdir /run/systemd/system/rustchat.service.d
        printf "[Service]\nRestrictAddressFamilies=\nRestrictAddressFamilies=AF_INET AF_UNIX AF_NETLINK\n" \
            >/run/systemd/system/rustchat.service.d/ipv4.conf
        systemctl daemon-reload; systemctl restart rustchat'
    quietly hosts on n3 'rustchat status --wait healthy; rustchat health; rustchat dash --once
        rustchat verify; systemctl start rustchat-backup; rustchat status'
    same "$(grep -c 'cannot be reached\|unreachable' "$output")" 0

    step "a replacement whose name has only an IPv6 address, among settings of version 0.4.0"
    hosts off n3
    hosts families n4 6
    servers=(n1 n2 n4)
    hosts share "${servers[@]}"
    hosts on n1 'sed -i "s/\[::\]/0.0.0.0/" /etc/rustchat/rustchat.toml'
    hosts on n2 'sed -i "s/\[::\]/0.0.0.0/" /etc/rustchat/rustchat.toml'
    quietly in_west rustchat setup replace 3 --host n4.chat.example --yes
    all_are_healthy_voters
    answers_at '[2001:db8::4]' n4.chat.example

    needrestart_leaves_servers_alone
    hosts admin mv ssh-config .ssh/config
}
