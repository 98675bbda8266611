package comparison

import (
	"cmp"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/system/freeport"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// The files that a row changes. Calls may take long, because the machine can be busy. dubbo.Load also starts a server
// in the caller, by default on a fixed port.
const (
	commonFile = `
logger: {driver: zap, level: warn, format: text, appender: console}
registries: {nacos: {protocol: nacos, address: '<nacos>', registry-type: interface}}`
	providerFile = `
application: {name: order}
protocols: {tri: {name: tri, ip: 127.0.0.1, port: '<port>'}}
provider: {services: {Order: {interface: shop.Order}}}`
	callerFile = `
application: {name: gateway}
protocols: {tri: {name: tri, ip: 127.0.0.1, port: '<caller port>'}}
consumer: {request-timeout: 1m, references: {Order: {interface: shop.Order, protocol: tri}}}`
	neighbourFile = `
application: {name: gateway}
protocols: {tri: {name: tri, ip: 127.0.0.1, port: '<other port>'}}
provider: {services: {User: {interface: shop.User}}}`
)

// newTrial starts the servers of a trial, and prepares its processes.
func newTrial(t *testing.T, r row, b build, programs string) *trial {
	tr := &trial{t: t, row: r, build: b, folder: t.TempDir(), address: freeport.Addr(t)}
	tr.program = programPath(programs, b, r.protocol == dubboGo || r.linksDubbo)
	tr.nacos, tr.second = devstack.RunT(t), devstack.RunT(t)
	tr.values = map[string]string{
		"<nacos>": tr.nacos.Addr(), "<nacos port>": portOf(tr.nacos.Addr()), "<second>": tr.second.Addr(),
		"<port>": portOf(tr.address), "<caller port>": portOf(freeport.Addr(t)), "<other port>": portOf(freeport.Addr(t)),
	}
	if !r.lacksChannel {
		tr.createChannel(tr.spaces()[cmp.Or(r.channelIn, "nacos/public")])
	}
	if r.prepare != nil {
		r.prepare(tr)
	}
	if r.order == nacosLate || r.order == usersLate {
		tr.nacos.Refuse(true)
	}
	providerFlags := append([]string{"-provides=Order", "-listen=" + tr.address, "-jobs=" + strconv.Itoa(r.jobs)}, r.providerFlags...)
	tr.provider = tr.newProcess("provider", "order", providerFlags, providerFile, r.provider)
	tr.caller = tr.newProcess("caller", "gateway", []string{"-refers=" + cmp.Or(r.refers, "Order"), "-target=" + tr.address}, callerFile, r.caller)
	if r.neighbour != "" {
		tr.neighbour = tr.newProcess("neighbour", "gateway", []string{"-provides=User"}, neighbourFile, r.neighbour)
	}
	return tr
}

func portOf(address string) string { return address[strings.LastIndex(address, ":")+1:] }

func isListening(address string) bool {
	conn, err := net.Dial("tcp", address)
	if err == nil {
		conn.Close()
	}
	return err == nil
}

func (tr *trial) must(err error) {
	tr.t.Helper()
	if err != nil {
		tr.t.Fatal(err)
	}
}

// expand replaces placeholders such as <nacos>.
func (tr *trial) expand(text string) string {
	for placeholder, value := range tr.values {
		text = strings.ReplaceAll(text, placeholder, value)
	}
	return text
}

// createChannel publishes a channel with both services, which is between two releases.
func (tr *trial) createChannel(space *devstack.Space) {
	channel := &sdk.Channel{
		APIVersion: sdk.APIVersion, Name: "shop", Revision: 1, State: sdk.Idle, Services: []string{"gateway", "order"},
		Share: sdk.Both(50), Stage: sdk.Both(sdk.Full), WhenEmpty: sdk.UseOther,
	}
	index := &sdk.Index{APIVersion: sdk.APIVersion, Revision: 1, Channels: map[string]int64{channel.Name: channel.Revision}}
	for dataID, document := range map[string]func() (string, error){sdk.ChannelDataID(channel.Name): channel.Document, catalog.Index: index.Document} {
		text, err := document()
		tr.must(err)
		tr.must(space.Publish(sdk.Group, dataID, text))
	}
}

// newProcess prepares a process with a folder of its own. It gets no variable of the test's environment.
func (tr *trial) newProcess(role, service string, flags []string, file, changes string) *process {
	r, folder := tr.row, filepath.Join(tr.folder, role)
	tr.must(os.Mkdir(folder, 0o700))
	tr.writeFile(filepath.Join(folder, "dubbogo.yaml"), commonFile, file, "registries: {nacos: {"+r.registry+"}}", r.both, changes)
	if r.profile != "" {
		tr.writeFile(filepath.Join(folder, "dubbogo-live.yaml"), r.profile)
	}
	p := &process{service: service, version: "v-" + role}
	// The Nacos of all trials runs in the test process. Without nice, that would get as little CPU time as one of its
	// dozens of clients, and their first requests would time out.
	p.cmd = exec.Command("nice", slices.Concat([]string{"-n", "10", tr.program, "-name=" + service, "-protocol=" + r.protocol.String()}, flags, r.flags)...)
	p.cmd.Dir = folder
	if tr.build != plain {
		p.probeAddr = freeport.Addr(tr.t)
	}
	p.cmd.Env = []string{
		"HOME=" + folder, "TMPDIR=" + folder, "DUBBO_GO_CONFIG_PATH=dubbogo.yaml", "DUBBO_IP_TO_REGISTRY=127.0.0.1",
		"BLUE_GREEN_COLOR=blue", "BLUE_GREEN_VERSION=" + p.version, "BLUE_GREEN_PROBE_ADDR=" + p.probeAddr,
	}
	for _, variable := range r.env {
		p.cmd.Env = append(p.cmd.Env, tr.expand(variable))
	}
	tr.t.Cleanup(p.kill)
	return p
}

// writeFile writes a configuration of dubbo-go. Each layer changes those before it.
func (tr *trial) writeFile(path string, layers ...string) {
	settings := map[string]any{}
	for _, layer := range layers {
		var changes map[string]any
		tr.must(yaml.Unmarshal([]byte(tr.expand(layer)), &changes))
		merge(settings, changes)
	}
	text, err := yaml.Marshal(map[string]any{"dubbo": settings})
	tr.must(err)
	tr.must(os.WriteFile(path, text, 0o600))
}

// merge applies changes to settings. The value null removes a setting.
func merge(settings, changes map[string]any) {
	for key, change := range changes {
		section, isSection := settings[key].(map[string]any)
		switch inner, changesSection := change.(map[string]any); {
		case change == nil:
			delete(settings, key)
		case isSection && changesSection:
			merge(section, inner)
		default:
			settings[key] = change
		}
	}
}
