package registry

import "github.com/bluegreen-go/bluegreen/internal/nacos/naming"

// CloseClient closes a naming client that the program has created itself. With nacos-sdk-go v2.3.5,
// the client's own CloseClient can crash the process while other clients are in use.
func CloseClient(client interface{ CloseClient() }) { naming.CloseExclusively(client.CloseClient) }
