package connect

import "github.com/bluegreen-go/bluegreen/internal/message"

// The texts that the panel translates.
var (
	textBadNameServers = message.Declare("broker.flag", "invalid RocketMQ name servers (--name-server, NAMESRV_ADDR): %w")
	textNoCertificate  = message.Declare("broker.certificate", "--mq-tls-ca: %v contains no certificate in the PEM format")
)
