package nacosprobe

import "github.com/bluegreen-go/bluegreen/internal/message"

var textGRPCPortClosed = message.Declare("nacos.grpc-port.v2", "%w; only the HTTP port is open: open this gRPC port too, or upgrade a Nacos 1 to 2.2.3 or later")
