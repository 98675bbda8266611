package elasticjob

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// TestCertificate checks that a colour gets a certificate only when its Java jobs are idle. A
// deployment does not revoke the certificate; a run does.
func TestCertificate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestCluster(t)
		defer w.close()
		w.zk.startInstance(jobPath, green1, "1")
		blue := w.zk.startInstance(jobPath, blue1, "1")
		s := store.New(w.source, store.WithTimeout(time.Hour))
		ctx := t.Context()
		if _, err := s.Create(ctx, "checkout", []string{"order"}); err != nil {
			t.Fatal(err)
		}
		if _, err := s.Activate(ctx, "checkout", sdk.Release{ID: "r1"}); err != nil {
			t.Fatal(err)
		}
		blue.startShard("0", false)
		ended := time.Now().Add(2 * time.Minute)
		time.AfterFunc(time.Until(ended), func() { blue.finishShard("0") })
		cert, err := s.Close(ctx, "checkout", sdk.Blue)
		if err != nil {
			t.Fatal(err)
		}
		if !cert.Drained || cert.At.Before(ended) {
			t.Errorf("got %+v, want it drained after the run's end at %s", cert, ended)
		}
		found := false
		for _, e := range cert.Roster {
			if e.Own && len(e.Work) == 1 && e.Work[0].Kind == sdk.KindJob && e.Work[0].Name == "settle" && e.Work[0].Starts == 1 {
				found = true
			}
		}
		if !found {
			t.Errorf("the job is not in the evidence: %+v", cert.Roster)
		}

		blue.endSession()
		time.Sleep(time.Minute)
		blue = w.zk.startInstance(jobPath, blue1, "2")
		time.Sleep(time.Minute)
		if _, err := s.Certificate(ctx, "checkout", sdk.Blue); err != nil {
			t.Errorf("after a deployment: %v", err)
		}
		blue.startShard("0", false)
		time.Sleep(time.Minute)
		if _, err := s.Certificate(ctx, "checkout", sdk.Blue); !errors.Is(err, store.ErrRevoked) {
			t.Errorf("something runs: got %v, want the certificate revoked", err)
		}
		blue.finishShard("0")
	})
}
