package connect

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"

	"github.com/apache/rocketmq-client-go/v2/primitive"
	"github.com/spf13/pflag"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/input/value"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/handover"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
	"github.com/bluegreen-go/bluegreen/mq/rmq"
)

// BrokerFlags contains the addresses of RocketMQ and the credentials.
type BrokerFlags struct {
	// NameServers is the value of --name-server.
	NameServers string

	namespace   string
	credentials primitive.Credentials

	useTLS, skipTLSVerify bool
	caFile                string
}

func nameServersFromEnv() string {
	return cmp.Or(value.Getenv("BLUE_GREEN_ROCKETMQ_NAMESRV"), value.Getenv("NAMESRV_ADDR"))
}

// Define adds the flags.
func (f *BrokerFlags) Define(flags *pflag.FlagSet) {
	flags.StringVar(&f.NameServers, "name-server", cmp.Or(nameServersFromEnv(), "127.0.0.1:9876"), "host:port[;host:port] of RocketMQ's name servers")
	flags.StringVar(&f.credentials.AccessKey, "mq-access-key", value.Getenv("BLUE_GREEN_ROCKETMQ_ACCESS_KEY"), "access key for RocketMQ")
	flags.StringVar(&f.credentials.SecretKey, "mq-secret-key", "", "secret key for RocketMQ; prefer the variable BLUE_GREEN_ROCKETMQ_SECRET_KEY")
	flags.StringVar(&f.credentials.SecurityToken, "mq-security-token", "", "security token of temporary RocketMQ credentials; prefer the variable BLUE_GREEN_ROCKETMQ_SECURITY_TOKEN")
	flags.StringVar(&f.namespace, "mq-namespace", value.Getenv("BLUE_GREEN_ROCKETMQ_NAMESPACE"), "instance id of a managed RocketMQ 5 service, as in rmq5.Config.Namespace")
	flags.BoolVar(&f.useTLS, "mq-tls", false, "use TLS with RocketMQ; implied by the other --mq-tls flags")
	flags.StringVar(&f.caFile, "mq-tls-ca", "", "CA file for verifying the certificates of RocketMQ (default: the system's CAs)")
	flags.BoolVar(&f.skipTLSVerify, "mq-tls-insecure", false, "do not verify RocketMQ's certificates")
}

// Credentials returns the credentials from the flags and the environment.
func (f *BrokerFlags) Credentials() primitive.Credentials {
	user := f.credentials
	user.SecretKey = cmp.Or(user.SecretKey, value.Getenv("BLUE_GREEN_ROCKETMQ_SECRET_KEY"))
	user.SecurityToken = cmp.Or(user.SecurityToken, value.Getenv("BLUE_GREEN_ROCKETMQ_SECURITY_TOKEN"))
	return user
}

// Addresses returns the addresses of the name servers in the form that clients dial.
func (f *BrokerFlags) Addresses() ([]string, error) {
	all, err := remoting.ParseNameServers(f.NameServers)
	if err != nil {
		return nil, exit.Usagef("%w", textBadNameServers.NewError(err))
	}
	return all, nil
}

// tlsConfig returns the configuration of the TLS flags, or nil if none is set.
func (f *BrokerFlags) tlsConfig() (*tls.Config, error) {
	if !f.useTLS && !f.skipTLSVerify && f.caFile == "" {
		return nil, nil
	}
	config := &tls.Config{MinVersion: tls.VersionTLS12, InsecureSkipVerify: f.skipTLSVerify} //nolint:gosec // the operator has asked for it
	if f.caFile == "" {
		return config, nil
	}
	text, err := os.ReadFile(f.caFile)
	if err != nil {
		return nil, fmt.Errorf("--mq-tls-ca: %w", err)
	}
	if config.RootCAs = x509.NewCertPool(); !config.RootCAs.AppendCertsFromPEM(text) {
		return nil, textNoCertificate.NewError(f.caFile)
	}
	return config, nil
}

// BrokerOpener connects to the message brokers behind the name servers. The returned function closes the
// connection.
type BrokerOpener func(nameServers []string, user primitive.Credentials) (handover.Broker, func(), error)

// Open implements [BrokerOpener].
func (f *BrokerFlags) Open(nameServers []string, user primitive.Credentials) (handover.Broker, func(), error) {
	a, err := f.openAdmin(nameServers, user)
	if err != nil {
		return nil, nil, err
	}
	return a, a.Close, nil
}

// DefineOptional is like [BrokerFlags.Define], but has no default address.
func (f *BrokerFlags) DefineOptional(flags *pflag.FlagSet) {
	f.Define(flags)
	f.NameServers, flags.Lookup("name-server").DefValue = nameServersFromEnv(), nameServersFromEnv()
}

// OpenAdmin connects to the RocketMQ that the flags name.
func (f *BrokerFlags) OpenAdmin() (*rmq.Admin, error) {
	return f.openAdmin([]string{f.NameServers}, f.Credentials())
}

func (f *BrokerFlags) openAdmin(nameServers []string, user primitive.Credentials) (*rmq.Admin, error) {
	secure, err := f.tlsConfig()
	if err != nil {
		return nil, err
	}
	return rmq.OpenAdmin(rmq.AdminConfig{NameServers: nameServers, Credentials: user, TLS: secure, Namespace: f.namespace})
}

// ConsumersWithoutSDKOptions makes certificates ask the brokers for consumers without the SDK, if the
// environment names RocketMQ.
func ConsumersWithoutSDKOptions() []store.Option {
	var f BrokerFlags
	f.DefineOptional(pflag.NewFlagSet("", pflag.ContinueOnError)) // sets the defaults
	return f.ConsumersWithoutSDKOptions()
}

// ConsumersWithoutSDKOptions is like the function of this name, for the RocketMQ that the flags name.
func (f *BrokerFlags) ConsumersWithoutSDKOptions() []store.Option {
	if f.NameServers == "" {
		return nil
	}
	return []store.Option{store.WithPlainConsumers(f.listConsumersWithoutSDK)}
}

func (f *BrokerFlags) listConsumersWithoutSDK(ctx context.Context) (map[string][]string, error) {
	admin, err := f.OpenAdmin()
	if err != nil {
		return nil, err
	}
	defer admin.Close()
	return admin.PlainConsumers(ctx)
}
