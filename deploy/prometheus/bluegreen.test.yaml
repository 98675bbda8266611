# promtool test rules bluegreen.test.yaml
#
# Each test says which alerts fire at a time, and that no other does.
rule_files: [bluegreen.rules.yaml]
evaluation_interval: 1m

tests:
  - name: a quiet estate, and then none that is seen
    interval: 1m
    input_series:
      - {series: 'bluegreen_nacos_up', values: '1x10 0x10'}
      - {series: 'bluegreen_reports_readable', values: '1x10'}
      - {series: 'bluegreen_channel_readable{channel="checkout"}', values: '1x10'}
      - {series: 'bluegreen_channel_active{channel="checkout"}', values: '1x10'}
      - {series: 'bluegreen_channel_holds{channel="checkout",kind="behind"}', values: '0x10'}
      - {series: 'bluegreen_certificate_revoked{channel="checkout",color="blue"}', values: '0x10'}
      - {series: 'bluegreen_release_status{channel="checkout",status="aborted"}', values: '0x10'}
      - {series: 'bluegreen_release_status{channel="checkout",status="holding"}', values: '1x10'}
    promql_expr_test:
      - {expr: &firing 'group without (alertstate, severity) (ALERTS{alertstate="firing"})', eval_time: 10m}
      - {expr: *firing, eval_time: 12m}
      - {expr: *firing, eval_time: 15m, exp_samples: [{labels: '{alertname="BluegreenNacosDown"}', value: 1}]}
      - {expr: *firing, eval_time: 40m, exp_samples: [{labels: '{alertname="BluegreenNacosDown"}', value: 1}]} # not scraped any more

  - name: a release that goes wrong
    interval: 1m
    input_series:
      - {series: 'bluegreen_nacos_up', values: '1x30'}
      - {series: 'bluegreen_channel_active{channel="checkout"}', values: '1x30'}
      - {series: 'bluegreen_channel_active{channel="idle"}', values: '0x30'}
      - {series: 'bluegreen_channel_holds{channel="checkout",kind="blind"}', values: '0x9 2x20'}
      - {series: 'bluegreen_channel_holds{channel="idle",kind="blind"}', values: '2x30'}
      - {series: 'bluegreen_certificate_revoked{channel="checkout",color="blue"}', values: '0x9 1x20'}
      - {series: 'bluegreen_release_status{channel="checkout",status="aborting"}', values: '0x9 1x2 0x17'}
      - {series: 'bluegreen_release_status{channel="checkout",status="aborted"}', values: '0x12 1x17'}
      - {series: 'bluegreen_release_status{channel="checkout",status="holding"}', values: '1x9 0x20'}
    promql_expr_test:
      - {expr: *firing, eval_time: 9m}
      - expr: *firing
        eval_time: 11m
        exp_samples:
          - {labels: '{alertname="BluegreenCertificateRevoked",channel="checkout",color="blue"}', value: 1}
          - {labels: '{alertname="BluegreenReleaseAborted",channel="checkout"}', value: 1}
      - expr: *firing
        eval_time: 17m
        exp_samples:
          - {labels: '{alertname="BluegreenCertificateRevoked",channel="checkout",color="blue"}', value: 1}
          - {labels: '{alertname="BluegreenReleaseAborted",channel="checkout"}', value: 1}
          - {labels: '{alertname="BluegreenProcessNotFollowing",channel="checkout",kind="blind"}', value: 1}

  - name: a release aborts and rolls back between two scrapes
    interval: 1m
    input_series:
      - {series: 'bluegreen_nacos_up', values: '1x30'}
      - {series: 'bluegreen_release_status{channel="checkout",status="given-up"}', values: '0x9 1x20'}
      - {series: 'bluegreen_release_gates{channel="checkout",result="failed"}', values: '0x9 1x20'}
      - {series: 'bluegreen_release_status_timestamp_seconds{channel="checkout"}', values: '0x9 590x20'}
      - {series: 'bluegreen_release_status{channel="byhand",status="given-up"}', values: '0x9 1x20'}
      - {series: 'bluegreen_release_gates{channel="byhand",result="failed"}', values: '0x30'}
      - {series: 'bluegreen_release_status_timestamp_seconds{channel="byhand"}', values: '0x9 590x20'}
    promql_expr_test:
      - {expr: *firing, eval_time: 9m}
      - {expr: *firing, eval_time: 11m, exp_samples: [{labels: '{alertname="BluegreenReleaseAborted",channel="checkout"}', value: 1}]}
      - {expr: *firing, eval_time: 26m}

  - name: the old colour dies
    interval: 1m
    input_series:
      - {series: 'bluegreen_nacos_up', values: '1x30'}
      - {series: 'bluegreen_channel_active{channel="checkout"}', values: '1x30'}
      - {series: 'bluegreen_channel_holds{channel="checkout",kind="down"}', values: '0x9 1x20'}
    promql_expr_test:
      - {expr: *firing, eval_time: 10m}
      - {expr: *firing, eval_time: 20m, exp_samples: [{labels: '{alertname="BluegreenColorDown",channel="checkout"}', value: 1}]}

  - name: an estate with faults
    interval: 1m
    input_series:
      - {series: 'bluegreen_nacos_up', values: '1x30'}
      - {series: 'bluegreen_channel_active{channel="checkout"}', values: '1x30'}
      - {series: 'bluegreen_channel_readable{channel="broken"}', values: '0x30'}
      - {series: 'bluegreen_processes_with_problems{service="order",color="blue"}', values: '1x30'}
      - {series: 'bluegreen_channel_share_wanted_ratio{channel="checkout",color="blue"}', values: '0.5x30'}
      - {series: 'bluegreen_channel_share_measured_ratio{channel="checkout",color="blue"}', values: '0.3x30'}
    promql_expr_test:
      - {expr: *firing, eval_time: 1m}
      - expr: *firing
        eval_time: 12m
        exp_samples:
          - {labels: '{alertname="BluegreenUnreadable",channel="broken"}', value: 1}
          - {labels: '{alertname="BluegreenProcessProblem",service="order",color="blue"}', value: 1}
          - {labels: '{alertname="BluegreenShareOff",channel="checkout",color="blue"}', value: 1}

  - name: bad code, until it loses its share
    interval: 1m
    input_series:
      - {series: 'bluegreen_nacos_up', values: '1x20'}
      - {series: 'bluegreen_channel_health{channel="checkout",color="blue",state="worse"}', values: '0x4 1x15'}
      - {series: 'bluegreen_channel_share_wanted_ratio{channel="checkout",color="blue"}', values: '0.1x9 0x10'}
      - {series: 'bluegreen_channel_share_wanted_ratio{channel="checkout",color="green"}', values: '0.9x9 1x10'}
    promql_expr_test:
      - {expr: *firing, eval_time: 4m}
      - {expr: *firing, eval_time: 8m, exp_samples: [{labels: '{alertname="BluegreenNewCodeWorse",channel="checkout",color="blue",state="worse"}', value: 1}]}
      - {expr: *firing, eval_time: 12m}

  - name: the runner is killed, and an operator aborts later
    interval: 1m
    input_series:
      - {series: 'bluegreen_nacos_up', values: '1x30'}
      - {series: 'bluegreen_release_unattended{channel="checkout"}', values: '0x9 1x20'}
      - {series: 'bluegreen_release_status{channel="checkout",status="aborted"}', values: '0x19 1x10'}
    promql_expr_test:
      - {expr: *firing, eval_time: 11m}
      - {expr: *firing, eval_time: 13m, exp_samples: [{labels: '{alertname="BluegreenReleaseUnattended",channel="checkout"}', value: 1}]}
      - {expr: *firing, eval_time: 28m, exp_samples: [{labels: '{alertname="BluegreenReleaseAborted",channel="checkout"}', value: 1}]}

  - name: a release that nobody looks after
    interval: 1m
    input_series:
      - {series: 'bluegreen_nacos_up', values: '1x300'}
      - {series: 'bluegreen_release_status{channel="checkout",status="waiting"}', values: '1x300'}
    promql_expr_test:
      - {expr: *firing, eval_time: 3h}
      - {expr: *firing, eval_time: 5h, exp_samples: [{labels: '{alertname="BluegreenReleaseWaits",channel="checkout",status="waiting"}', value: 1}]}

  - name: crossings, the first of a series among them
    interval: 1m
    input_series:
      - {series: 'bluegreen_nacos_up', values: '1x90'}
      - {series: 'bluegreen_trace_crossings_total{channel="checkout",reason="unexplained",allowed="false"}', values: '_x20 1x60'}
      - {series: 'bluegreen_trace_crossings_total{channel="checkout",reason="corrected",allowed="true"}', values: '0+1x80'}
      - {series: 'bluegreen_crossings_total{job="gateway",instance="a",bluegreen_channel="checkout",bluegreen_reason="corrected"}', values: '5x40 6x40'}
      - {series: 'bluegreen_crossings_total{job="gateway",instance="b",bluegreen_channel="checkout",bluegreen_reason="corrected"}', values: '7x80'}
    promql_expr_test:
      - {expr: *firing, eval_time: 18m}
      - {expr: *firing, eval_time: 25m, exp_samples: [{labels: '{alertname="BluegreenTraceCrossing",channel="checkout",reason="unexplained",allowed="false"}', value: 1}]}
      - {expr: *firing, eval_time: 39m}
      - {expr: *firing, eval_time: 45m, exp_samples: [{labels: '{alertname="BluegreenCrossing",bluegreen_channel="checkout",bluegreen_reason="corrected"}', value: 1}]}
      - {expr: *firing, eval_time: 60m}

  - name: jobs as Nacos shows them
    interval: 1m
    input_series:
      - {series: 'bluegreen_nacos_up', values: '1x40'}
      - {series: 'bluegreen_jobs_readable', values: '1x19 0x20'}
      - {series: 'bluegreen_job_overdue_seconds{service="order",name="bill"}', values: '0x9 60+60x9'}
      - {series: 'bluegreen_job_overdue_seconds{service="order",name="mail"}', values: '0x9 60 0x9'}
    promql_expr_test:
      - {expr: *firing, eval_time: 14m}
      - {expr: *firing, eval_time: 16m, exp_samples: [{labels: '{alertname="BluegreenJobOverdue",service="order",name="bill"}', value: 1}]}
      - {expr: *firing, eval_time: 37m, exp_samples: [{labels: '{alertname="BluegreenJobsUnreadable"}', value: 1}]}

  - name: what services say themselves
    interval: 1m
    input_series:
      - {series: 'bluegreen_nacos_up', values: '1x30'}
      - {series: 'bluegreen_rule_updates_total{job="order",instance="a",bluegreen_reason="refused"}', values: '0x9 1x20'}
      - {series: 'bluegreen_rule_updates_total{job="order",instance="a",bluegreen_reason="applied"}', values: '0+1x30'}
      - {series: 'bluegreen_mq_unattended{job="order",instance="a",bluegreen_mq_group="stock__blue"}', values: '0x9 1x20'}
      - {series: 'bluegreen_mq_unattended{job="order",instance="b",bluegreen_mq_group="stock__blue"}', values: '0x9 1x20'}
      - {series: 'bluegreen_mq_unattended{job="order",instance="b",bluegreen_mq_group="stock"}', values: '0x30'}
      - {series: 'bluegreen_mq_unreadable{job="order",instance="a",bluegreen_mq_group="bills"}', values: '0x9 1x20'}
      - {series: 'bluegreen_job_status{job="order",bluegreen_job_name="settle",bluegreen_job_state="fenced"}', values: '0x9 1x20'}
      - {series: 'bluegreen_job_status{job="order",bluegreen_job_name="bill",bluegreen_job_state="active"}', values: '1x30'}
    promql_expr_test:
      - {expr: *firing, eval_time: 9m}
      - expr: *firing
        eval_time: 17m
        exp_samples:
          - {labels: '{alertname="BluegreenRulesRefused",job="order"}', value: 1}
          - {labels: '{alertname="BluegreenGroupUnattended",bluegreen_mq_group="stock__blue"}', value: 1}
          - {labels: '{alertname="BluegreenGroupUnreadable",bluegreen_mq_group="bills"}', value: 1}
          - {labels: '{alertname="BluegreenJobStuck",bluegreen_job_name="settle",bluegreen_job_state="fenced"}', value: 1}

  - name: an exporter that keeps the dots in names
    interval: 1m
    input_series:
      - {series: 'bluegreen_nacos_up', values: '1x10'}
      - {series: '{__name__="bluegreen.mq.unattended",job="order"}', values: '1x10'}
      - {series: 'bluegreen_mq_unattended{job="stock",bluegreen_mq_group="stock"}', values: '0x10'}
    promql_expr_test:
      - {expr: *firing, eval_time: 7m, exp_samples: [{labels: '{alertname="BluegreenMetricsWithDots",job="order"}', value: 1}]}
