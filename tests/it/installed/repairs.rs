//! Runs the manual's commands for each repair, as root on installed servers with all gateways. Each
//! machine has its own `/etc` and `/var/lib`. The test does what `systemctl` would.

use super::{SOON, Site};
use crate::harness::{Guard, PROGRAM, ends, inside, program_at, signal, wait_until};
use crate::support::project;
use crate::web::browser::get_over_tls;
use std::fs;
use std::net::TcpStream;
use std::process::{Command, Stdio};

/// `assets/rustchat.service`, for a user who reads the certificate's key through a group.
const SERVICE: &str = "env -u XDG_STATE_HOME -C / HOME=/var/lib/rustchat \
    STATE_DIRECTORY=/var/lib/rustchat CREDENTIALS_DIRECTORY=/etc/passed \
    setpriv --reuid 7100 --regid 7100 --groups 7101 --no-new-privs \
    --inh-caps +net_bind_service --ambient-caps +net_bind_service \
    rustchat serve --config /etc/rustchat/rustchat.toml";

struct Machines {
    site: Site,
    /// The URI of the server with the databases.
    mongodb: Option<String>,
    new_disks: u32,
    /// The manual's examples, and their values here.
    examples: Vec<(&'static str, String)>,
}

/// The shell blocks of one section of the manual.
#[track_caller]
fn blocks<const N: usize>(page: &str, title: &str) -> [String; N] {
    let text = fs::read_to_string(project().join("docs").join(page)).unwrap();
    let section = text.split_once(&format!("# {title}\n")).unwrap().1.split("\n#").next().unwrap();
    let blocks = section.split("```").filter_map(|block| block.strip_prefix("sh\n"));
    blocks.map(|block| block.trim().to_owned()).collect::<Vec<_>>().try_into().unwrap()
}

impl Machines {
    fn new(mongodb: Option<String>) -> Self {
        let options = ["--invitations", "0", "--web", "public", "--web-name", "chat.example"];
        let site = Site::with(3, &options);
        let hosts = (1..=4).map(|node_id| site.subnet.host(node_id).to_string());
        let names: Vec<_> = hosts.chain(["chat.example".to_owned()]).collect();
        let public = rcgen::generate_simple_self_signed(names).unwrap();
        fs::write(site.path("fullchain.pem"), public.cert.pem()).unwrap();
        fs::write(site.path("privkey.pem"), public.signing_key.serialize_pem()).unwrap();
        // The service's user may be unable to reach the directory of the build.
        inside::sh(&format!(
            "cd {} && chmod 755 . && touch rustchat && mount --bind {PROGRAM} rustchat",
            site.home.path().display()
        ));
        let examples = vec![
            ("10.0.0.4", site.subnet.host(4).to_string()),
            ("install west-", "install rustchat-west/west-".to_owned()),
        ];
        Self { site, mongodb, new_disks: 0, examples }
    }

    fn shell(&self, node_id: u32, script: &str) -> Command {
        let mut command = program_at("unshare".as_ref(), self.site.home.path());
        command.env_remove("RUSTCHAT_CONFIG").args(["-m", "sh", "-ec"]);
        command.arg(format!(
            "mount --bind m{node_id}/etc /etc; mount --bind m{node_id}/lib /var/lib
             PATH=$HOME:$PATH; {script}"
        ));
        command.arg("sh");
        command
    }

    #[track_caller]
    fn sh(&self, node_id: u32, script: &str) -> String {
        ends(&self.shell(node_id, script).output().unwrap(), 0)
    }

    /// Returns the output of the block's last command.
    #[track_caller]
    fn follow(&mut self, node_id: u32, block: &str) -> String {
        let block = self
            .examples
            .iter()
            .fold(block.to_owned(), |text, (example, value)| text.replace(example, value));
        let mut printed = String::new();
        for line in block.lines() {
            match line.split_whitespace().collect::<Vec<_>>()[..] {
                ["systemctl", "stop", ..] => self.stop(node_id),
                ["systemctl", "start" | "enable", ..] => self.start(node_id),
                ["rustchat", "status"] => self.wait_for(node_id, "leader"),
                _ => printed = self.sh(node_id, &format!("timeout 90 {line}")),
            }
        }
        printed
    }

    #[track_caller]
    fn wait_for(&self, node_id: u32, state: &str) {
        self.sh(node_id, &format!("rustchat status --wait {state} --within 90s"));
    }

    fn start(&mut self, node_id: u32) {
        self.site.spawn(node_id, self.shell(node_id, &format!("exec {SERVICE} \"$@\"")));
        let address = (self.site.subnet.host(node_id), 7101);
        wait_until(SOON, "the service listens", || TcpStream::connect(address).ok());
    }

    fn stop(&mut self, node_id: u32) {
        if self.site.servers.contains_key(&node_id) {
            self.site.stop(node_id);
        }
    }

    /// Leaves a machine with only the package.
    fn new_machine(&mut self, node_id: u32) {
        self.stop(node_id);
        let root = self.site.path(&format!("m{node_id}"));
        inside::sh(&format!(
            "umask 022 && rm -rf {0} && mkdir -p {0}/lib {0}/etc/systemd/system && cd {0} &&
             cp '{1}/assets/rustchat.service' etc/systemd/system &&
             echo rustchat:x:7100:7100::/var/lib/rustchat:/bin/false > etc/passwd &&
             echo ssl-cert:x:7101:rustchat > etc/group &&
             install -d -o 7100 -m 700 lib/rustchat lib/chat",
            root.display(),
            project().display()
        ));
    }

    /// Adds what an archive lacks. On loopback, `setup` has chosen another port than 443. Server 1
    /// has its data outside the unit's directory.
    fn configure(&mut self, node_id: u32) {
        let host = self.site.subnet.host(node_id);
        let data = if node_id == 1 { "chat" } else { "rustchat" };
        self.sh(
            node_id,
            &format!(
                "install -g 7101 -m 640 fullchain.pem privkey.pem /etc/rustchat; cd /etc/rustchat
             sed -i \"s/:8443/:443/g; s,$HOME/the data,/var/lib/{data},\" rustchat.toml
             printf 'irc = \"{host}:994\"\nhooks = \"{host}:7443\"\n' >> rustchat.toml"
            ),
        );
        self.empty_store(node_id);
    }

    fn empty_store(&mut self, node_id: u32) {
        self.stop(node_id);
        self.sh(node_id, "rm -rf /var/lib/rustchat/west /var/lib/chat/west");
        self.new_disks += 1;
        let Some(uri) = &self.mongodb else { return };
        let database = format!("{uri}/disk{}", self.new_disks);
        self.sh(
            node_id,
            &format!(
                "sed -i 's/^# LoadCredential/LoadCredential/' /etc/systemd/system/rustchat.service
             umask 077; echo {database} > /etc/rustchat/store.url
             install -D -o 7100 -m 400 /etc/rustchat/store.url /etc/passed/store"
            ),
        );
    }

    /// All running servers vote, have the same data with the room, and serve their gateways.
    #[track_caller]
    fn assert_repaired(&self) {
        self.wait_for(1, "healthy");
        let status = self.sh(1, "rustchat verify; rustchat status || true");
        assert!(
            status.contains(&format!("{0} of {0} servers", self.site.servers.len())),
            "{status}"
        );
        let certificate = fs::read(self.site.path("fullchain.pem")).unwrap();
        for node_id in self.site.servers.keys().copied() {
            assert!(self.sh(node_id, "rustchat rooms list").contains("#ops"));
            assert_eq!(self.sh(node_id, "find /var/lib -mindepth 1 ! -uid 7100"), "");
            let stores = self.sh(node_id, "find /var/lib -name identity");
            assert_eq!(stores.is_empty(), self.mongodb.is_some(), "{stores}");
            let host = self.site.subnet.host(node_id);
            let page = get_over_tls((host, 443).into(), "chat.example", &certificate);
            assert_eq!(page.unwrap().status, 200);
            for port in [994, 7443] {
                TcpStream::connect((host, port)).unwrap();
            }
        }
    }

    fn install(&mut self) {
        for node_id in 1..=3 {
            self.new_machine(node_id);
            self.follow(node_id, &format!("rustchat setup install west-{node_id}.tar.gz"));
            self.configure(node_id);
            self.start(node_id);
        }
        self.wait_for(1, "healthy");
        self.sh(1, "rustchat rooms add ops; rustchat backup create --out west.backup");
    }

    #[track_caller]
    fn join(&mut self, node_ids: &[u32]) {
        let [join, settle] = blocks("admin/servers.md", "Join");
        for node_id in node_ids {
            self.follow(*node_id, &join);
        }
        self.follow(1, &settle);
        self.assert_repaired();
    }

    fn lose_a_disk(&mut self) {
        self.empty_store(2);
        self.sh(2, "rm -r /var/lib/rustchat");
        self.join(&[2]);
    }

    fn recover(&mut self) {
        let [stop, plan, merge, quorum, start] =
            blocks("admin/recovery.md", "Recover from a lost majority");
        for node_id in 1..=3 {
            self.follow(node_id, &stop);
        }
        self.empty_store(1);
        self.join_without_a_leader(1);
        self.follow(3, &plan);
        let printed = self.follow(3, &merge);
        let cluster = printed.split_once("--accept-loss ").unwrap().1.lines().next().unwrap();
        self.examples.push(("7f3a…", cluster.to_owned()));
        self.follow(3, &quorum);
        self.follow(3, &start);
        self.join(&[1, 2]);
    }

    /// The command has the service's rights, and does not claim success when it is stopped.
    fn join_without_a_leader(&self, node_id: u32) {
        let mut join = self.shell(node_id, "exec rustchat serve --rejoin --until-joined");
        let mut join = Guard(join.stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap());
        let address = (self.site.subnet.host(node_id), 443);
        wait_until(SOON, "it binds port 443", || TcpStream::connect(address).ok());
        let rights = fs::read_to_string(format!("/proc/{}/status", join.0.id())).unwrap();
        for line in ["Uid:\t7100\t7100\t7100", "Groups:\t7101", "CapPrm:\t0000000000000400"] {
            assert!(rights.contains(line), "{rights}");
        }
        signal(join.0.id(), "TERM");
        assert_eq!(join.0.wait().unwrap().code(), Some(75));
    }

    fn restore(&mut self) {
        let [restore] = blocks("admin/recovery.md", "Restore");
        self.sh(1, "rustchat rooms delete ops --yes");
        (1..=3).for_each(|node_id| self.stop(node_id));
        self.empty_store(1);
        let printed = self.follow(1, &restore);
        let line = printed.lines().find_map(|line| line.strip_prefix("for nodes.conf: ")).unwrap();
        self.sh(1, &format!(
            "sed -i 's/^cluster_id.*/{line}/' m?/etc/rustchat/nodes.conf rustchat-west/nodes.conf"
        ));
        self.start(1);
        self.join(&[2, 3]);
    }

    fn replace(&mut self) {
        let [install, join, _] = blocks("admin/servers.md", "Replace or remove a server");
        self.new_machine(3);
        assert!(self.follow(3, &install).contains("rustchat serve --rejoin --until-joined"));
        self.configure(3);
        self.sh(3, "cp m1/etc/rustchat/nodes.conf /etc/rustchat");
        self.follow(3, &join);
        self.assert_repaired();
    }

    fn add(&mut self) {
        let [archive, add, install, start, promote] = blocks("admin/servers.md", "Add a server");
        let printed = self.follow(1, &archive);
        assert!(printed.contains("privkey.pem") && printed.contains("DNS"), "{printed}");
        self.follow(1, &add);
        self.new_machine(4);
        assert!(!self.follow(4, &install).contains("--rejoin"));
        self.configure(4);
        self.follow(4, &start);
        wait_until(SOON, "it has caught up", || {
            self.shell(1, &promote).output().unwrap().status.success().then_some(())
        });
        self.assert_repaired();
    }
}

fn follow_the_manual(mongodb: Option<String>) {
    let mut machines = Machines::new(mongodb);
    machines.install();
    machines.lose_a_disk();
    machines.recover();
    machines.restore();
    machines.replace();
    machines.add();
    inside::sh(&format!("umount --lazy {}", machines.site.path("rustchat").display()));
}

#[test]
#[ignore = "needs root: tests/all"]
fn embedded() {
    if !inside::is() {
        return inside::run_again("installed::repairs::embedded");
    }
    inside::sh("mount --make-rprivate / && ip link set lo up");
    follow_the_manual(None);
}

#[cfg(feature = "mongodb")]
#[test]
#[ignore = "needs a MongoDB server and root: tests/all"]
fn mongodb() {
    if !inside::is() {
        return inside::run_again("installed::repairs::mongodb");
    }
    inside::sh("mount --make-rprivate / && ip link set lo up");
    let mongod = crate::support::mongod::Server::private();
    follow_the_manual(Some(mongod.uri()));
}
