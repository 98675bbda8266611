package private

import (
	"context"
	"reflect"

	"github.com/nacos-group/nacos-sdk-go/v2/common/remote/rpc"

	"github.com/bluegreen-go/bluegreen/internal/process/libversion"
)

// FindConfigConnection returns the connection of a client from clients.NewConfigClient. It returns nil before the
// client's first request, and if the private parts are unknown.
func FindConfigConnection(client any) rpc.IRpcClient {
	if !isKnownVersion() || libversion.CheckField[string](reflect.TypeOf(client), "uid") != nil {
		return nil
	}
	const noType = rpc.GRPC + 100 // CreateClient returns an existing connection, and cannot create one of this type
	connection, _ := rpc.CreateClient(context.Background(), "config-0-"+readField[string](client, "uid"), noType, nil, nil, nil, nil)
	return connection
}
