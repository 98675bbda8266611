// Command shop has the processes for record.sh, which builds it with the SDK of each release.
//
//	shop platform VERSION   starts all processes, and serves deploy.url
//	shop SERVICE            is one process
package main

import (
	"cmp"
	"encoding/json"
	"log"
	"net/http"
	"os"
	"os/exec"
	"sync"
	"syscall"

	"github.com/bluegreen-go/bluegreen/sdk"
)

func main() {
	if os.Args[1] == "platform" {
		log.Fatal(runPlatform(os.Args[2]))
	}
	if err := runService(os.Args[1]); err != nil {
		log.Fatal(err)
	}
}

// deployment is the body of a request to deploy.url.
type deployment struct {
	Release, Color string
	Services       []string
	Versions       map[string]string
}

func runPlatform(version string) error {
	var processes sync.Map
	restart := func(service, color, version string) {
		if old, ok := processes.Load(service + color); ok {
			_ = old.(*exec.Cmd).Process.Signal(syscall.SIGTERM)
			_ = old.(*exec.Cmd).Wait()
		}
		cmd := exec.Command(os.Args[0], service)
		cmd.Env = append(os.Environ(), "BLUE_GREEN_COLOR="+color, "BLUE_GREEN_VERSION="+version)
		cmd.Stderr = os.Stderr
		if err := cmd.Start(); err != nil {
			log.Fatal(err)
		}
		processes.Store(service+color, cmd)
	}
	for _, service := range []string{"stock", "order"} {
		restart(service, "blue", version)
		restart(service, "green", version)
	}
	restart("gateway", "", version)
	return http.ListenAndServe("127.0.0.1:80", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var d deployment
		if err := json.NewDecoder(r.Body).Decode(&d); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
		}
		var restarts sync.WaitGroup
		for _, service := range d.Services {
			restarts.Go(func() { restart(service, d.Color, cmp.Or(d.Versions[service], d.Release)) })
		}
		restarts.Wait()
		if _, err := os.Stat("colourless"); err == nil {
			restart("order", "", d.Release)
		}
	}))
}

// saveIdentity lets the test start a process with the same identity, which the stored documents name.
func saveIdentity(id sdk.Identity) error {
	text, err := json.Marshal(map[string]any{"service": id.Service, "color": os.Getenv("BLUE_GREEN_COLOR"), "version": id.Version, "host": id.Host, "pid": id.PID, "boot": id.Boot, "start": id.Start})
	if err != nil {
		return err
	}
	return os.WriteFile(id.Service+"-"+id.Color.String()+".identity", append(text, '\n'), 0o600)
}
