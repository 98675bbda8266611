package rocketmq

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/integration/internal/javabundle"
	"github.com/bluegreen-go/bluegreen/integration/internal/ports"
)

// writeNames writes the configuration of the name server.
func (s *Server) writeNames() error {
	return s.names.write(map[string]string{
		"listenPort":  strconv.Itoa(s.names.port),
		"bindAddress": host,
	})
}

// writeBroker writes the configuration of the broker. It changes only paths, sizes and internal
// intervals, which clients cannot notice.
func (s *Server) writeBroker() error {
	levels, err := delayLevels(s.opts.DelayLevels)
	if err != nil {
		return err
	}
	store := filepath.Join(s.broker.home(), "store")
	properties := map[string]string{
		"brokerClusterName":           ClusterName,
		"brokerName":                  BrokerName,
		"brokerId":                    "0",
		"brokerIP1":                   host,
		"bindAddress":                 host,
		"listenPort":                  strconv.Itoa(s.broker.port),
		"haListenPort":                strconv.Itoa(s.broker.port + 1),
		"namesrvAddr":                 strings.Join(append([]string{s.names.Addr()}, s.opts.OtherNameServers...), ";"),
		"autoCreateTopicEnable":       strconv.FormatBool(!s.opts.NoAutoTopics),
		"autoCreateSubscriptionGroup": strconv.FormatBool(!s.opts.NoAutoGroups),
		// The minimum that the broker accepts. A restarted name server has no data until the next
		// registration.
		"registerNameServerPeriod": "10000",
		// Each flush of the timer compares 40 MB and needs a second of CPU time.
		"timerFlushIntervalMs": "120000",
		// After the start, a thread spins until this interval has passed. The default is 3 seconds.
		"transactionMetricFlushInterval": "500",
		"storePathRootDir":               store,
		"storePathCommitLog":             filepath.Join(store, "commitlog"),
		"mappedFileSizeCommitLog":        strconv.Itoa(16 << 20),
		"mappedFileSizeConsumeQueue": strconv.Itoa(
			20 * 15_000), // must be a multiple of 20 bytes, the size of an entry
		"maxIndexNum":    "100000",
		"maxHashSlotNum": "20000",
		// Tests must not fail because the machine is busy or its disk is nearly full.
		"brokerFastFailureEnable":     "false",
		"osPageCacheBusyTimeOutMills": "60000",
		"diskMaxUsedSpaceRatio":       "99",
	}
	if levels != "" {
		properties["messageDelayLevel"] = levels
	}
	maps.Copy(properties, s.accessControl())
	maps.Copy(properties, s.opts.Properties)
	return s.broker.write(properties)
}

// accessControl returns the settings that enable ACL 2.0.
func (s *Server) accessControl() map[string]string {
	admin := s.opts.Admin
	if admin.AccessKey == "" {
		return nil
	}
	const auth = "org.apache.rocketmq.auth."
	return map[string]string{
		"authenticationEnabled":                "true",
		"authenticationProvider":               auth + "authentication.provider.DefaultAuthenticationProvider",
		"authenticationMetadataProvider":       auth + "authentication.provider.LocalAuthenticationMetadataProvider",
		"initAuthenticationUser":               fmt.Sprintf(`{"username":%q,"password":%q}`, admin.AccessKey, admin.SecretKey),
		"innerClientAuthenticationCredentials": fmt.Sprintf(`{"accessKey":%q,"secretKey":%q}`, admin.AccessKey, admin.SecretKey),
		"authorizationEnabled":                 "true",
		"authorizationProvider":                auth + "authorization.provider.DefaultAuthorizationProvider",
		"authorizationMetadataProvider":        auth + "authorization.provider.LocalAuthorizationMetadataProvider",
	}
}

// writeProxy writes the configuration of the proxy, which runs in the process of the broker.
func (s *Server) writeProxy() error {
	if s.proxy == 0 {
		return nil
	}
	text, err := json.Marshal(map[string]any{
		"rocketMQClusterName": ClusterName, "namesrvAddr": s.names.Addr(), "localServeAddr": host, "remotingAccessAddr": host,
		"grpcServerPort": s.proxy, "remotingListenPort": s.proxy - 1,
		"tlsTestModeEnable": false, "tlsCertPath": s.certFile(), "tlsKeyPath": s.keyFile(),
	})
	if err != nil {
		return err
	}
	return os.WriteFile(s.proxyFile(), text, 0o600)
}

func (s *Server) proxyFile() string { return filepath.Join(s.broker.home(), "rmq-proxy.json") }

// delayLevels returns the levels in the format of the broker.
func delayLevels(levels []time.Duration) (string, error) {
	var words []string
	for i, level := range levels {
		if level < time.Second || level%time.Second != 0 {
			return "", fmt.Errorf("delay level %d is %v, want whole seconds", i+1, level)
		}
		words = append(words, strconv.Itoa(int(level/time.Second))+"s")
	}
	return strings.Join(words, " "), nil
}

// write creates the directories and the configuration file of the part.
func (p *Part) write(properties map[string]string) error {
	var text strings.Builder
	for _, name := range slices.Sorted(maps.Keys(properties)) {
		fmt.Fprintf(&text, "%s=%s\n", name, properties[name])
	}
	if err := os.MkdirAll(filepath.Join(p.home(), "tmp"), 0o750); err != nil {
		return err
	}
	if IsVersion4 {
		if err := p.writeLogConfig(); err != nil {
			return err
		}
	}
	return os.WriteFile(p.configFile(), []byte(text.String()), 0o600)
}

// writeLogConfig writes a file that RocketMQ 4 requires. Version 5 has it in its jars.
func (p *Part) writeLogConfig() error {
	const text = `<configuration>
  <appender name="out" class="ch.qos.logback.core.ConsoleAppender"><encoder><pattern>%d %p %m%n</pattern></encoder></appender>
  <root level="WARN"><appender-ref ref="out"/></root>
</configuration>`
	dir := filepath.Join(p.home(), "conf")
	if err := os.MkdirAll(dir, 0o750); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, "logback_"+p.folder+".xml"), []byte(text), 0o600)
}

func (p *Part) configFile() string { return filepath.Join(p.home(), p.folder+".conf") }

// javaArgs returns the arguments that start the part. The part writes all its files below its own
// directory.
func (p *Part) javaArgs() []string {
	args := javabundle.Flags(
		"-XX:MaxMetaspaceSize=128m",
		"-Djava.io.tmpdir="+filepath.Join(p.home(), "tmp"),
		"-Duser.home="+p.home(),
		"-Drocketmq.client.logRoot="+filepath.Join(p.home(), "logs"),
		"-Dtls.test.mode.enable=false", "-Dtls.server.certPath="+p.server.certFile(), "-Dtls.server.keyPath="+p.server.keyFile(),
	)
	for _, pkg := range []string{"java.lang", "java.nio", "sun.nio.ch", "jdk.internal.ref"} {
		args = append(args, "--add-opens", "java.base/"+pkg+"=ALL-UNNAMED", "--add-exports", "java.base/"+pkg+"=ALL-UNNAMED")
	}
	main := "org.apache.rocketmq.namesrv.NamesrvStartup"
	heap := []string{"-Xms32m", "-Xmx64m"}
	if p == p.server.broker {
		main = "org.apache.rocketmq.broker.BrokerStartup"
		// Each thread that stores a message keeps 4 MB of direct memory. Without enough of it, the
		// broker stops its timers and retries and only logs an error.
		heap = []string{"-Xms64m", fmt.Sprintf("-Xmx%dm", p.server.opts.HeapMB), "-XX:MaxDirectMemorySize=1g"}
	}
	options := []string{"-c", p.configFile()}
	if p.hasProxy() {
		main = "org.apache.rocketmq.proxy.ProxyStartup"
		options = []string{"-pm", "local", "-n", p.server.names.Addr(), "-bc", p.configFile(), "-pc", p.server.proxyFile()}
	}
	return slices.Concat(heap, args, []string{"-cp", p.server.files.ClassPath(), main}, options)
}

// The ports of the parts. The broker needs an additional port for some clients and one for
// replicas, the proxy one for the remoting protocol.
var (
	namePorts   = ports.Block{Usual: 9876}
	brokerPorts = ports.Block{Usual: 10911, Also: []int{-2, 1}}
	proxyPorts  = ports.Block{Usual: 8081, Also: []int{-1}}
)

// claim reserves a port for the server until Stop.
func (s *Server) claim(b ports.Block, want int) (int, error) {
	port, held, err := b.Claim(want)
	if err != nil {
		return 0, fmt.Errorf("rocketmq: %w", err)
	}
	s.claims = append(s.claims, held)
	return port, nil
}
