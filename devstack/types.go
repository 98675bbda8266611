package devstack

import (
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/model"

	"github.com/bluegreen-go/bluegreen/devstack/internal/nacoswire"
)

// Overlay is a console edit of an instance. As in the console, all fields are set at once: a nil
// field takes the current value, and later values of the owner for Weight and Enabled are ignored.
// Metadata keys are added to those of earlier edits. Keys that no edit contains keep the owner's
// values.
type Overlay struct {
	Weight   *float64
	Enabled  *bool
	Metadata map[string]string
}

// ServiceKey identifies a service.
type ServiceKey struct {
	Namespace, Group, Name string
}

// Conn describes the gRPC connection of a client. A naming client has one connection, a config
// client at least one.
type Conn struct {
	// ID is the connection ID.
	ID string
	// RemoteAddr is the client's address.
	RemoteAddr string
	// App is the application name. Go naming clients do not send one.
	App string
	// Version and Namespace are reported by the client.
	Version, Namespace string
	// Labels are the labels of the client's setup request, such as "module": "naming" and its
	// AppConnLabels.
	Labels map[string]string
	// Published and Subscribed contain the services that the connection has registered and watches.
	Published, Subscribed []ServiceKey
}

// Publishes reports whether the connection has registered a service with the given name in any
// group and namespace.
func (c Conn) Publishes(service string) bool {
	for _, k := range c.Published {
		if k.Name == service {
			return true
		}
	}
	return false
}

// Request is a request that is passed to a function of [Server.Control].
type Request struct {
	// Type is the protocol's name of the request, such as "InstanceRequest".
	Type string
	// Conn is the connection on which the request arrived.
	Conn Conn
	// Body is the JSON of the request. It must not be changed.
	Body []byte
	// Headers contains the headers of the request, such as its signature. It must not be changed.
	Headers map[string]string
}

// The values of Write.Type.
const (
	WriteRegister   = nacoswire.WriteRegister   // registration or update of one instance
	WriteDeregister = nacoswire.WriteDeregister // deregistration
	WriteBatch      = nacoswire.WriteBatch      // registration of a complete set of instances
)

// Write is a naming write that the server has received.
type Write struct {
	// Time is the time of arrival.
	Time time.Time
	// Type is one of the constants above.
	Type string
	// Namespace, Group and Service identify the service.
	Namespace, Group, Service string
	// IP, Port, Enabled and Weight are the values of the first instance, because most writes have
	// only one.
	IP      string
	Port    uint64
	Enabled bool
	Weight  float64
	// Instances contains all instances as the client sent them.
	Instances []model.Instance
	// Conn is the ID of the connection, App its application name.
	Conn, App string
	// Applied is false if a fault, an exclusion or an error prevented the write from taking effect.
	Applied bool
}

// Visibility is a list of instances that watchers of a service could see, from a point in time on.
type Visibility struct {
	// Time is the time at which the list changed. The push follows after the push delay.
	Time time.Time
	// Namespace, Group and Service identify the service.
	Namespace, Group, Service string
	// Instances contains the enabled instances.
	Instances []model.Instance
}

func newConn(c nacoswire.Conn) Conn {
	key := func(k nacoswire.ServiceKey) ServiceKey { return ServiceKey(k) }
	return Conn{
		ID: c.ID, RemoteAddr: c.RemoteAddr, App: c.App, Version: c.Version, Namespace: c.Namespace, Labels: c.Labels,
		Published: mapSlice(c.Published, key), Subscribed: mapSlice(c.Subscribed, key),
	}
}

func newWrite(w nacoswire.Write) Write {
	out := Write{
		Time: w.Time, Type: w.Type, Namespace: w.Service.Namespace, Group: w.Service.Group, Service: w.Service.Name,
		Instances: w.Instances, Conn: w.Conn, App: w.App, Applied: w.Applied,
	}
	if len(w.Instances) > 0 {
		in := w.Instances[0]
		out.IP, out.Port, out.Enabled, out.Weight = in.Ip, in.Port, in.Enable, in.Weight
	}
	return out
}

func newVisibility(v nacoswire.Visibility) Visibility {
	return Visibility{
		Time: v.Time, Namespace: v.Service.Namespace, Group: v.Service.Group, Service: v.Service.Name, Instances: v.Instances,
	}
}

func mapSlice[A, B any](in []A, to func(A) B) []B {
	if in == nil {
		return nil
	}
	out := make([]B, len(in))
	for i, v := range in {
		out[i] = to(v)
	}
	return out
}
