package private

import (
	"context"
	"reflect"
	"sync"
	_ "unsafe" // for go:linkname

	"github.com/nacos-group/nacos-sdk-go/v2/common/remote/rpc"

	"github.com/bluegreen-go/bluegreen/internal/process/libversion"
)

// poolLibrary has no check of the shape, because go:linkname hides the type of a variable. The locking differs too:
// after v2.3.5, the library takes the lock itself to close a client, and would wait for a caller that holds it.
var poolLibrary = libversion.Declare(&libversion.Library{
	Module:               Library.Module,
	KnownVersions:        []string{"v2.3.5"},
	SampleFunc:           Library.SampleFunc,
	UnknownVersionImpact: "closing a client can crash the process, unless the library locks its connections in RpcClient.Shutdown, as it does after v2.3.5",
})

//go:linkname connectionsMu github.com/nacos-group/nacos-sdk-go/v2/common/remote/rpc.cMux
var connectionsMu *sync.Mutex

//go:linkname connections github.com/nacos-group/nacos-sdk-go/v2/common/remote/rpc.clientMap
var connections map[string]rpc.IRpcClient

// Pool is the map in which the library keeps all connections of the process, with its lock.
type Pool struct {
	*sync.Mutex
	connections map[string]rpc.IRpcClient
}

// ConnectionPool returns the library's pool, or nil if the version is unknown.
func ConnectionPool() *Pool {
	if !isKnownVersion() || !poolLibrary.IsKnownOrWarn(nil) || connectionsMu == nil {
		return nil
	}
	return &Pool{connectionsMu, connections}
}

// ConfigConnection returns the connection of a client from clients.NewConfigClient, or nil before
// its first request. The caller must lock the pool.
func (p *Pool) ConfigConnection(client any) rpc.IRpcClient {
	return p.connections[configConnectionName(client)]
}

func configConnectionName(client any) string { return "config-0-" + readField[string](client, "uid") }

// FindConfigConnection is like [Pool.ConfigConnection], but needs no pool: the library takes its own lock. It also
// returns nil if the private parts are unknown.
func FindConfigConnection(client any) rpc.IRpcClient {
	if !isKnownVersion() || libversion.CheckField[string](reflect.TypeOf(client), "uid") != nil {
		return nil
	}
	const noType = rpc.GRPC + 100 // CreateClient returns an existing connection, and cannot create one of this type
	connection, _ := rpc.CreateClient(context.Background(), configConnectionName(client), noType, nil, nil, nil, nil)
	return connection
}

// CancelConfig ends the goroutines of a client from clients.NewConfigClient.
func (*Pool) CancelConfig(client any) { readField[context.CancelFunc](client, "cancel")() }
