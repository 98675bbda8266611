package settings

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/integration/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
)

// row is one combination of settings. docs/reference/nacos.md has the same table.
type row struct {
	name   string
	broker brokerSettings
	nacos  nacosSettings
	// refusal is part of the reason why the release continues without a migration; "": it migrates.
	refusal string
}

var rows = []row{
	{name: "4.9 slave", broker: brokerSettings{version: rocketmq.Version4, createsGroups: true, hasSlave: true}, nacos: nacosSettings{isVersion2: true, storage: mysql}},
	{name: "4.9 ACL", broker: brokerSettings{version: rocketmq.Version4, createsGroups: true, hasACL: true}, nacos: nacosSettings{isVersion2: true, storage: mysql, login: forAll}},
	{name: "4.9 ACL refuses", broker: brokerSettings{version: rocketmq.Version4, hasACL: true}, refusal: "the account needs admin: true"},
	{name: "5.3 slave", broker: brokerSettings{version: rocketmq.Version, hasSlave: true}, nacos: nacosSettings{storage: embeddedCluster, login: forAdminAPI}},
	{name: "5.3 ACL", broker: brokerSettings{version: rocketmq.Version, hasACL: true}, nacos: nacosSettings{storage: mysql, login: forAll}},
	{name: "5.3 timer pop", broker: brokerSettings{version: rocketmq.Version, pop: timerPop}, nacos: nacosSettings{login: forAdminAPI}},
	{name: "5.3 KV pop", broker: brokerSettings{version: rocketmq.Version, createsGroups: true, pop: kvPop}, nacos: nacosSettings{storage: mysql}},
	{name: "5.5 ACL", broker: brokerSettings{version: rocketmq.Newest, createsGroups: true, hasACL: true}, nacos: nacosSettings{storage: mysql, login: forAdminAPI}},
	{name: "5.5 timer pop", broker: brokerSettings{version: rocketmq.Newest, createsGroups: true, pop: timerPop}, nacos: nacosSettings{storage: embeddedCluster, login: forAll}},
	{name: "5.5 KV pop", broker: brokerSettings{version: rocketmq.Newest, pop: kvPop}, nacos: nacosSettings{login: forAll}},
}

const planText = `apiVersion: bluegreen/v1
channel: shop
release: v2
first: blue
deploy: {command: %q, version: v2}
ramp: {steps: [50], hold: 0s}
messages: {ramp: true, migrate: true}
`

func TestSettings(t *testing.T) {
	if !isSelected() {
		t.Skip("run `make other-servers`")
	}
	for _, r := range rows {
		t.Run(r.name, func(t *testing.T) {
			t.Parallel()
			env := r.nacos.start(t)
			server, s, brokerEnv := r.broker.start(t)
			p := newShop(t, append(env, brokerEnv...), s)
			p.start()
			p.release(r.refusal)
			p.checkBackup(r.nacos)
			if r.broker.hasSlave {
				server.Broker().Kill()
				must(t, server.Broker().Start(t.Context()))
			}
			p.restartDuringBacklog()
			p.checkLedger(r.refusal == "")
		})
	}
}

// start creates three channels at once, and returns when the consumers handle messages.
func (p *shop) start() {
	eventually.NoError(p.t, "Nacos takes writes", func() error { _, err := p.try("channel create first --services first"); return err })
	errs := make([]error, 3)
	var all sync.WaitGroup
	for i, line := range []string{"shop --services order", "billing --services bill", "search --services search"} {
		all.Go(func() { _, errs[i] = p.try("channel create " + line) })
	}
	all.Wait()
	must(p.t, errors.Join(errs...))
	for _, channel := range []string{"first", "billing", "search"} {
		p.run("channel delete " + channel) // it fails for a channel that the index has lost
	}
	must(p.t, errors.Join(p.deploy("blue", "v1"), p.deploy("green", "v1")))
	eventually.True(p.t, "both colours consume", func() bool {
		return strings.Contains(p.read("blue.log"), "joined a consumer group") && strings.Contains(p.read("green.log"), "joined a consumer group")
	})
	must(p.t, p.deploy("", ""))
	eventually.True(p.t, "messages are handled", func() bool { return p.readLedger().byGroup[baseGroup] > 0 })
}

func (p *shop) release(refusal string) {
	p.write("shop.yaml", fmt.Sprintf(planText, executable(p.t)))
	out := p.run("apply shop.yaml --fail-fast")
	if p.t.Log(out); !strings.Contains(out, refusal) {
		p.t.Errorf("the log of the release lacks %q", refusal)
	}
}

// checkBackup checks that backup works, or that both it and lint name the variable that makes it work.
func (p *shop) checkBackup(n nacosSettings) {
	const variable = "BLUE_GREEN_NACOS_USERNAME"
	lint := p.run("lint")
	backup, err := p.try("backup all.json")
	lacksUser := n.login == forAdminAPI
	if (err != nil) != lacksUser || strings.Contains(backup, variable) != lacksUser || strings.Contains(lint, variable) != lacksUser {
		p.t.Errorf("want %s named: %t\nlint: %s\nbackup: %s", variable, lacksUser, lint, backup)
	}
}

// restartDuringBacklog lets a new process check its groups while they have a backlog.
func (p *shop) restartDuringBacklog() {
	p.write(slowFile, "")
	eventually.True(p.t, "there is a backlog", func() bool { return p.readLedger().unhandled > 50 })
	must(p.t, p.deploy("blue", "v2"))
	p.run("mq status shop")      // its requests must not move a position either
	time.Sleep(15 * time.Second) // real clock: a process checks its groups within 10 s of its start
	p.write(quietFile, "")
	must(p.t, os.Remove(filepath.Join(p.dir, slowFile)))
}

func (p *shop) checkLedger(isMigrated bool) {
	var l ledger
	eventually.NoError(p.t, "each message is handled", func() error {
		if l = p.readLedger(); l.unhandled > 0 {
			return fmt.Errorf("%+v", l)
		}
		return nil
	})
	p.t.Logf("%+v", l)
	if blue, green := l.byGroup[baseGroup+"__blue"], l.byGroup[baseGroup+"__green"]; l.inTwoGroups > 0 || (blue > 0) != isMigrated || (green > 0) != isMigrated {
		p.t.Errorf("want no message in two groups, and messages in both coloured groups: %t", isMigrated)
	}
}
