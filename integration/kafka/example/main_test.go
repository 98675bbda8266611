package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/bluegreen-go/bluegreen"
	"github.com/bluegreen-go/bluegreen/bghttp"
	"github.com/bluegreen-go/bluegreen/integration/kafka"
	"github.com/bluegreen-go/bluegreen/integration/loopback"
	"github.com/bluegreen-go/bluegreen/integration/nacos"
	"github.com/bluegreen-go/bluegreen/internal/test/journey"
	"github.com/bluegreen-go/bluegreen/internal/test/journey/script"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
)

func TestMain(m *testing.M) {
	role := os.Getenv(script.EnvRole)
	if role == "" {
		os.Exit(loopback.Shared(m, kafka.Prepare, nacos.Prepare))
	}
	if err := runService(role, os.Args[1]); err != nil {
		log.Fatal(err)
	}
}

// The short form releases code that fails; the long form also good code and code that hangs.
func TestJourneys(t *testing.T) {
	servers, program := journey.Servers{Nacos: nacos.Shared(t).Addr()}, filepath.Join(t.TempDir(), "service")
	self, err := os.Executable()
	if err = errors.Join(err, os.WriteFile(program, fmt.Appendf(nil, "#!/bin/sh\nexec %q %s\n", self, kafka.RunT(t)), 0o700)); err != nil {
		t.Fatal(err)
	}
	rows := journey.WorkerRows(program)
	journey.Run(t, servers, soak.Pick(rows[1:2], rows))
}

// service is a process of a journey: the example with a handler that keeps the ledger, or its producer.
type service struct {
	script.Role
	ledger *os.File
}

func runService(role, broker string) (err error) {
	var s service
	if err := json.Unmarshal([]byte(role), &s.Role); err != nil {
		return err
	}
	if s.ledger, err = os.OpenFile(s.Ledger, os.O_WRONLY|os.O_APPEND, 0); err != nil {
		return err
	}
	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin)
		log.Fatal("the test has ended")
	}()
	app, err := bluegreen.Start(s.Name)
	if err != nil {
		return err
	}
	if s.Adapter == script.Worker {
		return serve(app, broker, s.Topic, s.book)
	}
	producer, err := kgo.NewClient(kgo.SeedBrokers(broker), kgo.DefaultProduceTopic(s.Topic), kgo.AllowAutoTopicCreation())
	if err != nil {
		return err
	}
	defer producer.Close()
	return bghttp.ListenAndServe(app, &http.Server{Addr: os.Getenv("LISTEN"), Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		record := kgo.KeyStringRecord(r.FormValue("work"), "")
		if err := producer.ProduceSync(r.Context(), record).FirstErr(); err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
			return
		}
		s.record(script.Sent, record)
		fmt.Fprint(w, os.Getenv("NAME"))
	})})
}

func (s *service) book(_ context.Context, r *kgo.Record) error {
	s.record(script.StartedOn(os.Getenv("BLUE_GREEN_COLOR")), r)
	fault, _ := os.ReadFile(s.FaultFiles[0])
	if len(fault) == 0 {
		s.record(script.Handled, r)
		return nil
	}
	if s.record(script.Spoiled, r); script.Fault(fault) == script.Hangs {
		select {}
	}
	return errors.New("this version is broken")
}

func (s *service) record(event script.Event, r *kgo.Record) {
	work, _ := strconv.ParseInt(string(r.Key), 10, 64)
	line := script.Line{Event: event, Work: work, Version: os.Getenv("BLUE_GREEN_VERSION"), At: time.Now(), IsUncolored: true}
	if err := json.NewEncoder(s.ledger).Encode(line); err != nil {
		log.Fatal(err)
	}
}
