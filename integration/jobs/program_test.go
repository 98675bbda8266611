package jobs_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/joblog"
	"github.com/bluegreen-go/bluegreen/internal/test/login"
	"github.com/bluegreen-go/bluegreen/internal/test/nacosclient"
	"github.com/bluegreen-go/bluegreen/job"
	jobnacos "github.com/bluegreen-go/bluegreen/job/nacos"
	"github.com/bluegreen-go/bluegreen/sdk"
	sdknacos "github.com/bluegreen-go/bluegreen/sdk/nacos"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// workerConfigEnv makes this binary run a job as a separate process. Its value is a workerConfig.
const workerConfigEnv = "BLUEGREEN_JOBS_PROGRAM"

// jobName is the name of the only job of each service.
const jobName = "settle"

// readyLogLine is the line that a process prints when it knows its shards.
const readyLogLine = "READY"

// workerConfig configures a process. Its colour is in the environment, as in any process with the SDK.
type workerConfig struct {
	Name     string // name in the log
	Service  string
	Address  string // address of Nacos
	Dir, Log string
	Every    time.Duration // interval of the schedule; 0 means that the job runs only on request
	Items    int
	Takes    time.Duration // duration of each run, unless its context ends
	Ahead    time.Duration // deviation of the clock
	Failover bool
}

// rulesGroup returns the group of the service's rules. Each service has a separate group.
func (p *workerConfig) rulesGroup() string { return "JOBS_" + p.Service }

func (p *workerConfig) nacosConfig() sdknacos.Config {
	return sdknacos.Config{Address: p.Address, Group: p.rulesGroup(), CacheDir: p.Dir, Username: login.User, Password: login.Password}
}

func (p *workerConfig) schedule() job.Schedule {
	if p.Every == 0 {
		return job.Cron("CRON_TZ=UTC 0 0 29 2 *") // triggers only in leap years
	}
	return job.Every(p.Every)
}

func (p *workerConfig) jobOptions(shared job.Coordinator) []job.Option {
	opts := []job.Option{job.WithCoordinator(shared), job.WithClock(func() time.Time { return time.Now().Add(p.Ahead) })}
	if p.Every == 0 { // without a trigger time within the deadline, a process would not check for requested runs
		opts = append(opts, job.WithStartingDeadline(10*365*24*time.Hour))
	} else { // on a slow machine, delayed runs must not be dropped
		opts = append(opts, job.WithMisfirePolicy(job.RunAll))
	}
	if p.Failover {
		opts = append(opts, job.WithFailover())
	}
	return opts
}

// workerMain runs a worker until SIGTERM and then exits, if the process was started as one.
func workerMain() {
	raw := os.Getenv(workerConfigEnv)
	if raw == "" {
		return
	}
	var p workerConfig
	err := json.Unmarshal([]byte(raw), &p)
	if err == nil {
		err = p.runWorker()
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "program:", err)
		os.Exit(1)
	}
	os.Exit(0)
}

func (p *workerConfig) runWorker() error {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	log, err := joblog.Open(p.Log)
	if err != nil {
		return err
	}
	lastGood := sdk.WithLastGoodFile(filepath.Join(p.Dir, os.Getenv(sdk.EnvColor)+".yaml"))
	client, err := nacosclient.Start(p.Service, p.nacosConfig(), lastGood)
	if err != nil {
		return err
	}
	shared, err := jobnacos.Open(p.nacosConfig())
	if err != nil {
		return err
	}
	client.OnShutdown(sdk.StopClients, "jobs", shared.Close)
	run := func(it context.Context, item job.Shard) error { return p.runShard(it, ctx.Done(), log, item) }
	j, err := job.New(tracing.New(client), jobName, p.schedule(), p.Items, run, p.jobOptions(shared)...)
	if err != nil {
		return err
	}
	if awaitJobReady(ctx, j) {
		fmt.Println(readyLogLine)
	}
	<-ctx.Done()
	end, cancel := context.WithTimeout(context.Background(), stopTimeout)
	defer cancel()
	return errors.Join(client.Shutdown(end), log.Close())
}

// awaitJobReady waits until the process knows whether it runs shards.
func awaitJobReady(ctx context.Context, j *job.Job) bool {
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	for {
		if s := j.Status().State; s == job.Active || s == job.Drained {
			return true
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return false
		}
	}
}

// runShard is the function of the job. It returns early when the process stops.
func (p *workerConfig) runShard(ctx context.Context, leaving <-chan struct{}, log *joblog.File, it job.Shard) error {
	e := joblog.Entry{
		At: time.Now(), Job: it.Job, Shard: it.Number, TriggerTime: it.Fire, Token: it.Token, Process: p.Name,
		Color: it.Color.String(), Cause: string(it.Cause),
	}
	if err := log.Add(e); err != nil {
		return err
	}
	work := time.NewTimer(p.Takes)
	defer work.Stop()
	select {
	case <-work.C:
	case <-leaving:
	case <-ctx.Done():
		e.WasCanceled = true
	}
	e.At, e.IsEnd = time.Now(), true
	return log.Add(e)
}
