package comparison

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/registry/presence"
)

// The purposes of ports. Those that the SDK opens are words from the first column of a table in docs/linking.md.
const (
	serverPort   = "server"
	presencePort = "presence port"
	probePort    = "port for probes"
	otherTCP     = "other TCP port"
	otherUDP     = "UDP port"
)

// portSetups has each kind of program, and the ports that the SDK adds to its provider and its caller.
var portSetups = []struct {
	name             string
	row              row
	provider, caller []string
}{
	{"dubbo", idleRow, []string{probePort, presencePort}, []string{probePort}},
	{"dubbo without the presence port", withEnv(idleRow, "BLUE_GREEN_PRESENCE_PORT=off"), []string{probePort}, []string{probePort}},
	{"dubbo without a colour", withEnv(idleRow, noColour), []string{probePort}, []string{probePort}},
	{"grpc", discovering(grpcGo), []string{probePort, presencePort}, []string{probePort}},
	{"http", discovering(netHTTP), []string{probePort, presencePort}, []string{probePort}},
}

func withEnv(r row, variables ...string) row {
	r.env = variables
	return r
}

func discovering(p protocol) row {
	return row{protocol: p, env: []string{nacosAddress}, flags: []string{"-discovers"}}
}

// checkOpenPorts prints the open ports of each program. It fails if the SDK adds one that docs/linking.md does not name.
func checkOpenPorts(t *testing.T, programs string) {
	if runtime.GOOS != "linux" {
		t.Skip("reads /proc")
	}
	page, err := os.ReadFile(filepath.Join(repositoryRoot, "docs/linking.md"))
	if err != nil {
		t.Fatal(err)
	}
	documented := strings.Join(firstColumn(string(page), "| what | why |"), "\n")
	for _, s := range portSetups {
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			trials := map[build]*trial{}
			for _, b := range []build{plain, released, current} {
				trials[b] = newTrial(t, s.row, b, programs)
			}
			startTrials(t, slices.Collect(maps.Values(trials))...)
			var list strings.Builder
			for i, want := range [][]string{s.provider, s.caller} {
				ports, role := map[build][]string{}, []string{"provider", "caller"}[i]
				for _, b := range []build{plain, released, current} {
					ports[b] = trials[b].openPorts(trials[b].processes()[i])
					fmt.Fprintf(&list, "open ports: %s, %s, %s: %q\n", s.name, role, b, ports[b])
				}
				added := addedPorts(ports[plain], ports[current])
				if !slices.Equal(added, want) {
					t.Errorf("the SDK adds %q to the %s, want %q", added, role, want)
				}
				for _, purpose := range added {
					if !strings.Contains(documented, purpose) {
						t.Errorf("the %s has an open %s that docs/linking.md does not name", role, purpose)
					}
				}
			}
			fmt.Print(list.String())
		})
	}
}

// addedPorts returns the ports that the plain program lacks. Two ports with one purpose count twice.
func addedPorts(without, with []string) []string {
	added := slices.Clone(with)
	for _, purpose := range without {
		if i := slices.Index(added, purpose); i >= 0 {
			added = slices.Delete(added, i, i+1)
		}
	}
	return added
}

func TestSecondPortOfAKindCountsAsAdded(t *testing.T) {
	if got := addedPorts([]string{otherUDP, serverPort}, []string{otherUDP, otherUDP, probePort}); !slices.Equal(got, []string{otherUDP, probePort}) {
		t.Errorf("got %q, want one UDP port and that for probes", got)
	}
}

// openPorts returns the sorted purposes of the ports on which a process accepts connections or datagrams.
func (tr *trial) openPorts(p *process) (purposes []string) {
	known := map[string]string{tr.values["<port>"]: serverPort, tr.values["<caller port>"]: serverPort, portOf(p.probeAddr): probePort}
	space := tr.nacos.Namespace("public")
	for _, service := range space.Services("DEFAULT_GROUP") {
		for _, in := range space.Instances("DEFAULT_GROUP", service) {
			if e, ok := presence.EndpointOf(in.Ip, in.Metadata); ok {
				known[portOf(e.Address())] = presencePort
			}
		}
	}
	for _, s := range tr.sockets(p, "tcp") {
		if purpose, isKnown := known[strconv.Itoa(s.localPort)]; s.state == listening && isKnown {
			purposes = append(purposes, purpose)
		} else if s.state == listening {
			purposes = append(purposes, otherTCP)
		}
	}
	for _, s := range tr.sockets(p, "udp") {
		if s.state != established { // a connected socket takes datagrams only from its peer
			purposes = append(purposes, otherUDP)
		}
	}
	slices.Sort(purposes)
	return purposes
}

// The states of sockets in /proc.
const established, listening = "01", "0A"

type socket struct {
	localPort, remotePort int
	state                 string
}

// sockets returns the sockets of a process for the protocol tcp or udp.
func (tr *trial) sockets(p *process, protocol string) (all []socket) {
	folder := fmt.Sprint("/proc/", p.cmd.Process.Pid)
	files, err := filepath.Glob(folder + "/fd/*")
	tr.must(err)
	isOwn := map[string]bool{}
	for _, file := range files {
		target, _ := os.Readlink(file) // the file may be closed by now
		isOwn[target] = true
	}
	portIn := func(address string) int {
		port, err := strconv.ParseUint(portOf(address), 16, 16)
		tr.must(err)
		return int(port)
	}
	version6, _ := os.ReadFile(folder + "/net/" + protocol + "6") // missing without IPv6
	for line := range strings.Lines(tr.readFile(folder+"/net/"+protocol) + string(version6)) {
		fields := strings.Fields(line)
		if name := "socket:[" + fields[9] + "]"; isOwn[name] {
			all = append(all, socket{portIn(fields[1]), portIn(fields[2]), fields[3]})
			delete(isOwn, name) // the list can repeat a socket while others open and close
		}
	}
	return all
}
