// Package mode tells the adapters how bluegreen.Start has started an App.
package mode

// Mode describes an App. The zero value is a service whose rules are in Nacos.
type Mode struct {
	// IsLocal means that the App runs without any server. Its adapters leave Nacos and dubbo-go alone.
	IsLocal bool
	// IgnoresEnvironment means that no variable of the SDK applies to the App.
	IgnoresEnvironment bool
	// HasOwnSource means that the rules come from bluegreen.WithSource.
	HasOwnSource bool
}

// Client is the client of the SDK.
type Client interface {
	Shared(key any, create func() any) any
}

type sharedKey struct{}

// Set stores the mode of a client. It has no effect after the first call of Set or [Of].
func Set(client Client, m Mode) { client.Shared(sharedKey{}, func() any { return m }) }

// Of returns the mode of a client. It may be called concurrently.
func Of(client Client) Mode { return client.Shared(sharedKey{}, func() any { return Mode{} }).(Mode) }
