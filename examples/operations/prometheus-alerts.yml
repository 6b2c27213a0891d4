# Alerts for a dister cluster. Thresholds fit the default Election times.
groups:
  - name: dister
    rules:
      - alert: DisterNoLeader
        expr: max by (cluster) (dister_raft_has_leader) == 0
        for: 15s
        labels: { severity: page }
        annotations:
          summary: "Cluster {{ $labels.cluster }} has no leader: writes fail"
          description: "`dister status` at any node lists the unreachable voters."
      # A node that does not answer has no metrics, so no rule about a metric notices this.
      - alert: DisterClusterDown
        expr: max by (cluster) (up{job="dister"}) == 0
        for: 30s
        labels: { severity: page }
        annotations:
          summary: "No node of cluster {{ $labels.cluster }} answers"
          description: "The servers are down, or Prometheus cannot scrape them: its page of targets shows the error."
      # These two rules cover the list of problems, and the effects of each, such as a service that is down; see
      # docs/reference/problems.md.
      - alert: DisterCriticalProblem
        expr: max by (cluster, type, node, service) (dister_problems{severity="critical"}) > 0
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "Problem in cluster {{ $labels.cluster }}: {{ $labels.type }} {{ $labels.node }}{{ $labels.service }}"
          description: "`dister status` at any node says what to do."
      - alert: DisterProblem
        expr: max by (cluster, type, node, service) (dister_problems{severity="warning",type!="damagedLog"}) > 0
        for: 1m
        labels: { severity: ticket }
        annotations:
          summary: "Problem in cluster {{ $labels.cluster }}: {{ $labels.type }} {{ $labels.node }}{{ $labels.service }}"
          description: "`dister status` at any node says what to do."
      # This rule does not wait, because the leader often repairs a log within seconds.
      - alert: DisterDamagedLog
        expr: max by (cluster, type, node) (dister_problems{type="damagedLog"}) > 0
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.node }} has a damaged log: check the disk"
      - alert: DisterNodeDown
        expr: up{job="dister"} == 0
        for: 1m
        labels: { severity: ticket }
        annotations:
          summary: "Node {{ $labels.instance }} does not answer"
      - alert: DisterNodeNotReady
        expr: dister_ready == 0
        for: 1m
        labels: { severity: ticket }
        annotations:
          summary: "Node {{ $labels.instance }} is not ready"
          description: "`GET /health/ready` returns the reason."
      - alert: DisterStaleState
        expr: dister_state_age_seconds > 10
        for: 30s
        labels: { severity: ticket }
        annotations:
          summary: "Node {{ $labels.instance }} answers local reads from an old state"
          description: "Usual causes are a blocked repl port, dropped large packets, and a hanging disk."
      - alert: DisterRequestErrors
        # A 503 of Consul's agent API is no failure of the node. It tells a load balancer that an instance is out of use.
        expr: sum by (instance) (rate(dister_http_request_seconds_count{status=~"5.."}[5m]) unless dister_http_request_seconds_count{route="/v1/agent",status="503"}) > 0.1 * sum by (instance) (rate(dister_http_request_seconds_count[5m]))
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: "Node {{ $labels.instance }} fails more than 10 % of its requests"
          description: "The labels route and status of dister_http_request_seconds_count show which."
      - alert: DisterDnsErrors
        expr: sum by (instance) (rate(dister_dns_query_seconds_count{rcode="SERVFAIL"}[5m])) > 0.1 * sum by (instance) (rate(dister_dns_query_seconds_count[5m]))
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: "Node {{ $labels.instance }} fails more than 10 % of its DNS queries"
          description: "Its data is stale or missing: run `dister status` there."
      - alert: DisterUnsteadyLeader
        expr: max by (cluster) (increase(dister_raft_terms_total[15m])) > 5
        labels: { severity: ticket }
        annotations:
          summary: "The leader of cluster {{ $labels.cluster }} changes too often"
          description: "See the reason label of dister_raft_elections_total. Usual causes are a slow disk and too little CPU."
      - alert: DisterSlowDisk
        expr: histogram_quantile(0.99, sum by (instance, le) (rate(dister_log_append_seconds_bucket[5m]))) > 0.075
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: "1 % of log writes on {{ $labels.instance }} take longer than a heartbeat interval"
      - alert: DisterSlowProcess
        expr: dister_event_loop_delay_p99_seconds > 0.25
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: "The event loop on {{ $labels.instance }} is delayed: too little CPU or memory"
      - alert: DisterDiskFull
        expr: predict_linear(dister_disk_free_bytes[6h], 86400) < 0
        for: 15m
        labels: { severity: ticket }
        annotations:
          summary: "The disk of {{ $labels.instance }} will be full within a day"
          description: "A node with a full disk stops."

  # Applications and checks, from nodes with a leader: others can be stale.
  - name: dister-checks
    rules:
      - alert: DisterInstanceAbsent
        expr: max by (cluster, service) (dister_service_instances{state="absent"} and on (instance) dister_raft_has_leader == 1) > 0
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: "Service {{ $labels.service }} is installed on a machine where it does not run"
          description: "`dister ps {{ $labels.service }}` names the machine. Start the service there, or remove the instance."
      - alert: DisterCrashLoop
        expr: max by (cluster, service) (dister_service_problems{type="crashLoop"} and on (instance) dister_raft_has_leader == 1) > 0
        for: 1m
        labels: { severity: ticket }
        annotations:
          summary: "A process of service {{ $labels.service }} keeps crashing"
          description: "`dister ps {{ $labels.service }}` shows on which machine, and why the process ended."
      - alert: DisterInstanceOutdated
        expr: max by (cluster, service) (dister_service_problems{type="outdated"} and on (instance) dister_raft_has_leader == 1) > 0
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: "An instance of service {{ $labels.service }} cannot run the current version"
          description: "`dister ps {{ $labels.service }}` shows on which machine, and why."
      - alert: DisterVersionDrift
        expr: max by (cluster, service) (dister_service_problems{type="drift"} and on (instance) dister_raft_has_leader == 1) > 0
        for: 1m
        labels: { severity: ticket }
        annotations:
          summary: "A machine has drifted from the cluster's version of service {{ $labels.service }}"
          description: "This follows a restore or a local rollback. Decide which version is right, with `dister reconcile`."
      - alert: DisterStateUnsaved
        expr: max by (cluster, service) (dister_service_problems{type="unsaved"} and on (instance) dister_raft_has_leader == 1) > 0
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: "An instance of service {{ $labels.service }} cannot write its state file"
          description: "`dister ps {{ $labels.service }}` names the machine. Check the free space and the permissions there."
      - alert: DisterNotifyFailing
        expr: max by (cluster, service) (dister_service_problems{type="notify"} and on (instance) dister_raft_has_leader == 1) > 0
        for: 1m
        labels: { severity: ticket }
        annotations:
          summary: "The notify command of service {{ $labels.service }} fails"
          description: "`dister logs {{ $labels.service }}` shows its output."
      - alert: DisterRequestsFailing
        expr: max by (cluster, service) (dister_service_problems{type="failing"} and on (instance) dister_raft_has_leader == 1) > 0
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "An instance of service {{ $labels.service }} fails most of its requests"
          description: "`dister ps {{ $labels.service }}` shows the requests and errors of each machine."
      - alert: DisterVersionRolledBack
        expr: max by (cluster, service) (dister_service_problems{type="rolledBack"} and on (instance) dister_raft_has_leader == 1) > 0
        labels: { severity: ticket }
        annotations:
          summary: "A version of service {{ $labels.service }} has harmed its visitors, and was rolled back"
          description: "`dister rollout status` names the route. Deploy a repair, or dismiss this with `dister rollout dismiss`."
      - alert: DisterBakeAlert
        expr: max by (cluster, service) (dister_service_problems{type="alert"} and on (instance) dister_raft_has_leader == 1) > 0
        labels: { severity: page }
        annotations:
          summary: "The new version of service {{ $labels.service }} may be broken, and was not rolled back"
          description: "`dister rollout status` names the route. Decide with `dister rollback` or `dister rollout accept`."
      - alert: DisterChecksLate
        expr: rate(dister_checks_late_total[5m]) > 0.1 * rate(dister_checks_total[5m])
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: "10 % of the checks on {{ $labels.instance }} start late: failures are detected late"
          description: "Too little CPU, or too many hanging targets: use shorter timeouts or longer intervals."

  # Services, from the jobs `services` and `prometheus` in prometheus.yml.
  - name: dister-services
    rules:
      - alert: DisterServiceTargetDown
        expr: up{job="services"} == 0
        for: 2m
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.instance }} of service {{ $labels.service }} does not answer Prometheus"
      - alert: DisterServiceListOld
        expr: increase(prometheus_sd_http_failures_total[5m]) > 0
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: "Prometheus cannot update the list of services"
          description: "The node in http_sd_configs is down, or has no leader or server: run `dister status` there."
