package journey

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"

	"github.com/bluegreen-go/bluegreen/internal/freeport"
)

// nginxConfig has the lines of the manual. The retries of nginx are off, because they would hide failures.
// The free nginx has no timer for health checks, so a row triggers them.
// The workers keep the user of the test: nginx ignores the directive user unless that is root.
const nginxConfig = `daemon off; user root; pid nginx.pid; events {}
http {
	access_log off; client_body_temp_path temp; proxy_temp_path temp; fastcgi_temp_path temp; uwsgi_temp_path temp; scgi_temp_path temp;
	include bluegreen.conf;
	upstream web_blue  { server %s; }
	upstream web_green { server %s; }
	server {
		listen %s;
		location / { proxy_pass http://web_$bluegreen_color; proxy_next_upstream off; }
		location = /check/blue  { proxy_pass http://web_blue/ping; }
		location = /check/green { proxy_pass http://web_green/ping; }
		client_max_body_size 10m;
	}
}
`

// startNginx starts nginx before the two processes of an entry, and returns its address.
func (m *machine) startNginx(blue, green *unit) string {
	program, err := exec.LookPath("nginx")
	if err != nil && os.Getenv("BLUEGREEN_REQUIRE_REAL") == "" {
		m.t.Skipf("the row needs nginx: %v", err)
	}
	m.must(err)
	address := freeport.Addr(m.t)
	m.write("nginx.conf", fmt.Sprintf(nginxConfig, blue.address, green.address, address))
	m.write("bluegreen.conf", "split_clients $request_id $bluegreen_color { 50% blue; * green; }\n")
	m.write("nginx", fmt.Sprintf("#!/bin/sh\nexec '%s' -e stderr -p \"$HOME\" -c nginx.conf \"$@\"\n", program))
	m.must(os.Chmod(m.path("nginx"), 0o700)) //nolint:gosec // it is a script
	var running sync.WaitGroup
	cmd := m.command(m.t.Context(), "/bin/sh", m.path("nginx"))
	running.Go(func() { m.runLogged(cmd, "nginx") })
	m.t.Cleanup(running.Wait)
	return address
}

// steerNginx runs the hook of the manual until the row ends.
func (j *Journey) steerNginx(root string) {
	script := filepath.Join(root, "deploy/edge/nginx-entry.sh")
	j.Start("hook", channel, "--watch", "--on-publish", fmt.Sprintf(`PATH="$HOME:$PATH" '%s' %s bluegreen.conf`, script, channel))
}
