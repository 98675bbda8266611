package nacos

import (
	"cmp"
	"crypto/rand"
	"encoding/base64"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/integration/internal/javabundle"
	"github.com/bluegreen-go/bluegreen/integration/internal/ports"
)

// classPathPrefixJars must come first on the class path. Two required jars contain the same
// classes, and those of this jar must be used.
var classPathPrefixJars = []string{"hessian-4.0.63.jar"}

// reflectiveAccessPackages lists the packages to which the server needs reflective access.
var reflectiveAccessPackages = []string{"java.io", "java.lang", "java.util", "java.lang.reflect", "java.util.concurrent"}

// loopbackIP is the server's own address.
const loopbackIP = "127.0.0.1"

// writeConfig creates the server's directories and its configuration file. The file is also on the
// class path, because the server reads it before Spring does.
func (s *Server) writeConfig() error {
	key := cmp.Or(s.opts.clusterSecret, newSecret())
	properties := map[string]string{
		"server.address":                                s.listenHost(),
		"server.tomcat.basedir":                         "file:.",
		"nacos.server.main.port":                        fmt.Sprint(s.port),
		"nacos.server.contextPath":                      "/nacos",
		"nacos.inetutils.ip-address":                    loopbackIP,
		"nacos.core.auth.enabled":                       "false",
		"nacos.core.auth.admin.enabled":                 "false",
		"nacos.core.auth.console.enabled":               "false",
		"nacos.core.auth.system.type":                   "nacos",
		"nacos.core.auth.server.identity.key":           "bluegreen-integration",
		"nacos.core.auth.server.identity.value":         key,
		"nacos.core.auth.plugin.nacos.token.secret.key": key,
		"nacos.naming.empty-service.auto-clean":         "true",
		"nacos.k8s.sync.enabled":                        "false",
		"management.elastic.metrics.export.enabled":     "false",
		"management.influx.metrics.export.enabled":      "false",
	}
	// On a busy machine, the default of 3 seconds is too short to create the database, and the
	// server would not start.
	properties["db.pool.config.connectionTimeout"] = "120000"
	if len(s.opts.Members) > 0 {
		properties["nacos.member.list"] = strings.Join(s.opts.Members, ",")
		// There is no data of older versions to migrate. A member that searches for such data
		// before the election of a leader ends.
		properties["nacos.config.namespace.compatible.mode"] = "false"
	}
	if s.IsNacos2() {
		maps.Copy(properties, s.nacos2Properties())
	}
	if s.opts.Database != nil {
		maps.Copy(properties, s.opts.Database.properties())
	}
	if s.opts.RateLimits != nil {
		properties["nacos.plugin.control.manager.type"] = "nacos"
		properties["nacos.plugin.control.rule.local.basedir"] = s.homeDir
		if err := s.writeRateLimits(); err != nil {
			return err
		}
	}
	maps.Copy(properties, s.opts.Properties)
	var text strings.Builder
	for _, name := range slices.Sorted(maps.Keys(properties)) {
		fmt.Fprintf(&text, "%s=%s\n", name, properties[name])
	}
	for _, dir := range []string{"conf", "logs", "tmp"} {
		if err := os.MkdirAll(filepath.Join(s.homeDir, dir), 0o755); err != nil {
			return err
		}
	}
	return os.WriteFile(filepath.Join(s.homeDir, "conf", "application.properties"), []byte(text.String()), 0o600)
}

// newSecret returns a random secret for the authentication between servers.
func newSecret() string {
	secret := make([]byte, 36)
	_, _ = rand.Read(secret) // never fails
	return base64.StdEncoding.EncodeToString(secret)
}

func (s *Server) javaArgs() []string {
	conf := filepath.Join(s.homeDir, "conf")
	args := javabundle.JVMFlags(
		"-Xms256m", fmt.Sprintf("-Xmx%dm", s.opts.HeapMB), "-XX:MaxMetaspaceSize=256m",
		"-Djava.io.tmpdir="+filepath.Join(s.homeDir, "tmp"),
		"-Duser.home="+s.homeDir,
		s.clusterModeFlag(),
		"-Dnacos.home="+s.homeDir,
		"-Dnacos.logs.path="+filepath.Join(s.homeDir, "logs"),
		"-Dnacos.server.ip="+loopbackIP,
		"-Dnacos.remote.grpc.listen.ip="+s.listenHost(),
	)
	for _, pkg := range reflectiveAccessPackages {
		args = append(args, "--add-opens", "java.base/"+pkg+"=ALL-UNNAMED")
	}
	args = append(args, "--add-opens", "java.base/sun.net.util=ALL-UNNAMED")
	return append(args,
		"-cp", conf+string(os.PathListSeparator)+s.javaFiles.ClassPath(classPathPrefixJars...),
		"bluegreen.integration.NacosMain",
		"--spring.config.additional-location=optional:file:"+conf+"/",
		fmt.Sprintf("--nacos.server.main.port=%d", s.port),
	)
}

// clusterModeFlag returns the option that selects standalone or cluster mode.
func (s *Server) clusterModeFlag() string {
	if len(s.opts.Members) > 0 {
		return fmt.Sprintf("-DembeddedStorage=%t", s.opts.Database == nil)
	}
	return "-Dnacos.standalone=true"
}

// defaultPort is the default HTTP port of Nacos.
const defaultPort = 8848

// portBlock contains the HTTP port and the ports for the cluster and for gRPC.
var portBlock = ports.Block{DefaultPort: defaultPort, ExtraPortOffsets: []int{-1000, 1000, 1001}}

// portReservation is a reserved HTTP port. No other server in the network gets it until Close.
type portReservation struct {
	port int
	io.Closer
}

// reservePort reserves the HTTP port. In a private network all ports are free.
func (o Options) reservePort() (portReservation, error) {
	if o.reservedPort != nil {
		return *o.reservedPort, nil
	}
	if o.Space != nil {
		return portReservation{cmp.Or(o.Port, defaultPort), io.NopCloser(nil)}, nil
	}
	port, held, err := portBlock.Claim(o.Port)
	if err != nil {
		return portReservation{}, fmt.Errorf("nacos: %w", err)
	}
	return portReservation{port, held}, nil
}

// Configure changes a property while the server runs. Nacos applies only some properties without a
// restart.
func (s *Server) Configure(name, value string) error {
	file := filepath.Join(s.homeDir, "conf", "application.properties")
	text, err := os.ReadFile(file)
	if err != nil {
		return fmt.Errorf("nacos: %w", err)
	}
	lines := slices.DeleteFunc(strings.Split(string(text), "\n"), func(l string) bool { return strings.HasPrefix(l, name+"=") })
	lines = append(lines, name+"="+value, "")
	if err := os.WriteFile(file, []byte(strings.Join(lines, "\n")), 0o600); err != nil {
		return fmt.Errorf("nacos: %w", err)
	}
	return nil
}
