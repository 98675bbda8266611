package jobs

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/external"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/printer"
	"github.com/bluegreen-go/bluegreen/internal/job/elasticjob"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestElasticjobFlags(t *testing.T) {
	file := filepath.Join(t.TempDir(), "auth")
	if err := os.WriteFile(file, []byte("me:secret\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	f := elasticjobFlags{
		config: elasticjob.Config{Servers: []string{"a:1"}, Namespace: "jobs"}, zookeeperAuth: "@" + file,
		colors: external.ColorFlags{Blue: []string{"10.1.0.0/16"}, Green: []string{"10.1.7.7", "10.2.0.0/16"}},
	}
	if err := f.parse(); err != nil || f.config.Digest != "me:secret" {
		t.Fatalf("got %q, %v", f.config.Digest, err)
	}
	for ip, want := range map[string]sdk.Color{"10.1.0.1": sdk.Blue, "10.1.7.7": sdk.Green, "10.2.0.1": sdk.Green, "10.3.0.1": sdk.Neutral, "": sdk.Neutral} {
		if got := f.config.ColorOf(ip); got != want {
			t.Errorf("%q is %s, want %s", ip, got, want)
		}
	}
}

// The command prints each state once, until it changes.
func TestElasticjobPrintsEachStateOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, stop := context.WithTimeout(t.Context(), 10*time.Second+time.Millisecond)
		defer stop()
		began := time.Now()
		status := func() elasticjob.Status {
			s := elasticjob.JobStatus{Job: "settle", Color: sdk.Blue, Warnings: []string{"failover is on"}}
			switch after := time.Since(began); {
			case after > 8*time.Second:
				s.State = elasticjob.Unknown
				return elasticjob.Status{Err: errors.New("no answer"), Jobs: []elasticjob.JobStatus{s}}
			case after > 5*time.Second:
				s.State = elasticjob.Drained
			case after > 2*time.Second:
				s.State, s.Reasons = elasticjob.Draining, []elasticjob.Reason{{State: elasticjob.Draining, Item: 3, Node: "10.0.0.1@-@7", Text: "the shard is running"}}
			}
			return elasticjob.Status{Jobs: []elasticjob.JobStatus{s}}
		}
		var out bytes.Buffer
		if err := printStateChanges(ctx, printer.New(&out, &out, nil), status); err != nil {
			t.Fatal(err)
		}
		const want = "settle/blue active\nsettle: warning: failover is on\nsettle/blue draining: shard 3 on 10.0.0.1@-@7: the shard is running\n" +
			"settle/blue drained\nsettle/blue unknown: no answer\n"
		if got := out.String(); got != want {
			t.Errorf("got\n%s\nwant\n%s", got, want)
		}
	})
}
