package stories

import (
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/test/world"
)

// mayFailAStep allows a step to fail if a fault meets it at a bad time. The operator then retries it.
const mayFailAStep = world.ByNobody | world.ByFailedStep

type namedStory struct {
	name, story string
	want        record.Status
	stoppedBy   world.Stopper // the allowed causes of the first stop
	maxHarm     int           // requests that fail, and requests that meet bad code
}

// namedStories has the main ways through a release, and each story that has once broken a promise.
// The expectations must hold with any seed, so try a new story with SEEDS=20.
var namedStories = []namedStory{
	{"good code", "services=3 work=config,jobs,messages", record.Completed, world.ByNobody, 0},
	{"good code with gRPC behind an entry", "services=3 rate=4 protocol=grpc entry=inside", record.Completed, world.ByNobody, 0},
	{"gRPC handlers hang", "processes=1 protocol=grpc bad:stock-hangs@start", record.GivenUp, world.ByVerdict, 200},
	{"gRPC provider crashes and restarts", "rate=4 protocol=grpc kill:stock-green/10s@deploy-blue", record.Completed, mayFailAStep, 10},
	{"new code of an entry fails", "services=1 processes=1 entry=inside bad:order-fails@start", record.GivenUp, world.ByVerdict, 50},
	{"rollback while the balancer uses the new entry", "services=1 processes=1 rate=4 entry=inside rollback@deploy-green+1s", record.GivenUp, world.ByOperator, 0},
	{"failing code", "bad:stock-fails@start", record.GivenUp, world.ByVerdict, 50},
	{"rollback into a deployment that has returned early", "deploy=early rollback@deploy-green+1s", record.GivenUp, world.ByOperator, 0},
	{"scale-in while no step reads reports", "deploy=slow scale-in:stock-green@deploy-blue+5s", record.Completed, world.ByNobody, 0},
	{"scale-in during a deployment", "deploy=slow scale-in:stock-blue@deploy-blue+1s", record.Completed, world.ByNobody, 0},
	{"deployment while Nacos is down", "processes=1 outage/40s@deploy-blue", record.Completed, mayFailAStep, 0},
	{"restart while Nacos is down", "outage/2m@out-blue kill:order-green/1s@out-blue+5s", record.Completed, mayFailAStep, 50},
	{"deployments while Nacos throttles registrations", "throttle:register/40s@out-blue throttle:register/40s@out-green", record.Completed, world.ByNobody, 0},
	{"deployment while Nacos throttles all requests", "work=jobs throttle:all/40s@deploy-blue", record.Completed, world.ByNobody, 0},
	{"deployments while logins are slow", "slow-login/40s@out-blue slow-login/40s@out-green", record.Completed, world.ByNobody, 0},
	{"crash while Nacos is slow", "slow/1m@share-blue kill:stock-green/20s@share-blue+8s", record.Completed, mayFailAStep, 50},
	{"second runner aborts while the old code opens", "processes=1 rollback@out-green+500ms lag:order-green/10s@open-green run@open-green", record.GivenUp, world.ByOperator, 0},
	{"Nacos fails again before a provider is back", "processes=1 flap:stock-green/1m@deploy-blue", record.Completed, mayFailAStep, 0},
	{"new code fails on the second colour", "ramp=short processes=1 bad:stock-green-fails@start", record.GivenUp, world.ByVerdict, 60},
	{"new code begins to fail in the second deployment", "ramp=short processes=1 bad:stock-fails@deploy-green", record.GivenUp, world.ByBaseline, 800},
	{"scale-out with the old code before the first batch", "deploy=batches stop:stock-green/1s@out-green scale-out:order-green@out-green+300ms", record.Completed, world.ByNobody, 0},
	{"restart just after Nacos is back", "processes=1 outage/20s@deploy-blue kill:gateway/20s@deploy-blue+200ms", record.Completed, mayFailAStep, 50},
	{"new host while Nacos is down", "processes=1 outage/40s@deploy-blue lose:order-green@deploy-blue+1s", record.GivenUp, world.ByBaseline, 700},
	{"new entry host while Nacos is down", "processes=1 rate=4 entry=inside outage/1m@deploy-blue scale-out:order-green@deploy-blue+1s", record.Completed, mayFailAStep, 0},
	{"resume after a deployment that has returned early", "processes=1 deploy=early pause/40s@deploy-blue+1s", record.Completed, world.ByNobody, 0},
	{"scale-out with the new code in a rollback by batches", "deploy=batches rollback@deploy-green scale-out:order-green@deploy-green+1.754s", record.GivenUp, world.ByOperator, 0},
	{"worker on a new host that has no rules", "work=workers outage/1m@deploy-blue scale-out:stock-blue@deploy-blue", record.Completed, mayFailAStep, 0},
	{"abort after the loss of an old host", "processes=1 bad:stock-fails@start lose:stock-green@aborting", record.GivenUp, world.ByVerdict, 200},
	{"crash while providers register again", "outage/2s@out-blue kill:stock-green-0/40s@out-blue+5s", record.Completed, mayFailAStep, 50},
	{"gateway returns during a rollback", "processes=1 deploy=early rollback@deploy-green+147ms cut:gateway/40s@deploy-green+2.286s", record.GivenUp, world.ByOperator, 50},
	{"slow code and a lost host at full load", "ramp=short rate=4 bad:stock-slow@drain-green lose:order-blue@drain-green", record.GivenUp, world.ByVerdict, 300},
	{"host is lost as the channel becomes idle", "lose:order-blue@idle", record.Completed, world.ByNobody, 10},
	{"new hosts reach the registry before they read the rules", "processes=1 rate=20 outage/40s@share-blue+2s scale-out:order-green@share-blue+2s scale-out:order-green@share-blue+3s", record.Completed, mayFailAStep, 0},
	{"restart in an outage with rules from before the release", "rate=20 kill:order-green-1/45s@start outage/70s@share-blue+2s", record.Completed, mayFailAStep, 50},
	{"new hosts just after Nacos is back", "processes=1 rate=20 outage/40s@share-blue+2s scale-out:order-green@share-blue+41s scale-out:order-blue@share-blue+41s", record.Completed, mayFailAStep, 0},
	{"runner is interrupted without Nacos before the activation", "processes=1 rate=4 kill:order-blue/30s@start kill-runner/10s@start+3s", record.Completed, mayFailAStep, 10},
	{"emergency stop before the last step of a rollback", "services=1 processes=1 rate=4 rollback@share-blue+2s zero/40s@26", record.GivenUp, world.ByOperator, 0},
	{"late failures at two requests a second", "ramp=short services=1 processes=1 rate=2 bad:order-fails@deploy-green", record.GivenUp, world.ByBaseline, 170},
	{"late slowness at two requests a second", "ramp=short services=1 processes=1 rate=2 bad:order-slow@deploy-green", record.GivenUp, world.ByBaseline, 200},
	{"rollback stops a process that has just restarted", "processes=1 rate=4 deploy=slow rollback@out-green kill:stock-green-0/10s@out-green+143ms", record.GivenUp, world.ByOperator, 10},
	{"crash loop in the second deployment", "ramp=short processes=1 rate=4 deploy=early bad:stock-crashes@deploy-green", record.GivenUp, world.ByBaseline, 400},
	{"emergency stop in the last watch of a configuration release", "ramp=short services=1 processes=1 rate=2 deploy=none work=config zero/10s@share-green+20s", record.Completed, mayFailAStep, 0},
	{"gateway returns late from an outage in a rollback", "processes=1 rate=20 rollback@drain-green+200ms outage/40s@drain-green+1s", record.GivenUp, world.ByOperator, 0},
	{"rollback just after Nacos is back", "processes=1 rate=4 outage/20s@share-blue+5s rollback@share-blue+26s", record.GivenUp, world.ByOperator, 0},
	{"rollback before the gateway has reconnected", "processes=1 rate=20 outage/20s@drain-green+100ms rollback@drain-green+21s", record.GivenUp, world.ByOperator, 0},
	{"old host is lost while an abort has no runner", "processes=1 bad:stock-fails@start kill-runner/40s@aborting lose:stock-green@aborting+1s", record.GivenUp, world.ByVerdict, 200},
	{"late list of a new service", "services=1 processes=1 differs=services lag:order-blue/30s@open-blue", record.Completed, world.ByNobody, 0},
	{"late list of a new gRPC service", "services=1 processes=1 protocol=grpc differs=services lag:order-blue/30s@open-blue", record.Completed, world.ByNobody, 0},
	{"producer misses the push of a migration", "rate=2 loss=5 deploy=early differs=new-tag", record.Completed, world.ByFailedStep, 0},
	{"restart looks like a deployment that has returned early", "processes=1 rate=20 deploy=early rollback@deploy-green stop:stock-green-0/2s@deploy-green+110ms", record.GivenUp, world.ByOperator, 0},
	{"second abort while the colour opens", "processes=1 rate=4 deploy=early work=workers retry@7+2.211s abort@13+111ms bad:order-blue-slow@start+113ms", record.GivenUp, world.ByOperator, 50},
}

func TestNamedStories(t *testing.T) {
	for _, tt := range namedStories {
		t.Run(tt.name, tt.check)
	}
}

func (tt namedStory) check(t *testing.T) {
	s := parse(t, "ramp=quick "+tt.story)
	r := tell(t, s, 1)
	if got := r.Record.State.Status; got != tt.want {
		t.Errorf("got a release that is %s, want %s", got, tt.want)
	}
	if r.StoppedBy&tt.stoppedBy == 0 {
		t.Errorf("got a stop by %v, want %v", r.StoppedBy, tt.stoppedBy)
	}
	if harm := max(r.Failed, r.Harmed); harm > tt.maxHarm {
		t.Errorf("got %d harmed requests, want at most %d", harm, tt.maxHarm)
	}
	if len(r.Work) == 0 || r.Timelines == 0 {
		t.Errorf("got the work %v and %d checked timelines, want some of both", r.Work, r.Timelines)
	}
	for _, e := range s.Events {
		if _, hasCome := r.Moments[e.At]; !hasCome {
			t.Errorf("the event %v has not happened", e)
		}
	}
}

// Attempts to connect to the stopped host fail, and their retries succeed.
func TestScaleInDuringASecondOutageIsNoHarm(t *testing.T) {
	r := tell(t, parse(t, "ramp=quick services=1 rate=4 flap:order-green-0/1m@deploy-blue scale-in:order-green@deploy-blue+20s"), 1)
	if got := r.Record.State.Status; got != record.Completed || r.Failed > 0 {
		t.Errorf("got the status %s and %d failed requests, want completed and none", got, r.Failed)
	}
}

func TestRestartsNeedNoPerson(t *testing.T) {
	for name, story := range map[string]string{
		"two crashes on one host":            "services=1 kill:order-green-0/1s@out-blue kill:order-green-0/1s@out-blue+20s",
		"old code before its deployment":     "processes=1 deploy=early stop:stock-blue/2s@deploy-blue+7s",
		"service that the certificate lacks": "processes=1 deploy=batches stop:stock-green/2s@out-green+200ms",
	} {
		t.Run(name, func(t *testing.T) {
			s := parse(t, "ramp=quick rate=4 "+story)
			s.Unattended = true
			if got := tell(t, s, 1).Record.State; got.Status != record.Completed {
				t.Errorf("got %+v, want a completed release", got)
			}
		})
	}
}

func TestVerdictBlamesTheServiceThatFails(t *testing.T) {
	s := parse(t, "processes=1 rate=40 bad:stock-flaky@start")
	s.Plan, s.Unattended = "ramp: {steps: [25], hold: 10m}", true
	r := tell(t, s, 1)
	if _, isPastRamp := r.Moments["drain-green"]; isPastRamp || r.Record.State.Status != record.Aborted {
		t.Errorf("got %+v, want an abort in the first step", r.Record.State)
	}
	if why := r.Record.State.Why; !strings.Contains(why, "worse: stock") {
		t.Errorf("got the reason %q, want the service stock", why)
	}
}
