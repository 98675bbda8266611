// Command suites runs the tests of this module with one Nacos and one RocketMQ that all packages
// share:
//
//	go run ./cmd/suites                      # all packages
//	go run ./cmd/suites -run TestX ./shop    # any flags and packages of go test
//	go run ./cmd/suites -except ./shop       # all other packages
//
// Without a list of packages, the heavy suites run one after the other.
//
// All processes run in a private network that contains only a loopback interface. If this machine
// lacks a requirement of a suite, the suite is skipped; with BLUEGREEN_REQUIRE_REAL=1 it fails
// instead. With BLUEGREEN_NACOS, the suites use that server, in the network of the host.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/apache/rocketmq-client-go/v2/rlog"

	"github.com/bluegreen-go/bluegreen/integration/elasticjob"
	"github.com/bluegreen-go/bluegreen/integration/internal/javabundle"
	"github.com/bluegreen-go/bluegreen/integration/internal/program"
	"github.com/bluegreen-go/bluegreen/integration/internal/shared"
	"github.com/bluegreen-go/bluegreen/integration/javacaller"
	"github.com/bluegreen-go/bluegreen/integration/javaprovider"
	"github.com/bluegreen-go/bluegreen/integration/javaservice"
	"github.com/bluegreen-go/bluegreen/integration/javaversions"
	"github.com/bluegreen-go/bluegreen/integration/kafka"
	"github.com/bluegreen-go/bluegreen/integration/loopback"
	"github.com/bluegreen-go/bluegreen/integration/nacos"
	"github.com/bluegreen-go/bluegreen/integration/panel"
	"github.com/bluegreen-go/bluegreen/integration/rocketmq"
	"github.com/bluegreen-go/bluegreen/integration/zookeeper"
	"github.com/bluegreen-go/bluegreen/internal/test/journey"
	"github.com/bluegreen-go/bluegreen/internal/test/login"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
)

func main() {
	rlog.SetLogLevel("error") // otherwise the client prints every connection on standard output
	enterNetwork := loopback.Main
	if login.External != "" {
		enterNetwork = loopback.Shared
	}
	args := goTestArgs(os.Args[1:])
	os.Exit(enterNetwork(args, downloadModules, program.DownloadReleasedModules, args.prepareJavaVersions,
		nacos.Prepare, nacos.PrepareNacos2, rocketmq.Prepare, zookeeper.Prepare, kafka.Prepare, javacaller.Prepare, javaprovider.Prepare, elasticjob.Prepare, panel.Prepare,
		javaservice.Dubbo.Prepare, javaservice.Spring.Prepare))
}

// downloadModules downloads the modules that the tests and their commands need, because the private
// network has no connection to the outside.
func downloadModules(ctx context.Context) error {
	for _, dir := range []string{".", ".."} {
		cmd := exec.CommandContext(ctx, "go", "list", "-test", "-deps", "./...")
		cmd.Dir, cmd.Stderr = dir, os.Stderr
		if err := cmd.Run(); err != nil {
			return fmt.Errorf("failed to run go list in directory %s: %w", dir, err)
		}
	}
	return nil
}

// goTestFlags are the flags for go test. Three packages keep two processors busy. With more packages,
// clients would lose their connections to an overloaded server. The long form measures costs, so it
// runs one package at a time.
var goTestFlags = []string{"test", "-vet=off", "-count=1", "-timeout", soak.Pick("40m", "5h"), "-p", soak.Pick("3", "1"), "-parallel", "8"}

// goTestArgs contains further arguments of go test.
type goTestArgs []string

// allPackages selects all packages. The slowest ones start first.
var allPackages = goTestArgs{
	"./journeys", "./javaservice", "./javaversions", "./faults", "./throttled", "./secured", "./kafka/example", "./jobs", "./shop", ".", "./panel", "./dubbogo", "./javaprovider", "./javamiddle", "./elasticjob", "./plaincallers",
	"./mqledger", "./rocketmq", "./mqproxy", "./...",
}

// prepareJavaVersions downloads three more versions of Dubbo, but only if their suite may run.
func (s goTestArgs) prepareJavaVersions(ctx context.Context) error {
	maySelect := func(arg string) bool {
		return arg == "-except" || arg == "./..." || strings.Contains(arg, "javaversions")
	}
	if len(s) > 0 && !slices.ContainsFunc(s, maySelect) {
		return nil
	}
	return javaversions.Prepare(ctx)
}

// Run returns the exit code of go test.
func (s goTestArgs) Run() int {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	folder, err := os.MkdirTemp("", "bluegreen-servers-")
	if err != nil {
		fmt.Fprintln(os.Stderr, "suites:", err)
		return 1
	}
	began := time.Now()
	end, err := startSharedServers(ctx, folder)
	defer end()
	_, missing := errors.AsType[*javabundle.MissingError](err)
	if err != nil && (!missing || javabundle.IsSkipForbidden()) {
		fmt.Fprintln(os.Stderr, "suites:", err)
		return 1
	}
	if err == nil {
		fmt.Printf("the shared servers started in %.0f s\n", time.Since(began).Seconds())
	}
	code := s.runRounds(ctx, folder)
	if missing {
		printSkipWarning("SKIPPED: the test suites that need real servers", err)
	}
	if _, err := panel.FindChromium(); err != nil && !javabundle.IsSkipForbidden() {
		printSkipWarning("SKIPPED: the browser tests of the panel", err)
	}
	return code
}

// printSkipWarning prints why tests were skipped, because go test does not show it.
func printSkipWarning(what string, why error) {
	rule := strings.Repeat("!", 78)
	fmt.Printf("%s\n!! %s\n!! %v\n!! Set %s=1 to fail instead of skipping.\n%s\n", rule, what, why, javabundle.ForbidSkipEnv, rule)
}

// sharedServer is a server that the packages share.
type sharedServer interface {
	Describe(folder string) error
	Stop()
}

// startSharedServers starts the servers at the same time. end stops those that have started.
func startSharedServers(ctx context.Context, folder string) (end func(), err error) {
	starts := []func() (sharedServer, error){
		func() (sharedServer, error) { return rocketmq.Start(ctx, rocketmq.Common()) },
	}
	if login.External == "" {
		starts = append(starts, func() (sharedServer, error) { return nacos.Start(ctx, nacos.Options{}) })
	}
	started, errs := make([]sharedServer, len(starts)), make([]error, len(starts))
	var all sync.WaitGroup
	for i, f := range starts {
		all.Go(func() {
			s, err := f()
			if err == nil {
				started[i], err = s, s.Describe(folder)
			}
			errs[i] = err
		})
	}
	all.Wait()
	return func() {
		for _, s := range started {
			if s != nil {
				s.Stop()
			}
		}
	}, errors.Join(errs...)
}

// rounds returns the arguments for each run of go test. It replaces no arguments, or -except with its packages, by
// the packages to test.
func (s goTestArgs) rounds(ctx context.Context) ([][]string, error) {
	if len(s) > 0 && s[0] != "-except" {
		return [][]string{s}, nil
	}
	all, err := listPackages(ctx, allPackages)
	if err != nil || len(s) == 0 {
		return splitIntoRounds(all, runtime.NumCPU()), err
	}
	excepted, err := listPackages(ctx, s[1:])
	return splitIntoRounds(slices.DeleteFunc(all, func(p string) bool { return slices.Contains(excepted, p) }), runtime.NumCPU()), err
}

// splitIntoRounds gives each heavy suite a round of its own. All other packages share the last one. Side by side, the
// heavy suites overload a small machine: calls time out, and the gates rightly stop the releases.
func splitIntoRounds(packages []string, processors int) (rounds [][]string) {
	var light []string
	for _, p := range packages {
		switch _, suite, _ := strings.Cut(p, "/integration/"); suite {
		case "journeys", "panel": // each of their tests is a whole release
			rounds = append(rounds, []string{"-parallel", strconv.Itoa(processors + 1), p})
		case "javaservice", "dubbogo", "mqkinds", "upgrade":
			rounds = append(rounds, []string{p})
		default:
			light = append(light, p)
		}
	}
	if len(light) > 0 {
		rounds = append(rounds, light)
	}
	return rounds
}

// listPackages returns the import paths of the patterns, in their order.
func listPackages(ctx context.Context, patterns []string) ([]string, error) {
	cmd := exec.CommandContext(ctx, "go", append([]string{"list"}, patterns...)...)
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("failed to list the packages %s: %w", patterns, err)
	}
	return strings.Fields(string(out)), nil
}

// runRounds runs all rounds, also after a failure, and returns the highest exit code.
func (s goTestArgs) runRounds(ctx context.Context, folder string) (code int) {
	rounds, err := s.rounds(ctx)
	if err != nil {
		fmt.Fprintln(os.Stderr, "suites:", err)
		return 1
	}
	// Otherwise each suite links the programs again, while the releases of the others need the processors.
	programs := filepath.Join(folder, "programs")
	for _, args := range journey.BuildCommands("..", programs) {
		if out, err := exec.CommandContext(ctx, "go", args...).CombinedOutput(); err != nil {
			fmt.Fprintf(os.Stderr, "suites: failed to build the programs of the journeys: %v\n%s", err, out)
			return 1
		}
	}
	for _, args := range rounds {
		code = max(code, runGoTest(ctx, args, folder, programs))
		if ctx.Err() != nil {
			break
		}
	}
	return code
}

func runGoTest(ctx context.Context, args []string, folder, programs string) int {
	cmd := exec.CommandContext(ctx, "go", slices.Concat(goTestFlags, args)...)
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	cmd.Env = append(loopback.Outside(os.Environ()), shared.ServersDirEnv+"="+folder, journey.EnvPrograms+"="+programs)
	if !soak.On() { // the long form measures costs with the default
		cmd.Env = append(cmd.Env, "GOGC=400") // saves CPU time; the processes are small
	}
	cmd.SysProcAttr = newProcessGroupAttr() // so that an interrupt also reaches the test binaries
	cmd.Cancel = func() error { return interruptProcessGroup(cmd.Process) }
	cmd.WaitDelay = time.Minute
	err := cmd.Run()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.ExitCode() > 0 {
		return exit.ExitCode()
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "suites: failed to run go test:", err)
		return 1
	}
	return 0
}
