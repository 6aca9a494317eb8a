# Checks that each alert fires when it should, and only then. Run it with
#   promtool test rules assets/prometheus/rustchat.test.yml
rule_files:
- rustchat.rules.yml
evaluation_interval: 30s
tests:
- interval: 30s
  input_series:
  - series: up{job="rustchat",instance="n1"}
    values: 1x10 0x20
  alert_rule_test:
  - eval_time: 8m
    alertname: RustchatServerDown
  - eval_time: 11m
    alertname: RustchatServerDown
    exp_alerts:
    - exp_labels:
        job: rustchat
        instance: n1
        severity: warning
      exp_annotations:
        summary: n1 does not answer
        action: rustchat status; start it, or find out why it cannot be reached
- interval: 30s
  input_series:
  - series: rustchat_raft_has_leader{job="rustchat",instance="n1"}
    values: 1x6 0x20
  - series: rustchat_raft_has_leader{job="rustchat",instance="n2"}
    values: 1x8 0x20
  alert_rule_test:
  - eval_time: 4m
    alertname: RustchatNoLeader
  - eval_time: 6m
    alertname: RustchatNoLeader
    exp_alerts:
    - exp_labels:
        job: rustchat
        severity: critical
      exp_annotations:
        summary: 'rustchat has had no leader for a minute: writes wait'
        action: 'rustchat dash, rustchat events: see who campaigned, and why votes were refused'
- interval: 30s
  input_series:
  - series: rustchat_raft_quorum_voters{job="rustchat",instance="n1",state="live"}
    values: 3x4 1x60
  - series: rustchat_raft_quorum_voters{job="rustchat",instance="n1",state="needed"}
    values: 2x100
  - series: rustchat_raft_quorum_voters{job="rustchat",instance="n1",state="configured"}
    values: 3x100
  alert_rule_test:
  - eval_time: 4m
    alertname: RustchatNoQuorum
  - eval_time: 6m
    alertname: RustchatNoQuorum
    exp_alerts:
    - exp_labels:
        job: rustchat
        severity: critical
      exp_annotations:
        summary: 'rustchat: fewer voters are up than a majority'
        action: 'start the missing servers or their databases; if their data is lost permanently: docs/admin/recovery.md, recover plan'
- interval: 30s
  input_series:
  - series: rustchat_raft_quorum_voters{job="rustchat",instance="n1",state="live"}
    values: 3x4 2x90
  - series: rustchat_raft_quorum_voters{job="rustchat",instance="n1",state="needed"}
    values: 2x100
  - series: rustchat_raft_quorum_voters{job="rustchat",instance="n1",state="configured"}
    values: 3x100
  alert_rule_test:
  - eval_time: 20m
    alertname: RustchatNoSpareServer
  - eval_time: 33m
    alertname: RustchatNoSpareServer
    exp_alerts:
    - exp_labels:
        job: rustchat
        severity: warning
      exp_annotations:
        summary: rustchat stops when one more server fails
        action: 'bring the missing server back, or replace it: serve --rejoin'
- interval: 30s
  input_series:
  - series: rustchat_raft_leader_changes_seen_total{job="rustchat",instance="n1"}
    values: 0x10 1x10 2x5 3x5 4x5 5x10
  alert_rule_test:
  - eval_time: 7m
    alertname: RustchatLeaderFlapping
  - eval_time: 20m
    alertname: RustchatLeaderFlapping
    exp_alerts:
    - exp_labels:
        job: rustchat
        severity: warning
      exp_annotations:
        summary: rustchat changed its leader 4 times or more in 15 minutes
        action: rustchat events --kind election; check disks and network
- interval: 30s
  input_series:
  - series: rustchat_storage_fsync_duration_seconds_bucket{job="rustchat",instance="n1",le="0.064"}
    values: 0+100x20 2000+0x60
  - series: rustchat_storage_fsync_duration_seconds_bucket{job="rustchat",instance="n1",le="0.128"}
    values: 0+100x20 2000+100x60
  - series: rustchat_storage_fsync_duration_seconds_bucket{job="rustchat",instance="n1",le="+Inf"}
    values: 0+100x20 2000+100x60
  alert_rule_test:
  - eval_time: 9m
    alertname: RustchatSlowDisk
  - eval_time: 30m
    alertname: RustchatSlowDisk
    exp_alerts:
    - exp_labels:
        job: rustchat
        instance: n1
        severity: warning
      exp_annotations:
        summary: 'n1: 1% of syncs take more than a tenth of an election timeout'
        action: move the leadership away with rustchat leader transfer; check its disk
- interval: 30s
  input_series:
  - series: rustchat_raft_commit_wait_seconds{job="rustchat",instance="n1"}
    values: 0 0 3 0 4 0 9 0 5 0x6
  - series: rustchat_raft_commit_wait_seconds{job="rustchat",instance="n2"}
    values: 0 0 9 1x12
  alert_rule_test:
  - eval_time: 2m
    alertname: RustchatSlowCommits
  - eval_time: 4m
    alertname: RustchatSlowCommits
    exp_alerts:
    - exp_labels:
        job: rustchat
        instance: n1
        severity: critical
      exp_annotations:
        summary: 'n1: messages wait 2 s or more for a commit'
        action: rustchat status; check the disks and the leader's network
  - eval_time: 7m
    alertname: RustchatSlowCommits
- interval: 30s
  input_series:
  - series: rustchat_storage_fsync_pending_seconds{job="rustchat",instance="n1"}
    values: 0x4 2x6
  alert_rule_test:
  - eval_time: 2m
    alertname: RustchatSyncStuck
  - eval_time: 4m
    alertname: RustchatSyncStuck
    exp_alerts:
    - exp_labels:
        job: rustchat
        instance: n1
        severity: critical
      exp_annotations:
        summary: 'n1: a sync does not return'
        action: 'its disk stalls: stop the server; the others continue'
- interval: 30s
  input_series:
  - series: rustchat_raft_lag_seconds{job="rustchat",instance="n2"}
    values: 0x4 10+30x40
  alert_rule_test:
  - eval_time: 4m
    alertname: RustchatBehind
  - eval_time: 9m
    alertname: RustchatBehind
    exp_alerts:
    - exp_labels:
        job: rustchat
        instance: n2
        severity: warning
      exp_annotations:
        summary: n2 is behind the other servers, and has no clients
        action: check its line and its disk; stop no other server until it has caught up
- interval: 30s
  input_series:
  - series: rustchat_raft_commit_index{job="rustchat",instance="n1"}
    values: 5000x40
  - series: rustchat_raft_applied_index{job="rustchat",instance="n1"}
    values: 5000x40
  - series: rustchat_raft_applied_index{job="rustchat",instance="n2"}
    values: 4900x4 3000x40
  alert_rule_test:
  - eval_time: 2m
    alertname: RustchatLagging
  - eval_time: 9m
    alertname: RustchatLagging
    exp_alerts:
    - exp_labels:
        job: rustchat
        instance: n2
        severity: warning
      exp_annotations:
        summary: n2 is more than 1,000 entries behind
        action: 'rustchat dash shows whether it is catching up'
# Server 2 is scraped 10 s before the leader, at 800 entries a second.
- interval: 30s
  input_series:
  - series: rustchat_raft_commit_index{job="rustchat",instance="n1"}
    values: 8000+24000x40
  - series: rustchat_raft_applied_index{job="rustchat",instance="n2"}
    values: 0+24000x40
  alert_rule_test:
  - eval_time: 9m
    alertname: RustchatLagging
- interval: 30s
  input_series:
  - series: rustchat_clock_seconds{job="rustchat",instance="n1"}
    values: 0+30x4 180+30x20
  alert_rule_test:
  - eval_time: 2m
    alertname: RustchatClockSkew
  - eval_time: 6m
    alertname: RustchatClockSkew
    exp_alerts:
    - exp_labels:
        job: rustchat
        instance: n1
        severity: warning
      exp_annotations:
        summary: the clock of n1 is off
        action: 'set the clock: message times follow the clocks of a majority'
- interval: 30s
  input_series:
  - series: rustchat_storage_disk_free_bytes{job="rustchat",instance="n1"}
    values: 200-0.5x400
  - series: rustchat_storage_disk_total_bytes{job="rustchat",instance="n1"}
    values: 1000x400
  alert_rule_test:
  - eval_time: 30m
    alertname: RustchatDiskLow
  - eval_time: 120m
    alertname: RustchatDiskLow
    exp_alerts:
    - exp_labels:
        job: rustchat
        instance: n1
        severity: warning
      exp_annotations:
        summary: the data disk of n1 will be full within four hours
        action: 'free space: new messages wait while a majority''s disks are full'
- interval: 1m
  input_series:
  - series: rustchat_certificate_expiry_timestamp_seconds{job="rustchat",instance="n1"}
    values: 2594000x200
  alert_rule_test:
  - eval_time: 80m
    alertname: RustchatCertificateExpiring
  - eval_time: 120m
    alertname: RustchatCertificateExpiring
    exp_alerts:
    - exp_labels:
        job: rustchat
        instance: n1
        severity: warning
      exp_annotations:
        summary: the certificate of n1 expires within 30 days
        action: rustchat keys renew ID, and copy the file to the server; no restart is needed
- interval: 30s
  input_series:
  - series: rustchat_storage_up{job="rustchat",instance="n1",kind="mongodb"}
    values: 1x4 0x10
  alert_rule_test:
  - eval_time: 2m
    alertname: RustchatStorageDown
  - eval_time: 4m
    alertname: RustchatStorageDown
    exp_alerts:
    - exp_labels:
        job: rustchat
        instance: n1
        kind: mongodb
        severity: critical
      exp_annotations:
        summary: the database of n1 does not answer
        action: bring the database back; the server then resumes by itself
- interval: 30s
  input_series:
  - series: rustchat_draining{job="rustchat",instance="n1"}
    values: 1x1600
  alert_rule_test:
  - eval_time: 11h
    alertname: RustchatForgottenDrain
  - eval_time: 12h30m
    alertname: RustchatForgottenDrain
    exp_alerts:
    - exp_labels:
        job: rustchat
        instance: n1
        severity: info
      exp_annotations:
        summary: n1 has been drained for half a day
        action: rustchat undrain
- interval: 30s
  input_series:
  - series: rustchat_link_up{job="rustchat",instance="n1",cluster="east"}
    values: 1x6 0x30
  - series: rustchat_link_up{job="rustchat",instance="n2",cluster="east"}
    values: 0x6 1x6 0x30
  - series: rustchat_link_up{job="rustchat",instance="n1",cluster="gone"}
    values: 0 0 NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN
  alert_rule_test:
  - eval_time: 6m
    alertname: RustchatLinkDown
  - eval_time: 13m
    alertname: RustchatLinkDown
    exp_alerts:
    - exp_labels:
        job: rustchat
        cluster: east
        severity: warning
      exp_annotations:
        summary: rustchat receives nothing from the cluster east
        action: rustchat link list says why; messages are queued meanwhile
- interval: 30s
  input_series:
  - series: rustchat_link_stopped{job="rustchat",instance="n1",cluster="east"}
    values: 0x4 1x10
  alert_rule_test:
  - eval_time: 1m
    alertname: RustchatLinkStopped
  - eval_time: 4m
    alertname: RustchatLinkStopped
    exp_alerts:
    - exp_labels:
        job: rustchat
        cluster: east
        severity: critical
      exp_annotations:
        summary: the cluster east sent rustchat a different history than before
        action: ask its administrator whether it was restored; then rustchat link resume
- interval: 30s
  input_series:
  - series: rustchat_link_queue_depth{job="rustchat",instance="n1",cluster="east"}
    values: 5000x80
  - series: rustchat_link_queue_depth{job="rustchat",instance="n2",cluster="east"}
    values: 3x20 4000x60
  alert_rule_test:
  - eval_time: 10m
    alertname: RustchatLinkQueue
  - eval_time: 22m
    alertname: RustchatLinkQueue
    exp_alerts:
    - exp_labels:
        job: rustchat
        cluster: east
        severity: warning
      exp_annotations:
        summary: the cluster east does not fetch the messages of rustchat
        action: 'ask its administrator: it is down, cannot reach this one, or is too slow'
- interval: 30s
  input_series:
  - series: rustchat_link_turned_down_total{job="rustchat",instance="n1",cluster="east"}
    values: 0x20 3x20
  alert_rule_test:
  - eval_time: 9m
    alertname: RustchatLinkTurnedDown
  - eval_time: 13m
    alertname: RustchatLinkTurnedDown
    exp_alerts:
    - exp_labels:
        job: rustchat
        cluster: east
        severity: warning
      exp_annotations:
        summary: the cluster east sent rustchat invalid data
        action: rustchat link list; ask its administrator, or rustchat link distrust
- interval: 1m
  input_series:
  - series: rustchat_backup_copy_failed{job="rustchat",instance="n1"}
    values: 1x10 0x10
  - series: rustchat_backup_copy_failed{job="rustchat",instance="n2"}
    values: 0x20
  alert_rule_test:
  - eval_time: 6m
    alertname: RustchatBackupCopyFailed
    exp_alerts:
    - exp_labels:
        instance: n1
        job: rustchat
        severity: warning
      exp_annotations:
        summary: "the last backup of n1 was not copied off the host"
        action: "journalctl -u rustchat-backup; correct backup_copy; systemctl start rustchat-backup"
  - eval_time: 12m
    alertname: RustchatBackupCopyFailed
- interval: 1m
  input_series:
  - series: rustchat_backup_recipients_missing{job="rustchat",instance="n1"}
    values: 1x10 0x10
  - series: rustchat_backup_recipients_missing{job="rustchat",instance="n2"}
    values: 0x20
  alert_rule_test:
  - eval_time: 6m
    alertname: RustchatBackupRecipientsMissing
    exp_alerts:
    - exp_labels:
        instance: n1
        job: rustchat
        severity: warning
      exp_annotations:
        summary: "the nightly backups of n1 have lost their encryption setting"
        action: "set backup_recipients; systemctl start rustchat-backup"
  - eval_time: 12m
    alertname: RustchatBackupRecipientsMissing
- interval: 1m
  input_series:
  - series: rustchat_backup_last_success_timestamp_seconds{job="rustchat",instance="n1"}
    values: -90000x10 -999999x130   # 25 hours ago; forgotten at a restart
  - series: rustchat_backup_last_success_timestamp_seconds{job="rustchat",instance="n2"}
    values: -999999x140
  alert_rule_test:
  - eval_time: 1h50m
    alertname: RustchatBackupOld
  - eval_time: 2h10m
    alertname: RustchatBackupOld
    exp_alerts:
    - exp_labels:
        job: rustchat
        severity: warning
      exp_annotations:
        summary: "rustchat has had no verified backup for more than a day"
        action: "systemctl status rustchat-backup; systemctl enable --now rustchat-backup.timer"
- interval: 1m
  input_series:
  - series: rustchat_retention_lag_seconds{job="rustchat",instance="n1"}
    values: 0+60x70
  alert_rule_test:
  - eval_time: 59m
    alertname: RustchatRetentionBehind
  - eval_time: 62m
    alertname: RustchatRetentionBehind
    exp_alerts:
    - exp_labels:
        job: rustchat
        instance: n1
        severity: warning
      exp_annotations:
        summary: "n1 still has text that expired over an hour ago"
        action: "read its log; check its disk or database"
- interval: 1m
  input_series:
  - series: rustchat_history_bytes{job="rustchat",instance="n1"}
    values: 2000x60
  - series: rustchat_retention_max_bytes{job="rustchat",instance="n1"}
    values: 0x20 1000x40
  alert_rule_test:
  - eval_time: 30m
    alertname: RustchatHistoryOverLimit
  - eval_time: 40m
    alertname: RustchatHistoryOverLimit
    exp_alerts:
    - exp_labels:
        job: rustchat
        severity: warning
      exp_annotations:
        summary: "the history of rustchat stays above its limit"
        action: "rustchat retention shows the limits"
- interval: 1m
  input_series:
  - series: rustchat_files_bytes{job="rustchat",instance="n1"}
    values: 900x20 901x40
  - series: rustchat_files_max_bytes{job="rustchat",instance="n1"}
    values: 1000x60
  alert_rule_test:
  - eval_time: 30m
    alertname: RustchatFilesNearlyFull
  - eval_time: 40m
    alertname: RustchatFilesNearlyFull
    exp_alerts:
    - exp_labels:
        job: rustchat
        severity: warning
      exp_annotations:
        summary: "rustchat will soon refuse files"
        action: "rustchat retention set --files-age removes old ones; --files-size raises the limit"
- interval: 1m
  input_series:
  - series: rustchat_quota_users_near_limit{job="rustchat",instance="n1"}
    values: 0x20 1x40
  alert_rule_test:
  - eval_time: 30m
    alertname: RustchatQuotaNearlyUsed
  - eval_time: 40m
    alertname: RustchatQuotaNearlyUsed
    exp_alerts:
    - exp_labels:
        job: rustchat
        severity: warning
      exp_annotations:
        summary: "users of rustchat have nearly used up their quota"
        action: "rustchat quota shows who"
- interval: 30s
  input_series:
  - series: rustchat_state_diverged{job="rustchat",instance="n1"}
    values: 0x10 1x10
  alert_rule_test:
  - eval_time: 4m
    alertname: RustchatDiverged
  - eval_time: 6m
    alertname: RustchatDiverged
    exp_alerts:
    - exp_labels:
        job: rustchat
        instance: n1
        severity: critical
      exp_annotations:
        summary: n1 has diverged from the other servers
        action: rustchat verify shows what differs; drain it, then replace its data
- interval: 30s
  input_series:
  - series: rustchat_history_damaged{job="rustchat",instance="n1"}
    values: 0x10 1x10
  alert_rule_test:
  - eval_time: 4m
    alertname: RustchatHistoryDamaged
  - eval_time: 6m
    alertname: RustchatHistoryDamaged
    exp_alerts:
    - exp_labels:
        job: rustchat
        instance: n1
        severity: warning
      exp_annotations:
        summary: n1 has damaged history
        action: rustchat status says if the repair needs anything; check its disk
- interval: 30s
  input_series:
  - series: rustchat_raft_poison_entry{job="rustchat",instance="n1"}
    values: 0x10 1x10
  alert_rule_test:
  - eval_time: 4m
    alertname: RustchatPoisonEntry
  - eval_time: 6m
    alertname: RustchatPoisonEntry
    exp_alerts:
    - exp_labels:
        job: rustchat
        instance: n1
        severity: critical
      exp_annotations:
        summary: n1 has stopped at a log entry that it cannot apply
        action: rustchat status names the entry; install a version that can apply it
- interval: 30s
  input_series:
  - series: rustchat_shard_unreachable_slots{job="rustchat",instance="n1"}
    values: 0x10 9x200
  alert_rule_test:
  - eval_time: 5m
    alertname: RustchatHistoryUnreachable
  - eval_time: 8m
    alertname: RustchatHistoryUnreachable
    exp_alerts:
    - exp_labels:
        job: rustchat
        severity: critical
      exp_annotations:
        summary: a part of the history of rustchat is only on servers that are down or behind
        action: rustchat status shows which servers to start or wait for
- interval: 30s
  input_series:
  - series: rustchat_shard_lost_slots{job="rustchat",instance="n1"}
    values: 3x140 9x200
  alert_rule_test:
  - eval_time: 69m
    alertname: RustchatHistoryLost
  - eval_time: 72m
    alertname: RustchatHistoryLost
    exp_alerts:
    - exp_labels:
        job: rustchat
        severity: critical
      exp_annotations:
        summary: a part of the history of rustchat has lost all its copies
        action: rustchat status says how much; only a backup has these messages
- interval: 30s
  input_series:
  - series: rustchat_shard_missing_copies{job="rustchat",instance="n1"}
    values: 0x10 9x200
  alert_rule_test:
  - eval_time: 34m
    alertname: RustchatCopiesMissing
  - eval_time: 37m
    alertname: RustchatCopiesMissing
    exp_alerts:
    - exp_labels:
        job: rustchat
        severity: warning
      exp_annotations:
        summary: the history of rustchat has had too few copies for 30 minutes
        action: start or remove the servers that are down; raise move_rate
- interval: 30s
  input_series:
  - series: rustchat_shard_last_copy_slots{job="rustchat",instance="n1"}
    values: 9x210
  - series: rustchat_shard_missing_copies{job="rustchat",instance="n1"}
    values: 0x10 9x200
  - series: rustchat_shard_copies{job="rustchat",instance="n1"}
    values: 3x210
  alert_rule_test:
  - eval_time: 9m
    alertname: RustchatLastCopy
  - eval_time: 12m
    alertname: RustchatLastCopy
    exp_alerts:
    - exp_labels:
        job: rustchat
        instance: n1
        severity: critical
      exp_annotations:
        summary: n1 has the last live copy of some history
        action: keep it running; start the servers that are down
- interval: 30s
  input_series:
  - series: rustchat_shard_pending_slots{job="rustchat",instance="n1"}
    values: 0x10 9x200
  - series: rustchat_shard_copied_bytes_total{job="rustchat",instance="n1"}
    values: 7x210
  - series: rustchat_shard_pending_slots{job="rustchat",instance="n2"}
    values: 9x210
  - series: rustchat_shard_copied_bytes_total{job="rustchat",instance="n2"}
    values: 0+9x210
  alert_rule_test:
  - eval_time: 19m
    alertname: RustchatMoveStuck
  - eval_time: 22m
    alertname: RustchatMoveStuck
    exp_alerts:
    - exp_labels:
        job: rustchat
        instance: n1
        severity: warning
      exp_annotations:
        summary: n1 has history to copy, but copies nothing
        action: free space on its disk; start the servers that are down
- interval: 30s
  input_series:
  - series: rustchat_shard_log_held_for{job="rustchat",instance="n1"}
    values: 0x10 2x200
  alert_rule_test:
  - eval_time: 34m
    alertname: RustchatLogHeldBack
  - eval_time: 37m
    alertname: RustchatLogHeldBack
    exp_alerts:
    - exp_labels:
        job: rustchat
        instance: n1
        severity: warning
      exp_annotations:
        summary: the log of n1 grows because server 2 is down
        action: start that server, or remove it
- interval: 30s
  input_series:
  - series: rustchat_shard_copies{job="rustchat",instance="n1"}
    values: 3x10 5x200
  - series: rustchat_shard_copies{job="rustchat",instance="n2"}
    values: 3x210
  alert_rule_test:
  - eval_time: 34m
    alertname: RustchatCopiesDiffer
  - eval_time: 37m
    alertname: RustchatCopiesDiffer
    exp_alerts:
    - exp_labels:
        job: rustchat
        severity: warning
      exp_annotations:
        summary: the servers of rustchat differ in the setting copies
        action: set the same on all; the highest applies
- interval: 30s
  input_series:
  - series: rustchat_shard_capacity{job="rustchat",instance="n1"}
    values: 1x10 0x200
  - series: rustchat_shard_capacity{job="rustchat",instance="n2"}
    values: 0x210
  alert_rule_test:
  - eval_time: 19m
    alertname: RustchatNoCapacity
  - eval_time: 22m
    alertname: RustchatNoCapacity
    exp_alerts:
    - exp_labels:
        job: rustchat
        severity: warning
      exp_annotations:
        summary: no running server of rustchat has capacity for the history
        action: set capacity above 0 on the servers that should hold it
- interval: 1m
  input_series:
  - series: rustchat_raft_poison_entries_total{job="rustchat",instance="n1"}
    values: 0x5 1x5
  alert_rule_test:
  - eval_time: 4m
    alertname: RustchatEntryQuarantined
  - eval_time: 8m
    alertname: RustchatEntryQuarantined
    exp_alerts:
    - exp_labels: {severity: warning, job: rustchat, instance: n1}
      exp_annotations:
        summary: n1 has skipped a command that no server can apply
        action: rustchat events names the entry; report the bug
- interval: 30s
  input_series:
  - series: up{job="rustchat",instance="n1"}
    values: 1x4 0x36
  - series: up{job="rustchat",instance="n2"}
    values: 1x20 0x10 1x8
  - series: up{job="rustchat-east",instance="e1"}
    values: 1x40
  - series: up{job="other",instance="o1"}
    values: 0x40
  alert_rule_test:
  - eval_time: 10m
    alertname: RustchatAllServersDown
  - eval_time: 12m
    alertname: RustchatAllServersDown
    exp_alerts:
    - exp_labels:
        job: rustchat
        severity: critical
      exp_annotations:
        summary: no server of rustchat answers
        action: rustchat status; start the servers, or find out why they cannot be reached
  - eval_time: 17m
    alertname: RustchatAllServersDown
- interval: 30s
  input_series:
  - series: up{job="rustchat",instance="n1"}
    values: 1x10 stale
  alert_rule_test:
  - eval_time: 8m
    alertname: RustchatAllServersDown
    exp_alerts:
    - exp_labels:
        job: rustchat
        severity: critical
      exp_annotations:
        summary: no server of rustchat answers
        action: rustchat status; start the servers, or find out why they cannot be reached
- interval: 1m
  input_series:
  - series: rustchat_tls_cert_expiry_timestamp_seconds{job="rustchat",instance="n1"}
    values: 866000x200
  alert_rule_test:
  - eval_time: 80m
    alertname: RustchatTlsCertExpiring
  - eval_time: 120m
    alertname: RustchatTlsCertExpiring
    exp_alerts:
    - exp_labels:
        job: rustchat
        instance: n1
        severity: warning
      exp_annotations:
        summary: a certificate of n1 for IRC, webhooks or browsers expires soon
        action: renew the files in tls_cert and tls_key, or web.pem with rustchat keys web; no restart is needed
- interval: 1m
  input_series:
  - series: rustchat_tls_cert_expiry_timestamp_seconds{job="rustchat",instance="n1"}
    values: 90000x200
  - series: rustchat_tls_cert_overdue_timestamp_seconds{job="rustchat",instance="n1"}
    values: 3600x200
  alert_rule_test:
  - eval_time: 110m
    alertname: RustchatTlsCertExpiring
  - eval_time: 130m
    alertname: RustchatTlsCertExpiring
    exp_alerts:
    - exp_labels:
        job: rustchat
        instance: n1
        severity: warning
      exp_annotations:
        summary: a certificate of n1 for IRC, webhooks or browsers expires soon
        action: renew the files in tls_cert and tls_key, or web.pem with rustchat keys web; no restart is needed
- interval: 1m
  input_series:
  - series: rustchat_gateway_problem{job="rustchat",instance="n1",gateway="web",cause="name_missing"}
    values: 1x60
  - series: rustchat_gateway_problem{job="rustchat",instance="n2",gateway="web",cause="origin_refused"}
    values: 1x60
  alert_rule_test:
  - eval_time: 4m
    alertname: RustchatGatewayUnusable
  - eval_time: 6m
    alertname: RustchatGatewayUnusable
    exp_alerts:
    - exp_labels:
        job: rustchat
        instance: n1
        gateway: web
        cause: name_missing
        severity: critical
      exp_annotations:
        summary: 'the gateway web of n1 is unusable: name_missing'
        action: rustchat status names the file or the host; a corrected certificate needs no restart
- interval: 1m
  input_series:
  - series: rustchat_gateway_problem{job="rustchat",instance="n1",gateway="web",cause="renewal_failed"}
    values: 1x60
  - series: rustchat_gateway_problem{job="rustchat",instance="n1",gateway="irc",cause="renewal_failed"}
    values: 1x60
  alert_rule_test:
  - eval_time: 14m
    alertname: RustchatTlsRenewalFailed
  - eval_time: 16m
    alertname: RustchatTlsRenewalFailed
    exp_alerts:
    - exp_labels:
        job: rustchat
        instance: n1
        severity: warning
      exp_annotations:
        summary: n1 cannot load the certificate of its gateways, and shows the earlier one
        action: rustchat status names the file; correct it before the server restarts
- interval: 1m
  input_series:
  - series: rustchat_gateway_problem{job="rustchat",instance="n1",gateway="web",cause="order_failed"}
    values: 1x70
  alert_rule_test:
  - eval_time: 59m
    alertname: RustchatOrderFailed
  - eval_time: 61m
    alertname: RustchatOrderFailed
    exp_alerts:
    - exp_labels:
        job: rustchat
        instance: n1
        severity: warning
      exp_annotations:
        summary: n1 gets no new certificate by ACME
        action: rustchat status has the error; correct its cause, and reload the server
- interval: 1m
  input_series:
  - series: rustchat_push_enabled{job="rustchat",instance="n1"}
    values: 0x40
  - series: rustchat_push_enabled{job="rustchat",instance="n2"}
    values: 1x40
  alert_rule_test:
  - eval_time: 29m
    alertname: RustchatPushMissing
  - eval_time: 31m
    alertname: RustchatPushMissing
    exp_alerts:
    - exp_labels:
        job: rustchat
        instance: n1
        severity: warning
      exp_annotations:
        summary: n1 has push off, unlike other servers
        action: set push = true, and restart the server
- interval: 1m
  input_series:
  - series: rustchat_push_failing_hosts{job="rustchat",instance="n1"}
    values: 1x40
  - series: rustchat_push_failing_hosts{job="rustchat",instance="n2"}
    values: 0x4 1x15 0x20
  alert_rule_test:
  - eval_time: 19m
    alertname: RustchatPushFailing
  - eval_time: 21m
    alertname: RustchatPushFailing
    exp_alerts:
    - exp_labels:
        job: rustchat
        instance: n1
        severity: warning
      exp_annotations:
        summary: n1 fails to send to a push service
        action: rustchat status names the service and the error
- interval: 1m
  input_series:
  - series: rustchat_hooks_paging_nobody{job="rustchat",instance="n1"}
    values: 2x9 0x10
  - series: rustchat_hooks_paging_nobody{job="rustchat",instance="n2"}
    values: 2x9 0x10
  - series: rustchat_hooks_paging_nobody{job="rustchat",instance="n3"}
    values: 0x20
  - series: rustchat_hooks_paging_nobody{job="rustchat-east",instance="e1"}
    values: 0x2 1x2 0x14
  alert_rule_test:
  - eval_time: 4m
    alertname: RustchatHookPagesNobody
  - eval_time: 6m
    alertname: RustchatHookPagesNobody
    exp_alerts:
    - exp_labels:
        job: rustchat
        severity: critical
      exp_annotations:
        summary: an urgent webhook of rustchat can page none of its recipients
        action: rustchat push status names the webhook, its recipients and the causes
  - eval_time: 11m
    alertname: RustchatHookPagesNobody
- interval: 1m
  input_series:
  - series: rustchat_push_paused{job="rustchat",instance="n1"}
    values: 1x40
  - series: rustchat_push_enabled{job="rustchat",instance="n1"}
    values: 1x40
  alert_rule_test:
  - eval_time: 29m
    alertname: RustchatPushPaused
  - eval_time: 31m
    alertname: RustchatPushPaused
    exp_alerts:
    - exp_labels:
        job: rustchat
        severity: warning
      exp_annotations:
        summary: push is paused in rustchat, so no phone is called
        action: run rustchat push resume
- interval: 1m
  input_series:
  - series: rustchat_gateway_port{job="rustchat",instance="n1",gateway="hooks",port="own"}
    values: 1x60
  - series: rustchat_gateway_port{job="rustchat",instance="n2",gateway="hooks",port="own"}
    values: 1x60
  - series: rustchat_gateway_port{job="rustchat",instance="n3",gateway="hooks",port="unset"}
    values: 1x60
  - series: rustchat_gateway_port{job="rustchat",instance="n1",gateway="web",port="own"}
    values: 1x60
  - series: rustchat_gateway_port{job="rustchat",instance="n2",gateway="web",port="own"}
    values: 1x60
  - series: rustchat_gateway_port{job="rustchat",instance="n3",gateway="web",port="unset"}
    values: 0x60
  - series: rustchat_gateway_port{job="rustchat",instance="n1",gateway="irc",port="own"}
    values: 1x60
  - series: rustchat_gateway_port{job="rustchat",instance="n2",gateway="irc",port="unset"}
    values: 1x60
  - series: rustchat_gateway_port{job="rustchat",instance="n3",gateway="irc",port="unset"}
    values: 1x60
  alert_rule_test:
  - eval_time: 29m
    alertname: RustchatGatewayMissing
  - eval_time: 31m
    alertname: RustchatGatewayMissing
    exp_alerts:
    - exp_labels:
        job: rustchat
        instance: n3
        gateway: hooks
        port: unset
        severity: warning
      exp_annotations:
        summary: n3 lacks the gateway hooks, which other servers have
        action: give that setting an address or off, and restart the server
- interval: 1m
  input_series:
  - series: rustchat_gateway_problem{job="rustchat",instance="n1",gateway="web",cause="origin_refused"}
    values: 1x60
  - series: rustchat_gateway_problem{job="rustchat",instance="n2",gateway="web",cause="origin_refused"}
    values: 1x60
  alert_rule_test:
  - eval_time: 4m
    alertname: RustchatOriginRefused
  - eval_time: 6m
    alertname: RustchatOriginRefused
    exp_alerts:
    - exp_labels:
        job: rustchat
        severity: info
      exp_annotations:
        summary: rustchat has refused a page whose origin is not in web_urls
        action: rustchat status names the origin; if it is yours, add it to web_urls
