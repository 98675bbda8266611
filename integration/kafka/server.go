// Package kafka starts a real Kafka for tests: one broker that is also its controller, on 127.0.0.1, from artifacts
// with fixed versions and checksums. It creates a topic with four partitions when a producer asks for it.
//
//	func TestMain(m *testing.M) { os.Exit(loopback.Shared(m, kafka.Prepare)) }
package kafka

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/bluegreen-go/bluegreen/integration/internal/javabundle"
	"github.com/bluegreen-go/bluegreen/integration/internal/ports"
	"github.com/bluegreen-go/bluegreen/integration/internal/proc"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
)

//go:embed pom.xml
var mavenPOM []byte

//go:embed artifacts.sha256
var jarChecksums []byte

func javaBundle() javabundle.Bundle {
	return javabundle.Bundle{Name: "kafka-4.1.0", POM: mavenPOM, Checksums: jarChecksums}
}

// Prepare downloads and checks the server's artifacts once per machine, so that [RunT] needs no network.
func Prepare(ctx context.Context) error {
	_, err := javaBundle().Resolve(ctx)
	return err
}

// configFormat takes the port of the broker and that of the controller. The long session keeps a busy machine from
// fencing the only broker.
const configFormat = `process.roles=broker,controller
node.id=1
listeners=PLAINTEXT://127.0.0.1:%[1]d,CONTROLLER://127.0.0.1:%[2]d
controller.listener.names=CONTROLLER
controller.quorum.voters=1@127.0.0.1:%[2]d
log.dirs=data
num.partitions=4
offsets.topic.num.partitions=1
offsets.topic.replication.factor=1
log.cleaner.dedupe.buffer.size=2097152
broker.session.timeout.ms=120000
initial.broker.registration.timeout.ms=300000
`

// RunT starts a server until the test ends, and returns its address. If the machine has no Java or Maven, it skips the
// test, or fails it with BLUEGREEN_REQUIRE_REAL=1.
func RunT(t testing.TB) (address string) {
	t.Helper()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatalf("failed to start Kafka: %v", err)
		}
	}
	files, err := javaBundle().Resolve(t.Context())
	if _, isMissing := errors.AsType[*javabundle.MissingError](err); isMissing && !javabundle.IsSkipForbidden() {
		t.Skipf("REAL KAFKA NOT TESTED: %v", err)
	}
	must(err)
	port, claim, err := ports.Block{DefaultPort: 9092, ExtraPortOffsets: []int{1}}.Claim(0)
	must(err)
	t.Cleanup(func() { _ = claim.Close() })
	home, address := t.TempDir(), fmt.Sprint("127.0.0.1:", port)
	must(os.WriteFile(filepath.Join(home, "server.properties"), fmt.Appendf(nil, configFormat, port, port+1), 0o600))
	java := func(args ...string) *proc.Process {
		p, err := proc.Start(proc.Config{Path: files.JavaPath, Dir: home, Args: append(javabundle.JVMFlags("-Xmx384m", "-cp", files.ClassPath()), args...)})
		must(err)
		t.Cleanup(func() {
			if p.Kill(); t.Failed() {
				t.Logf("last output of %s:\n%s", args[0], p.Tail(25))
			}
		})
		return p
	}
	format := java("kafka.tools.StorageTool", "format", "--cluster-id", "Ymx1ZWdyZWVuLWthZmthMQ", "--config", "server.properties")
	<-format.Done()
	must(format.Err())
	server := java("kafka.Kafka", "server.properties")
	client, err := kgo.NewClient(kgo.SeedBrokers(address))
	must(err)
	defer client.Close()
	eventually.True(t, "Kafka answers", func() bool {
		select {
		case <-server.Done():
			t.Fatalf("Kafka has exited: %v", server.Err())
		default:
		}
		return client.Ping(t.Context()) == nil
	})
	return address
}
