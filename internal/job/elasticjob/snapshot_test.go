package elasticjob

import (
	"testing"
)

// realConfig is a configuration as ElasticJob 3.0.4 writes it, with an extension.
const realConfig = `cron: 0/4 * * * * ?
description: ''
disabled: true
failover: true
jobExtraConfigurations:
- !TRACING
  type: RDB
jobName: demoJob
jobShardingStrategyType: ODEVITY
maxTimeDiffSeconds: -1
monitorExecution: true
shardingItemParameters: 0=A,1=B
shardingTotalCount: 2
staticSharding: false
`

func TestParseConfig(t *testing.T) {
	got, err := parseConfig(realConfig)
	if want := (jobConfig{MonitorExecution: true, Failover: true, Disabled: true, Strategy: "ODEVITY"}); err != nil || *got != want {
		t.Errorf("got %+v, %v, want %+v", got, err, want)
	}
	if got, err := parseConfig("\tno: [yaml"); err == nil {
		t.Errorf("got %+v for what is no config", got)
	}
}

func FuzzParse(f *testing.F) {
	for _, s := range []string{realConfig, "10.0.0.1@-@7", "10.0.0.1", "::1@-@7", "serverIp: 10.0.0.1", ""} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if c, err := parseConfig(text); (c == nil) == (err == nil) {
			t.Errorf("config: %v, %v", c, err)
		}
		if ip, ok := parseInstanceIP(text); ok && (ip == "" || len(ip) > 15) {
			t.Errorf("address: %q", ip)
		}
		if ip := serverIP(text); len(ip) > 15 {
			t.Errorf("server's address: %q", ip)
		}
	})
}
