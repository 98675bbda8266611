package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"time"
)

// The roles of the child processes, which run the same program.
const (
	roleService          = "service"
	roleGateway          = "gateway"
	roleCallerWithoutSDK = "plain"
	roleSubscriber       = "listen" // only handles messages
)

// childSpec is the configuration of a child on its command line. Colour and version are in its
// environment, as for any process with the SDK.
type childSpec struct {
	Role               string        `json:"role"`
	Service            string        `json:"service"` // name of the application, also for the gateway and the caller without the SDK
	Port               int           `json:"port"`
	Nacos              string        `json:"nacos"`
	NameServer         string        `json:"nameServer"` // of RocketMQ
	RulesGroup         string        `json:"rulesGroup"`
	RegistryGroup      string        `json:"registryGroup"`
	Dir                string        `json:"dir"` // for caches and logs
	Rate               int           `json:"rate,omitempty"`
	SettlementInterval time.Duration `json:"settle"` // time between two settlements
	Verbose            bool          `json:"verbose,omitempty"`
}

// Timeouts of a child.
const (
	startTimeout = 60 * time.Second
	stopTimeout  = 10 * time.Second
)

// runChild is the main function of a child. The child ends when its standard input is closed, by
// the parent or because the parent has ended.
func runChild(text string) error {
	signal.Ignore(os.Interrupt) // Ctrl-C is sent to the whole process group; the parent stops the children
	var spec childSpec
	if err := json.Unmarshal([]byte(text), &spec); err != nil {
		return fmt.Errorf("child: %w", err)
	}
	level := slog.LevelWarn
	if spec.Verbose {
		level = slog.LevelInfo
	}
	slog.SetDefault(slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: level})))
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin)
		cancel()
	}()
	switch spec.Role {
	case roleService:
		return runService(ctx, spec)
	case roleGateway:
		return runGateway(ctx, spec)
	case roleCallerWithoutSDK:
		return runCallerWithoutSDK(ctx, spec)
	case roleSubscriber:
		return runSubscriber(ctx, spec)
	}
	return fmt.Errorf("unknown role %q for a child process", spec.Role)
}
