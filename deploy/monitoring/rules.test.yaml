# Tests of the alerts: promtool test rules rules.test.yaml
rule_files: [rules.yaml]
evaluation_interval: 1m

tests:
  - name: one of three members stops
    interval: 1m
    input_series:
      - { series: 'up{job="quorate", instance="n1"}', values: 1x20 }
      - { series: 'up{job="quorate", instance="n2"}', values: 1x20 }
      - { series: 'up{job="quorate", instance="n3"}', values: 1 1 0x18 }
      - { series: 'quorate_members{job="quorate", instance="n1", role="voter"}', values: 3x20 }
      - { series: 'quorate_members{job="quorate", instance="n2", role="voter"}', values: 3x20 }
      - { series: 'etcd_server_is_learner{job="quorate", instance="n1"}', values: 0x20 }
      - { series: 'etcd_server_is_learner{job="quorate", instance="n2"}', values: 0x20 }
      - { series: 'etcd_server_is_learner{job="quorate", instance="n3"}', values: 0 0 stale }
      - { series: 'etcd_server_has_leader{job="quorate", instance="n1"}', values: 1x20 }
      - { series: 'etcd_server_has_leader{job="quorate", instance="n2"}', values: 1x20 }
    alert_rule_test:
      - { eval_time: 1m, alertname: QuorateMemberDown }
      - eval_time: 12m
        alertname: QuorateMemberDown
        exp_alerts:
          - exp_labels: { job: quorate, severity: warning }
            exp_annotations:
              summary: 1 of the members of quorate do not run.
              description: The cluster serves as long as a majority runs.
              action: Run "quorate doctor". Start the member again; if its data is gone, replace it.
      - eval_time: 12m
        alertname: QuorateQuorumAtRisk
        exp_alerts:
          - exp_labels: { job: quorate, severity: critical }
            exp_annotations:
              summary: quorate does not survive the loss of another member.
              description: Only 2 of its voters run, and no majority is left if one more stops.
              action: Start the missing members, or replace them. Restart no other member until then.
      - { eval_time: 12m, alertname: QuorateDown }
      - { eval_time: 12m, alertname: QuorateNoLeader }

  - name: one of five members stops, which leaves one to spare
    interval: 1m
    input_series:
      - { series: 'quorate_members{job="quorate", instance="n1", role="voter"}', values: 5x20 }
      - { series: 'etcd_server_is_learner{job="quorate", instance="n1"}', values: 0x20 }
      - { series: 'etcd_server_is_learner{job="quorate", instance="n2"}', values: 0x20 }
      - { series: 'etcd_server_is_learner{job="quorate", instance="n3"}', values: 0x20 }
      - { series: 'etcd_server_is_learner{job="quorate", instance="n4"}', values: 0x20 }
    promql_expr_test:
      - { expr: 'ALERTS{alertname="QuorateQuorumAtRisk"}', eval_time: 15m }
      - expr: count(ALERTS{alertname="QuorateMemberDown", alertstate="firing"})
        eval_time: 15m
        exp_samples: [{ labels: "{}", value: 1 }]

  - name: a development cluster of one member is at no special risk
    interval: 1m
    input_series:
      - { series: 'quorate_members{job="quorate", role="voter"}', values: 1x20 }
      - { series: 'etcd_server_is_learner{job="quorate"}', values: 0x20 }
    promql_expr_test:
      - { expr: ALERTS, eval_time: 15m }

  - name: no member runs
    interval: 1m
    input_series:
      - { series: 'up{job="shop/quorate", instance="n1"}', values: 0x10 }
      - { series: 'up{job="shop/quorate", instance="n2"}', values: 0x10 }
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 5m
        exp_samples:
          - labels: 'ALERTS{alertname="QuorateDown", alertstate="firing", job="shop/quorate", severity="critical"}'
            value: 1

  - name: all pods of one cluster are gone for two hours, and those of another are replaced
    interval: 1m
    input_series:
      - { series: 'up{job="shop/quorate", instance="n1"}', values: 1x9 stale _x119 1x10 }
      - { series: 'up{job="shop/quorate", instance="n2"}', values: 1x9 stale }
      - { series: 'up{job="mail/quorate", instance="old"}', values: 1x9 stale }
      - { series: 'up{job="mail/quorate", instance="new"}', values: _x10 1x130 }
    promql_expr_test:
      - { expr: ALERTS, eval_time: 9m }
      - expr: ALERTS
        eval_time: 12m
        exp_samples: &gone
          - labels: 'ALERTS{alertname="QuorateDown", alertstate="firing", job="shop/quorate", severity="critical"}'
            value: 1
      - { expr: ALERTS, eval_time: 125m, exp_samples: *gone }
      - { expr: ALERTS, eval_time: 135m }

  - name: nobody leads one cluster, and one member of another does not reach the leader
    interval: 1m
    input_series:
      - { series: 'etcd_server_has_leader{job="quorate-a", instance="a1"}', values: 0x10 }
      - { series: 'etcd_server_has_leader{job="quorate-a", instance="a2"}', values: 0x10 }
      - { series: 'etcd_server_has_leader{job="quorate-b", instance="b1"}', values: 0x10 }
      - { series: 'etcd_server_has_leader{job="quorate-b", instance="b2"}', values: 1x10 }
      - { series: 'etcd_server_has_leader{job="etcd", instance="e1"}', values: 0x10 }
    promql_expr_test:
      - expr: sum by (alertname, job, instance) (ALERTS{alertstate="firing"})
        eval_time: 8m
        exp_samples:
          - { labels: '{alertname="QuorateNoLeader", job="quorate-a"}', value: 1 }
          - { labels: '{alertname="QuorateMemberAlone", job="quorate-b", instance="b1"}', value: 1 }

  - name: a member lags by more than a minute of writes, and another one by some seconds
    interval: 1m
    input_series:
      - { series: 'etcd_server_proposals_committed_total{job="quorate", instance="n1"}', values: 0+6000x30 }
      - { series: 'etcd_server_proposals_committed_total{job="quorate", instance="n2"}', values: 0+6000x30 }
      - { series: 'etcd_server_proposals_applied_total{job="quorate", instance="n1"}', values: 0+6000x30 }
      - { series: 'etcd_server_proposals_applied_total{job="quorate", instance="n2"}', values: 0+5900x30 }
      - { series: 'etcd_server_proposals_applied_total{job="quorate", instance="n3"}', values: 0+3000x30 }
    promql_expr_test:
      - expr: sum by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="QuorateMemberLags", instance="n3"}', value: 1 }

  - name: the disk, the calls and the leader are bad
    interval: 1m
    input_series:
      - {
          series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="quorate", instance="n1", le="0.064"}',
          values: 0+10x30,
        }
      - {
          series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="quorate", instance="n1", le="0.256"}',
          values: 0+600x30,
        }
      - {
          series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="quorate", instance="n1", le="+Inf"}',
          values: 0+600x30,
        }
      - {
          series: 'etcd_server_request_duration_seconds_bucket{job="quorate", instance="n1", type="Put", success="true", le="0.5"}',
          values: 0+10x30,
        }
      - {
          series: 'etcd_server_request_duration_seconds_bucket{job="quorate", instance="n1", type="Put", success="true", le="1"}',
          values: 0+600x30,
        }
      - {
          series: 'etcd_server_request_duration_seconds_bucket{job="quorate", instance="n1", type="Put", success="true", le="+Inf"}',
          values: 0+600x30,
        }
      - {
          series: 'grpc_server_handled_total{job="quorate", instance="n1", grpc_code="OK"}',
          values: 0+600x30,
        }
      - {
          series: 'grpc_server_handled_total{job="quorate", instance="n1", grpc_code="NotFound"}',
          values: 0+600x30,
        }
      - {
          series: 'grpc_server_handled_total{job="quorate", instance="n1", grpc_code="Unavailable"}',
          values: 0+100x30,
        }
      - { series: 'etcd_server_proposals_failed_total{job="quorate", instance="n1"}', values: 0+2x30 }
      - { series: 'etcd_server_proposals_pending{job="quorate", instance="n1"}', values: 500x30 }
      - { series: 'etcd_server_leader_changes_seen_total{job="quorate", instance="n1"}', values: 0+1x30 }
    promql_expr_test:
      - expr: sum by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - { labels: '{alertname="QuorateSlowDisk"}', value: 1 }
          - { labels: '{alertname="QuorateSlowWrites"}', value: 1 }
          - { labels: '{alertname="QuorateCallsFail"}', value: 1 }
          - { labels: '{alertname="QuorateWritesFail"}', value: 1 }
          - { labels: '{alertname="QuorateWritesPending"}', value: 1 }
          - { labels: '{alertname="QuorateManyLeaderChanges"}', value: 1 }

  - name: space, disk, data and certificates need somebody
    interval: 1m
    input_series:
      - { series: 'etcd_mvcc_db_total_size_in_use_in_bytes{job="quorate", instance="n1"}', values: 900x20 }
      - { series: 'etcd_server_quota_backend_bytes{job="quorate", instance="n1"}', values: 1000x20 }
      - { series: 'quorate_disk_free_bytes{job="quorate", instance="n1"}', values: 5x20 }
      - { series: 'quorate_disk_size_bytes{job="quorate", instance="n1"}', values: 100x20 }
      - { series: 'quorate_alarms{job="quorate", instance="n1", alarm="NOSPACE"}', values: 1x20 }
      - { series: 'quorate_isolated{job="quorate", instance="n1"}', values: 1x20 }
      # The time of a test begins in 1970.
      - {
          series: 'quorate_certificate_expiry_seconds{job="quorate", instance="n1", file="n1.crt"}',
          values: 600000x20,
        }
      - {
          series: 'quorate_certificate_expiry_seconds{job="quorate", instance="n1", file="ca.crt"}',
          values: 9000000x20,
        }
    promql_expr_test:
      - expr: sum by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - { labels: '{alertname="QuorateSpaceLow"}', value: 1 }
          - { labels: '{alertname="QuorateDiskNearlyFull"}', value: 1 }
          - { labels: '{alertname="QuorateAlarm"}', value: 1 }
          - { labels: '{alertname="QuorateMemberIsolated"}', value: 1 }
          - { labels: '{alertname="QuorateCertificateExpires"}', value: 1 }

  - name: a prefix nears its quota and shrinks again, beside one with room and a closed one
    interval: 1m
    input_series:
      - {
          series: 'quorate_prefix_quota_used{job="quorate", instance="n1", quota="a1", resource="keys"}',
          values: 90x9 10x10,
        }
      - {
          series: 'quorate_prefix_quota_limit{job="quorate", instance="n1", quota="a1", resource="keys"}',
          values: 100x20,
        }
      - {
          series: 'quorate_prefix_quota_used{job="quorate", instance="n2", quota="a1", resource="keys"}',
          values: 89x9 10x10,
        }
      - {
          series: 'quorate_prefix_quota_limit{job="quorate", instance="n2", quota="a1", resource="keys"}',
          values: 100x20,
        }
      - {
          series: 'quorate_prefix_quota_used{job="quorate", instance="n1", quota="a1", resource="bytes"}',
          values: 5000x20,
        }
      - {
          series: 'quorate_prefix_quota_used{job="quorate", instance="n1", quota="b2", resource="bytes"}',
          values: 80x20,
        }
      - {
          series: 'quorate_prefix_quota_limit{job="quorate", instance="n1", quota="b2", resource="bytes"}',
          values: 100x20,
        }
      - {
          series: 'quorate_prefix_quota_used{job="quorate", instance="n1", quota="c3", resource="keys"}',
          values: 5x20,
        }
      - {
          series: 'quorate_prefix_quota_limit{job="quorate", instance="n1", quota="c3", resource="keys"}',
          values: 0x20,
        }
    alert_rule_test:
      - { eval_time: 4m, alertname: QuoratePrefixQuotaNearlyFull }
      - eval_time: 6m
        alertname: QuoratePrefixQuotaNearlyFull
        exp_alerts:
          - exp_labels: { job: quorate, quota: a1, resource: keys, severity: warning }
            exp_annotations:
              summary: The quota a1 of a prefix in quorate is nearly full.
              description: The prefix uses 90% of its limit of keys. Writes beyond the limit are refused.
              action: Run "quorate usage", which shows the prefix beside this id. Delete keys there, or raise the limit with "quorate quota set". See docs/operating/space.md#quotas-of-prefixes.
      - { eval_time: 11m, alertname: QuoratePrefixQuotaNearlyFull }

  - name: a leader hands over because its disk hangs, and another for a priority
    interval: 1m
    input_series:
      - { series: 'quorate_disk_hung_seconds{job="quorate", instance="n1"}', values: 0 0 30+60x10 }
      - { series: 'quorate_disk_hung_seconds{job="quorate", instance="n2"}', values: 0x12 }
      - {
          series: 'quorate_leader_handovers_total{job="quorate", instance="n1", reason="hung-disk"}',
          values: 0 0 1x10,
        }
      - {
          series: 'quorate_leader_handovers_total{job="quorate", instance="n2", reason="priority"}',
          values: 0 0 1x10,
        }
    promql_expr_test:
      - expr: sum by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - { labels: '{alertname="QuorateDiskHangs", instance="n1"}', value: 1 }
          - { labels: '{alertname="QuorateLeaderGaveWay", instance="n1"}', value: 1 }

  - name: one backup falls behind and gets a gap, one has no writer, and one works
    interval: 1m
    input_series:
      - { series: 'quorate_backup_age_seconds{job="quorate-a", instance="n1"}', values: 2 2 30+60x10 }
      - { series: 'quorate_backup_gaps_total{job="quorate-a", instance="n1"}', values: 0x5 1x6 }
      - { series: 'quorate_backup_writer{job="quorate-b", instance="n1"}', values: 0x12 }
      - { series: 'etcd_server_is_leader{job="quorate-b", instance="n2"}', values: 1x12 }
      - { series: 'quorate_backup_age_seconds{job="quorate-c", instance="n1"}', values: 3x12 }
      - { series: 'quorate_backup_gaps_total{job="quorate-c", instance="n1"}', values: 0x12 }
      - { series: 'quorate_backup_writer{job="quorate-c", instance="n1"}', values: 1x12 }
      - { series: 'quorate_backup_writer{job="quorate-c", instance="n2"}', values: 0x12 }
      - { series: 'etcd_server_is_leader{job="quorate-c", instance="n1"}', values: 1x12 }
    promql_expr_test:
      - expr: sum by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - { labels: '{alertname="QuorateBackupBehind", job="quorate-a"}', value: 1 }
          - { labels: '{alertname="QuorateBackupGap", job="quorate-a"}', value: 1 }
          - { labels: '{alertname="QuorateBackupNotWritten", job="quorate-b"}', value: 1 }

  - name: members differ in cluster, history or leader, and one only knows no history yet
    interval: 1m
    input_series:
      - { series: 'quorate_cluster_info{job="quorate-a", cluster_id="1"}', values: 1x12 }
      - { series: 'quorate_cluster_info{job="quorate-a", cluster_id="2"}', values: 1x12 }
      - { series: 'quorate_cluster_info{job="quorate-b", cluster_id="1", history_id="a"}', values: 1x12 }
      - { series: 'quorate_cluster_info{job="quorate-b", cluster_id="1", history_id="b"}', values: 1x12 }
      - { series: 'etcd_server_is_leader{job="quorate-c", instance="n1"}', values: 1x12 }
      - { series: 'etcd_server_is_leader{job="quorate-c", instance="n2"}', values: 1x12 }
      - { series: 'quorate_cluster_info{job="quorate-d", cluster_id="1", history_id="a"}', values: 1x12 }
      - { series: 'quorate_cluster_info{job="quorate-d", cluster_id="1"}', values: 1x12 }
    promql_expr_test:
      - expr: sum by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - { labels: '{alertname="QuorateSplit", job="quorate-a"}', value: 1 }
          - { labels: '{alertname="QuorateSplit", job="quorate-b"}', value: 1 }
          - { labels: '{alertname="QuorateSplit", job="quorate-c"}', value: 1 }

  - name: the alarm STALE raises one alert, and so does any other check that keeps failing
    interval: 1m
    input_series:
      - { series: 'quorate_alarms{job="quorate", instance="n1", alarm="STALE"}', values: 1x12 }
      - { series: 'quorate_isolated{job="quorate", instance="n1"}', values: 1x12 }
      - { series: 'quorate_check_failing{job="quorate", instance="n1", check="alarms"}', values: 1x12 }
      - { series: 'quorate_check_failing{job="quorate", instance="n1", check="backup"}', values: 1x12 }
      - { series: 'quorate_check_failing{job="quorate", instance="n1", check="flush"}', values: 0x8 1 1 0 }
    promql_expr_test:
      - expr: sum by (alertname, alarm, check) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - { labels: '{alertname="QuorateAlarm", alarm="STALE"}', value: 1 }
          - { labels: '{alertname="QuorateCheckFails", check="backup"}', value: 1 }

  - name: one peer is cut off, one is down, and a busy member has a long backlog
    interval: 1m
    input_series:
      - { series: 'etcd_network_active_peers{job="quorate-a", instance="n1", Remote="3"}', values: 0x12 }
      - { series: 'etcd_network_active_peers{job="quorate-a", instance="n2", Remote="3"}', values: 1x12 }
      - { series: 'etcd_network_active_peers{job="quorate-a", instance="n2", Remote="1"}', values: 1x12 }
      - { series: 'etcd_network_active_peers{job="quorate-b", instance="n1", Remote="3"}', values: 0x12 }
      - { series: 'quorate_members{job="quorate-b", role="voter"}', values: 5x12 }
      - { series: 'etcd_server_is_learner{job="quorate-b", instance="n1"}', values: 0x12 }
      - { series: 'etcd_server_is_learner{job="quorate-b", instance="n2"}', values: 0x12 }
      - { series: 'etcd_server_is_learner{job="quorate-b", instance="n4"}', values: 0x12 }
      - { series: 'etcd_server_is_learner{job="quorate-b", instance="n5"}', values: 0x12 }
      - {
          series: 'etcd_server_proposals_committed_total{job="quorate-c", instance="n1"}',
          values: 5000+60000x12,
        }
      - { series: 'etcd_server_proposals_applied_total{job="quorate-c", instance="n1"}', values: 0+60000x12 }
    promql_expr_test:
      - expr: sum by (alertname, job, Remote) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - { labels: '{alertname="QuoratePeerUnreachable", job="quorate-a", Remote="3"}', value: 1 }
          - { labels: '{alertname="QuorateMemberDown", job="quorate-b"}', value: 1 }
          - { labels: '{alertname="QuorateMemberLags", job="quorate-c"}', value: 1 }
