package naming

import (
	"testing"

	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"

	"github.com/bluegreen-go/bluegreen/internal/system/freeport"
)

// A failure ends the test program, because the library panics in a goroutine of its own.
func TestAwaitRedoDoesNotPanicWithoutConnection(t *testing.T) {
	port := uint64(freeport.New(t))
	c, err := Open([]constant.ServerConfig{{IpAddr: "127.0.0.1", Port: port, GrpcPort: port}}, constant.ClientConfig{CacheDir: t.TempDir(), TimeoutMs: 1000})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	c.AwaitRedo()
	if _, err := c.Instances("", "order"); !IsNotConnected(err) {
		t.Errorf("got %v, want an error about the connection", err)
	}
}
