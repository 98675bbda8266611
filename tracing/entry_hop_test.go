package tracing_test

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/bluegreen-go/bluegreen/internal/request/healthcheck"
	"github.com/bluegreen-go/bluegreen/internal/test/memnet"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

func TestOnlyFailuresOfThePeerCountAgainstIt(t *testing.T) {
	const servedHere = "attempt web green 0/1, entry green 0/1"
	for fault, c := range map[string]struct{ answer, counts string }{
		"old secret": {"green+body", servedHere},
		"no release": {"green+body", servedHere},
		"dead":       {"green+body", "attempt web blue 1/1, " + servedHere},
		"panic":      {"502", "attempt web blue 1/1"},
	} {
		t.Run(fault, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				ofBlue, ofGreen := activeChannel("shop", 100, "web"), activeChannel("shop", 100, "web")
				if fault == "no release" {
					ofBlue, ofGreen.WhenEmpty = idleChannel("shop", "web"), sdk.Fail
				}
				blue, green := newEntry(t, sdk.Blue, ofBlue, nil), newEntry(t, sdk.Green, ofGreen, nil)
				blue.mux.HandleFunc("POST /{$}", func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) })
				if fault == "old secret" {
					blue.self.Secret = "old"
				}
				if startPeers(blue, green); fault == "dead" {
					blue.Close()
				}
				sdktest.Outcomes(t, green.tracer.Client(), "shop")
				green.expect(c.answer, "POST /", "+body")
				if got := sdktest.Outcomes(t, green.tracer.Client(), "shop"); got != c.counts {
					t.Errorf("got %q, want %q", got, c.counts)
				}
			})
		})
	}
}

// An entry counts its own answers and those of its peer alike, because the gate compares them.
func TestClientThatLeavesADownloadFailsNoAttemptOfAnEntry(t *testing.T) {
	for share, want := range map[int]string{0: "attempt web green 0/1, entry green 0/1; ", 100: "attempt web blue 0/1; entry blue 0/1"} {
		memnet.Test(t, func(t *testing.T) {
			blue, green := startEntries(t, activeChannel("shop", share, "web"))
			for _, e := range []*entry{blue, green} {
				sdktest.Outcomes(t, e.tracer.Client(), "shop")
				e.mux.HandleFunc("/film", func(w http.ResponseWriter, r *http.Request) {
					w.Header().Set("Content-Length", "1000000")
					_, _ = w.Write(make([]byte, 100_000))
					<-r.Context().Done()
					panic(http.ErrAbortHandler) // as a ReverseProxy does
				})
			}
			_ = green.send("GET /film", nil).Body.Close()
			synctest.Wait()
			if got := sdktest.Outcomes(t, green.tracer.Client(), "shop") + "; " + sdktest.Outcomes(t, blue.tracer.Client(), "shop"); got != want {
				t.Errorf("blue has %d%%: got %q, want %q", share, got, want)
			}
		})
	}
}

func TestCutAnswerFailsTheAttemptOfAnEntryOnEitherColour(t *testing.T) {
	for share, want := range map[int]string{0: "cut entry green 1/1, midway attempt web green 1/1; ", 100: "attempt web blue 1/1; cut entry blue 1/1"} {
		memnet.Test(t, func(t *testing.T) {
			blue, green := startEntries(t, activeChannel("shop", share, "web"))
			for _, e := range []*entry{blue, green} {
				sdktest.Outcomes(t, e.tracer.Client(), "shop")
				e.mux.HandleFunc("/film", func(w http.ResponseWriter, _ *http.Request) {
					w.Header().Set("Content-Length", "1000000")
					_, _ = w.Write(make([]byte, 100_000))
				})
			}
			body := green.send("GET /film", nil).Body
			if _, err := io.Copy(io.Discard, body); err == nil {
				t.Errorf("blue has %d%%: the client has got a whole answer", share)
			}
			_ = body.Close()
			synctest.Wait()
			if got := sdktest.Outcomes(t, green.tracer.Client(), "shop") + "; " + sdktest.Outcomes(t, blue.tracer.Client(), "shop"); got != want {
				t.Errorf("blue has %d%%: got %q, want %q", share, got, want)
			}
		})
	}
}

func TestDrainEndsStreamsButNoDownloads(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		blue, green := newEntry(t, sdk.Blue, activeChannel("shop", 100, "web"), nil), newEntry(t, sdk.Green, activeChannel("shop", 100, "web"), nil)
		balanced, drain := context.WithCancel(t.Context())
		green.config.Balanced = func() context.Context { return balanced }
		finish := make(chan struct{})
		blue.mux.HandleFunc("/lines", func(w http.ResponseWriter, r *http.Request) {
			w.Header()["Content-Length"] = r.URL.Query()["length"]
			w.(http.Flusher).Flush()
			<-finish
			fmt.Fprint(w, "{}")
		})
		startPeers(blue, green)
		sdktest.Outcomes(t, green.tracer.Client(), "shop")
		download, stream := green.send("GET /lines?length=2", nil), green.send("GET /lines", nil)
		drain()
		if _, err := io.ReadAll(stream.Body); err == nil {
			t.Error("the client has not noticed that its stream was cut off")
		}
		close(finish)
		if got := answerOf(download) + " " + sdktest.Outcomes(t, green.tracer.Client(), "shop"); got != "{} attempt web blue 0/2" {
			t.Errorf("got %q, want the download and no failure", got)
		}
	})
}

func TestVisitorsAndKeysKeepTheirProcess(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		ch := activeChannel("shop", 100, "web")
		ch.Key = "user"
		ch.Requires = ch.Needs()
		green := newEntry(t, sdk.Green, ch, nil, tracing.WithVisitorCookie(http.Cookie{}))
		for i := range 3 {
			blue := newEntry(t, sdk.Blue, ch, nil)
			blue.mux.HandleFunc("/process", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, i) })
			blue.Start()
			green.peers = append(green.peers, blue.self)
		}
		green.Start()
		for i := range 20 {
			first, user := green.send("GET /process", nil), fmt.Sprint(i)
			green.expect(answerOf(first), "GET /process", "", "Cookie", "bg_visitor="+first.Cookies()[0].Value, "User", "logged in as "+user)
			green.expect(answerOf(green.send("GET /process", nil, "User", user)), "GET /process", "", "User", user)
		}
	})
}

func TestDrainedColorAnswersNamedChecksAndReportsOthers(t *testing.T) {
	t.Setenv(healthcheck.Env, "/ping")
	ch := activeChannel("shop", 0, "web")
	ch.Stage.Blue = sdk.Out
	blue, _ := startEntries(t, ch)
	blue.mux.HandleFunc("/ping", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "blue") })
	blue.expect("404", "GET /status?token=1", "", "User-Agent", "Zabbix")
	blue.expect("blue", "GET /ping", "")
	report := blue.tracer.Client().State()
	got, _ := sdk.ReadSections[healthcheck.Arrival](&report, healthcheck.ArrivalSection)
	if want := []healthcheck.Arrival{{Request: "GET", Sender: "127.0.0.1", Agent: "Zabbix"}}; !slices.Equal(got, want) || report.Channels[0].Starts.Blue != 1 {
		t.Errorf("got %v and %d starts, want %v and 1", got, report.Channels[0].Starts.Blue, want)
	}
}
