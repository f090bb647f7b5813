# Generated from deploy/monitoring/rules.yaml by "npm run generate".
groups:
  - name: quorate
    rules:
      - record: quorate:voters:expected
        expr: max by (job) (quorate_members{job=~".*quorate.*", role="voter"})
      - record: quorate:voters:running
        expr: count by (job) (etcd_server_is_learner{job=~".*quorate.*"} == 0)

  - name: quorate-availability
    rules:
      - alert: QuorateDown
        # A pod without an address is no target, so its "up" ends instead of becoming 0.
        expr: |
          max by (job) (max_over_time(up{job=~".*quorate.*"}[1d]))
            unless max by (job) (up{job=~".*quorate.*"}) == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: No member of {{ $labels.job }} runs.
          description: Prometheus reaches no member. Clients can neither read nor write.
          action: Start the members. If Prometheus alone cannot reach them, "quorate status" answers. If you have removed the cluster, silence this alert for a day.
      - alert: QuorateNoLeader
        expr: max by (job) (etcd_server_has_leader{job=~".*quorate.*"}) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.job }} has no leader."
          description: No write succeeds. Most often less than a majority of the members runs.
          action: Start members until a majority runs. See "The majority is lost" in docs/operating/troubleshooting.md.
      - alert: QuorateQuorumAtRisk
        expr: |
          quorate:voters:running <= floor(quorate:voters:expected / 2) + 1
            and quorate:voters:running < quorate:voters:expected
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.job }} does not survive the loss of another member."
          description: Only {{ $value }} of its voters run, and no majority is left if one more stops.
          action: Start the missing members, or replace them. Restart no other member until then.
      - alert: QuorateMemberDown
        expr: quorate:voters:expected - quorate:voters:running > 0
        for: 3m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} of the members of {{ $labels.job }} do not run."
          description: The cluster serves as long as a majority runs.
          action: Run "quorate doctor". Start the member again; if its data is gone, replace it.
      - alert: QuorateMemberAlone
        expr: |
          etcd_server_has_leader{job=~".*quorate.*"} == 0
            and on (job) max by (job) (etcd_server_has_leader{job=~".*quorate.*"}) == 1
        for: 3m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.job }} does not reach the leader."
          description: Other members know a leader. Clients of this one get errors.
          action: Read its log. Check the network between the peer ports, and the certificates of the members.
      - alert: QuoratePeerUnreachable
        # QuorateMemberDown reports a voter that does not run.
        expr: |
          max by (job, Remote) (etcd_network_active_peers{job=~".*quorate.*"} == bool 0) == 1
            unless on (job) quorate:voters:expected > quorate:voters:running
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Not all members of {{ $labels.job }} reach the member {{ $labels.Remote }}.
          description: It is a learner that does not run, or it is cut off, or it refuses the connection.
          action: Run "quorate doctor", which names the cause.
      - alert: QuorateManyLeaderChanges
        expr: max by (job) (increase(etcd_server_leader_changes_seen_total{job=~".*quorate.*"}[15m])) > 4
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The leader of {{ $labels.job }} changes often.
          description: There were about {{ $value | humanize }} changes in 15 minutes. Writes wait during each of them.
          action: Look for a slow disk, a busy CPU or a bad network. A longer --election-timeout helps slow networks.
      - alert: QuorateDiskHangs
        expr: quorate_disk_hung_seconds{job=~".*quorate.*"} > 10
        labels: { severity: critical }
        annotations:
          summary: The disk of {{ $labels.instance }} in {{ $labels.job }} hangs.
          description: A write to the log has had no answer for {{ $value | humanizeDuration }}. The member does not count for a majority.
          action: Check the volume of its data directory. If the disk is lost, replace the member.

  - name: quorate-speed
    rules:
      - alert: QuorateSlowDisk
        expr: |
          histogram_quantile(0.99, sum by (job, instance, le) (
            rate(etcd_disk_wal_fsync_duration_seconds_bucket{job=~".*quorate.*"}[5m])
          )) > 0.1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: The disk of {{ $labels.instance }} in {{ $labels.job }} is slow.
          description: One in a hundred flushes of the log takes longer than {{ $value | humanizeDuration }}.
          action: Give the member a disk of its own, preferably an SSD. "quorate doctor" measures it.
      - alert: QuorateLeaderGaveWay
        expr: increase(quorate_leader_handovers_total{job=~".*quorate.*", reason!="priority"}[15m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.job }} gave up leadership: {{ $labels.reason }}."
          description: It was far slower than the other members. As a follower it delays only its own clients.
          action: Its log has the delay. Check its disk and its CPU; "quorate doctor" measures the disk.
      - alert: QuorateSlowWrites
        expr: |
          histogram_quantile(0.99, sum by (job, le) (
            rate(etcd_server_request_duration_seconds_bucket{job=~".*quorate.*", type=~"Put|DeleteRange|Txn"}[5m])
          )) > 0.5
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Writes to {{ $labels.job }} are slow.
          description: One in a hundred takes longer than {{ $value | humanizeDuration }}.
          action: Compare the disks and the CPU of the members on the dashboard.
      - alert: QuorateWritesPending
        expr: min_over_time(etcd_server_proposals_pending{job=~".*quorate.*"}[5m]) > 100
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Writes queue at {{ $labels.instance }} of {{ $labels.job }}.
          description: At least {{ $value }} writes have been waiting all the time.
          action: Clients write faster than the cluster can. Look for a slow disk, or write less.
      - alert: QuorateMemberLags
        # More than a minute of writes: members are not asked at the same moment. Or the member's own backlog is long.
        expr: |
          max by (job) (etcd_server_proposals_committed_total{job=~".*quorate.*"})
            - on (job) group_right ()
          etcd_server_proposals_applied_total{job=~".*quorate.*"}
            > on (job) group_left ()
          60 * clamp_min(max by (job) (rate(etcd_server_proposals_committed_total{job=~".*quorate.*"}[5m])), 10)
            or
          etcd_server_proposals_committed_total{job=~".*quorate.*"}
            - etcd_server_proposals_applied_total{job=~".*quorate.*"} >= 5000
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.job }} lags behind."
          description: It has yet to apply {{ $value | humanize }} entries. Reads with --serializable are that old.
          action: Look at its disk, its CPU and its network.
      - alert: QuorateWritesFail
        expr: increase(etcd_server_proposals_failed_total{job=~".*quorate.*"}[10m]) > 5
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Writes fail at {{ $labels.instance }} of {{ $labels.job }}.
          description: About {{ $value | humanize }} writes got no answer from the cluster in 10 minutes.
          action: The member does not reach a majority in time. Run "quorate doctor".
      - alert: QuorateCallsFail
        expr: |
          sum by (job) (rate(grpc_server_handled_total{
            job=~".*quorate.*",
            grpc_code=~"Unknown|DeadlineExceeded|ResourceExhausted|Internal|Unavailable|DataLoss"
          }[5m]))
            / sum by (job) (rate(grpc_server_handled_total{job=~".*quorate.*"}[5m])) > 0.05
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Many calls to {{ $labels.job }} fail.
          description: The members answer {{ $value | humanizePercentage }} of the calls with an error that is not the client's.
          action: The dashboard shows the errors by their code. Read the logs of the members.

  - name: quorate-data
    rules:
      - alert: QuorateSpaceLow
        expr: |
          etcd_mvcc_db_total_size_in_use_in_bytes{job=~".*quorate.*"}
            / etcd_server_quota_backend_bytes{job=~".*quorate.*"} > 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.job }} is nearly full."
          description: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its quota. At 100 %, writes that take space are refused."
          action: Delete keys and compact, or raise --quota-backend-bytes. See docs/operating/space.md.
      - alert: QuoratePrefixQuotaNearlyFull
        # A limit of 0 closes a prefix on purpose.
        expr: |
          max by (job, quota, resource) (
            quorate_prefix_quota_used{job=~".*quorate.*"} / (quorate_prefix_quota_limit{job=~".*quorate.*"} > 0)
          ) > 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The quota {{ $labels.quota }} of a prefix in {{ $labels.job }} is nearly full.
          description: The prefix uses {{ $value | humanizePercentage }} of its limit of {{ $labels.resource }}. Writes beyond the limit are refused.
          action: Run "quorate usage", which shows the prefix beside this id. Delete keys there, or raise the limit with "quorate quota set". See docs/operating/space.md#quotas-of-prefixes.
      - alert: QuorateDiskNearlyFull
        expr: quorate_disk_free_bytes{job=~".*quorate.*"} / quorate_disk_size_bytes{job=~".*quorate.*"} < 0.1
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: The disk of {{ $labels.instance }} in {{ $labels.job }} is nearly full.
          description: Only {{ $value | humanizePercentage }} of it is free. A member with a full disk stops.
          action: Make room, or enlarge the disk. Acknowledged writes are safe.
      - alert: QuorateAlarm
        expr: max by (job, alarm) (quorate_alarms{job=~".*quorate.*"}) > 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.job }} has raised the alarm {{ $labels.alarm }}."
          description: After NOSPACE, writes that take space are refused, but locks and leaders go on while the member has a reserve. After CORRUPT, members differ. After STALE, no member serves until you decide which data to keep.
          action: Run "quorate doctor". See docs/operating/space.md, or "A member is damaged" or "The alarm STALE" in docs/operating/troubleshooting.md.
      - alert: QuorateMemberIsolated
        expr: |
          quorate_isolated{job=~".*quorate.*"} == 1
            unless on (job, instance) quorate_alarms{job=~".*quorate.*", alarm="STALE"}
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.job }} serves nothing, because its data is wrong."
          description: A member repairs itself within minutes if a majority has the right data.
          action: See "A member is damaged" in docs/operating/troubleshooting.md, and check its disk.
      - alert: QuorateSplit
        expr: |
          count by (job) (count by (job, cluster_id) (quorate_cluster_info{job=~".*quorate.*"})) > 1
            or count by (job) (count by (job, history_id) (quorate_cluster_info{job=~".*quorate.*", history_id!=""})) > 1
            or sum by (job) (etcd_server_is_leader{job=~".*quorate.*"}) > 1
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: The members of {{ $labels.job }} are not one cluster.
          description: They have different cluster ids, histories or leaders. Each side may accept writes of its own.
          action: Delete no data directory. Run "quorate doctor" with the endpoints of all members. See "Two histories" in docs/operating/troubleshooting.md.
      - alert: QuorateCheckFails
        # QuorateAlarm and QuorateMemberIsolated report these two checks.
        expr: quorate_check_failing{job=~".*quorate.*", check!~"alarms|data"} == 1
        for: 3m
        labels: { severity: critical }
        annotations:
          summary: The check "{{ $labels.check }}" fails at {{ $labels.instance }} of {{ $labels.job }}.
          description: The member has found something for which "quorate doctor" fails.
          action: Run "quorate doctor", which names the cause and the fix.
      - alert: QuorateCertificateExpires
        expr: quorate_certificate_expiry_seconds{job=~".*quorate.*"} - time() < 10 * 86400
        labels: { severity: warning }
        annotations:
          summary: A certificate of {{ $labels.instance }} in {{ $labels.job }} expires soon.
          description: "{{ $labels.file }} is valid for {{ $value | humanizeDuration }} more."
          action: Run "quorate certs renew", and copy the new files to the members. They notice it by themselves.
      - alert: QuorateBackupBehind
        expr: max by (job) (quorate_backup_age_seconds{job=~".*quorate.*"}) > 60
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: The backup of {{ $labels.job }} is behind.
          description: It lacks the changes of the last {{ $value | humanizeDuration }}. They are lost if all disks are.
          action: Run "quorate doctor", which names the cause. See "When the backup fails" in docs/operating/backup.md.
      - alert: QuorateBackupNotWritten
        expr: |
          max by (job) (quorate_backup_writer{job=~".*quorate.*"}) == 0
            and max by (job) (etcd_server_is_leader{job=~".*quorate.*"}) == 1
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: No member of {{ $labels.job }} writes the backup.
          description: Some members have --backup-url, but the leader has none.
          action: Give all members the same backup options. See "When the backup fails" in docs/operating/backup.md.
      - alert: QuorateBackupGap
        expr: sum by (job) (increase(quorate_backup_gaps_total{job=~".*quorate.*"}[1h])) > 0
        labels: { severity: warning }
        annotations:
          summary: The backup of {{ $labels.job }} has a gap.
          description: It fell so far behind that it began again with a snapshot. The moments in the gap cannot be restored.
          action: Run "quorate backup list" to see the gap. See "When the backup fails" in docs/operating/backup.md.
