# Alerts on a cluster, for Prometheus. Scrape every server's admin port at /metrics under one job
# for each cluster; see docs/admin/monitoring.md. Tested by rustchat.test.yml with promtool.
groups:
  - name: rustchat
    rules:
      - alert: RustchatServerDown
        expr: up{job=~"rustchat.*"} == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          action: "rustchat status; start it, or find out why it cannot be reached"

      # The other critical alerts need a running server. Service discovery may also drop the targets.
      - alert: RustchatAllServersDown
        expr: >
          count by (job) (count_over_time(up{job=~"rustchat.*"}[1d]))
          unless max by (job) (up{job=~"rustchat.*"}) == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "no server of {{ $labels.job }} answers"
          action: "rustchat status; start the servers, or find out why they cannot be reached"

      - alert: RustchatNoLeader
        expr: max by (job) (rustchat_raft_has_leader) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.job }} has had no leader for a minute: writes wait"
          action: "rustchat dash, rustchat events: see who campaigned, and why votes were refused"

      - alert: RustchatNoQuorum
        expr: >
          max by (job) (rustchat_raft_quorum_voters{state="live"})
          < max by (job) (rustchat_raft_quorum_voters{state="needed"})
        for: 3m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.job }}: fewer voters are up than a majority"
          action: "start the missing servers or their databases; if their data is lost permanently: docs/admin/recovery.md, recover plan"

      - alert: RustchatNoSpareServer
        expr: >
          max by (job) (rustchat_raft_quorum_voters{state="live"})
          == max by (job) (rustchat_raft_quorum_voters{state="needed"})
          and max by (job) (rustchat_raft_quorum_voters{state="configured"}) > 2
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.job }} stops when one more server fails"
          action: "bring the missing server back, or replace it: serve --rejoin"

      - alert: RustchatLeaderFlapping
        expr: max by (job) (increase(rustchat_raft_leader_changes_seen_total[15m])) > 3.5
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.job }} changed its leader 4 times or more in 15 minutes"
          action: "rustchat events --kind election; check disks and network"

      # The gauge is zero between messages, so the rule bridges short pauses. One spike does not fire it.
      - alert: RustchatSlowCommits
        expr: max_over_time(rustchat_raft_commit_wait_seconds[1m]) >= 2
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }}: messages wait 2 s or more for a commit"
          action: "rustchat status; check the disks and the leader's network"

      - alert: RustchatSlowDisk
        expr: >
          histogram_quantile(0.99, sum by (job, instance, le)
          (rate(rustchat_storage_fsync_duration_seconds_bucket[5m]))) > 0.075
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }}: 1% of syncs take more than a tenth of an election timeout"
          action: "move the leadership away with rustchat leader transfer; check its disk"

      - alert: RustchatSyncStuck
        expr: rustchat_storage_fsync_pending_seconds > 1
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }}: a sync does not return"
          action: "its disk stalls: stop the server; the others continue"

      # Servers are scraped at different times, between which a busy log goes on.
      - alert: RustchatLagging
        expr: >
          max by (job) (rustchat_raft_commit_index offset 1m)
          - on (job) group_right () rustchat_raft_applied_index > 1000
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is more than 1,000 entries behind"
          action: "rustchat dash shows whether it is catching up"

      - alert: RustchatBehind
        expr: rustchat_raft_lag_seconds > 3
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is behind the other servers, and has no clients"
          action: "check its line and its disk; stop no other server until it has caught up"

      - alert: RustchatClockSkew
        expr: abs(rustchat_clock_seconds - timestamp(rustchat_clock_seconds)) > 5
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "the clock of {{ $labels.instance }} is off"
          action: "set the clock: message times follow the clocks of a majority"

      - alert: RustchatDiskLow
        expr: >
          rustchat_storage_disk_free_bytes / rustchat_storage_disk_total_bytes < 0.15
          and predict_linear(rustchat_storage_disk_free_bytes[4h], 4 * 3600) < 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "the data disk of {{ $labels.instance }} will be full within four hours"
          action: "free space: new messages wait while a majority's disks are full"

      - alert: RustchatCertificateExpiring
        expr: rustchat_certificate_expiry_timestamp_seconds - time() < 30 * 24 * 3600
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "the certificate of {{ $labels.instance }} expires within 30 days"
          action: "rustchat keys renew ID, and copy the file to the server; no restart is needed"

      # Servers up to version 0.3.0 report only the expiry.
      - alert: RustchatTlsCertExpiring
        expr: >
          time() - (rustchat_tls_cert_overdue_timestamp_seconds
            or rustchat_tls_cert_expiry_timestamp_seconds - 10 * 24 * 3600) > 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "a certificate of {{ $labels.instance }} for IRC, webhooks or browsers expires soon"
          action: "renew the files in tls_cert and tls_key, or web.pem with rustchat keys web; no restart is needed"

      - alert: RustchatGatewayUnusable
        expr: rustchat_gateway_problem{cause=~"certificate_unusable|certificate_pending|name_missing"} == 1
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "the gateway {{ $labels.gateway }} of {{ $labels.instance }} is unusable: {{ $labels.cause }}"
          action: "rustchat status names the file or the host; a corrected certificate needs no restart"

      - alert: RustchatTlsRenewalFailed
        expr: max without (gateway, cause) (rustchat_gateway_problem{cause="renewal_failed"}) == 1
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot load the certificate of its gateways, and shows the earlier one"
          action: "rustchat status names the file; correct it before the server restarts"

      - alert: RustchatOrderFailed
        expr: max without (gateway, cause) (rustchat_gateway_problem{cause="order_failed"}) == 1
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} gets no new certificate by ACME"
          action: "rustchat status has the error; correct its cause, and reload the server"

      # Route this one outside rustchat: the broken webhook may be the one that would deliver it.
      - alert: RustchatHookPagesNobody
        expr: max by (job) (rustchat_hooks_paging_nobody) > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "an urgent webhook of {{ $labels.job }} can page none of its recipients"
          action: "rustchat push status names the webhook, its recipients and the causes"

      - alert: RustchatPushPaused
        expr: max by (job) (rustchat_push_paused * rustchat_push_enabled) == 1
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "push is paused in {{ $labels.job }}, so no phone is called"
          action: "run rustchat push resume"

      # One temporary error can keep the gauge up for 15 minutes, so the rule waits a little longer.
      - alert: RustchatPushFailing
        expr: rustchat_push_failing_hosts > 0
        for: 20m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} fails to send to a push service"
          action: "rustchat status names the service and the error"

      - alert: RustchatPushMissing
        expr: rustchat_push_enabled == 0 and on (job) rustchat_push_enabled == 1
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has push off, unlike other servers"
          action: "set push = true, and restart the server"

      - alert: RustchatGatewayMissing
        expr: >
          rustchat_gateway_port{port="unset"} == 1
          and on (job, gateway)
            sum by (job, gateway) (rustchat_gateway_port{port="own"})
            >= sum by (job, gateway) (rustchat_gateway_port{port="unset"})
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} lacks the gateway {{ $labels.gateway }}, which other servers have"
          action: "give that setting an address or off, and restart the server"

      # Anybody who reaches the page can cause this one, so it should wake nobody.
      - alert: RustchatOriginRefused
        expr: max by (job) (rustchat_gateway_problem{cause="origin_refused"}) == 1
        for: 5m
        labels: { severity: info }
        annotations:
          summary: "{{ $labels.job }} has refused a page whose origin is not in web_urls"
          action: "rustchat status names the origin; if it is yours, add it to web_urls"

      - alert: RustchatStorageDown
        expr: rustchat_storage_up == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "the database of {{ $labels.instance }} does not answer"
          action: "bring the database back; the server then resumes by itself"

      - alert: RustchatForgottenDrain
        expr: rustchat_draining == 1
        for: 12h
        labels: { severity: info }
        annotations:
          summary: "{{ $labels.instance }} has been drained for half a day"
          action: "rustchat undrain"

      - alert: RustchatLinkDown
        expr: max by (job, cluster) (rustchat_link_up) == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.job }} receives nothing from the cluster {{ $labels.cluster }}"
          action: "rustchat link list says why; messages are queued meanwhile"

      - alert: RustchatLinkStopped
        expr: max by (job, cluster) (rustchat_link_stopped) == 1
        labels: { severity: critical }
        annotations:
          summary: "the cluster {{ $labels.cluster }} sent {{ $labels.job }} a different history than before"
          action: "ask its administrator whether it was restored; then rustchat link resume"

      - alert: RustchatLinkQueue
        expr: min by (job, cluster) (rustchat_link_queue_depth) > 1000
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "the cluster {{ $labels.cluster }} does not fetch the messages of {{ $labels.job }}"
          action: "ask its administrator: it is down, cannot reach this one, or is too slow"

      - alert: RustchatLinkTurnedDown
        expr: max by (job, cluster) (increase(rustchat_link_turned_down_total[15m])) > 0
        labels: { severity: warning }
        annotations:
          summary: "the cluster {{ $labels.cluster }} sent {{ $labels.job }} invalid data"
          action: "rustchat link list; ask its administrator, or rustchat link distrust"

      - alert: RustchatBackupOld
        expr: >
          time() - max by (job)
          (max_over_time(rustchat_backup_last_success_timestamp_seconds[26h])) > 26 * 3600
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.job }} has had no verified backup for more than a day"
          action: "systemctl status rustchat-backup; systemctl enable --now rustchat-backup.timer"

      - alert: RustchatBackupCopyFailed
        expr: rustchat_backup_copy_failed == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "the last backup of {{ $labels.instance }} was not copied off the host"
          action: "journalctl -u rustchat-backup; correct backup_copy; systemctl start rustchat-backup"

      - alert: RustchatBackupRecipientsMissing
        expr: rustchat_backup_recipients_missing == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "the nightly backups of {{ $labels.instance }} have lost their encryption setting"
          action: "set backup_recipients; systemctl start rustchat-backup"

      - alert: RustchatRetentionBehind
        expr: rustchat_retention_lag_seconds > 3600
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} still has text that expired over an hour ago"
          action: "read its log; check its disk or database"

      - alert: RustchatHistoryOverLimit
        expr: >
          max by (job) (rustchat_history_bytes)
          > 1.1 * max by (job) (rustchat_retention_max_bytes > 0)
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "the history of {{ $labels.job }} stays above its limit"
          action: "rustchat retention shows the limits"

      - alert: RustchatFilesNearlyFull
        expr: >
          max by (job) (rustchat_files_bytes)
          > 0.9 * max by (job) (rustchat_files_max_bytes > 0)
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.job }} will soon refuse files"
          action: "rustchat retention set --files-age removes old ones; --files-size raises the limit"

      - alert: RustchatQuotaNearlyUsed
        expr: max by (job) (rustchat_quota_users_near_limit) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "users of {{ $labels.job }} have nearly used up their quota"
          action: "rustchat quota shows who"

      - alert: RustchatDiverged
        expr: rustchat_state_diverged == 1
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has diverged from the other servers"
          action: "rustchat verify shows what differs; drain it, then replace its data"

      - alert: RustchatHistoryDamaged
        expr: rustchat_history_damaged == 1
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has damaged history"
          action: "rustchat status says if the repair needs anything; check its disk"

      - alert: RustchatEntryQuarantined
        expr: increase(rustchat_raft_poison_entries_total[1h]) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has skipped a command that no server can apply"
          action: "rustchat events names the entry; report the bug"

      - alert: RustchatPoisonEntry
        expr: rustchat_raft_poison_entry == 1
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has stopped at a log entry that it cannot apply"
          action: "rustchat status names the entry; install a version that can apply it"

      - alert: RustchatHistoryUnreachable
        expr: min by (job) (rustchat_shard_unreachable_slots) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "a part of the history of {{ $labels.job }} is only on servers that are down or behind"
          action: "rustchat status shows which servers to start or wait for"

      - alert: RustchatHistoryLost
        expr: >
          max by (job) (rustchat_shard_lost_slots)
          > max by (job) (max_over_time(rustchat_shard_lost_slots[1d] offset 1h))
        labels: { severity: critical }
        annotations:
          summary: "a part of the history of {{ $labels.job }} has lost all its copies"
          action: "rustchat status says how much; only a backup has these messages"

      - alert: RustchatCopiesMissing
        expr: min by (job) (rustchat_shard_missing_copies) > 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "the history of {{ $labels.job }} has had too few copies for 30 minutes"
          action: "start or remove the servers that are down; raise move_rate"

      - alert: RustchatLastCopy
        expr: >
          rustchat_shard_last_copy_slots > 0 and rustchat_shard_missing_copies > 0
          and rustchat_shard_copies > 1
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has the last live copy of some history"
          action: "keep it running; start the servers that are down"

      - alert: RustchatMoveStuck
        expr: >
          rustchat_shard_pending_slots > 0
          and rate(rustchat_shard_copied_bytes_total[5m]) == 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has history to copy, but copies nothing"
          action: "free space on its disk; start the servers that are down"

      - alert: RustchatLogHeldBack
        expr: rustchat_shard_log_held_for > 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "the log of {{ $labels.instance }} grows because server {{ $value }} is down"
          action: "start that server, or remove it"

      - alert: RustchatCopiesDiffer
        expr: max by (job) (rustchat_shard_copies) != min by (job) (rustchat_shard_copies)
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "the servers of {{ $labels.job }} differ in the setting copies"
          action: "set the same on all; the highest applies"

      - alert: RustchatNoCapacity
        expr: max by (job) (rustchat_shard_capacity) == 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "no running server of {{ $labels.job }} has capacity for the history"
          action: "set capacity above 0 on the servers that should hold it"
