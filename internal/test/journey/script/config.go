package script

// Document is the data ID of the configuration, in the default group.
const Document = "shop.json"

// Settings is the content of the [Document].
type Settings struct {
	// Name follows the version of a service in its answers, unless it is "".
	Name string `json:"name"`
	// Fault is the fault of the last service.
	Fault    Fault  `json:"fault,omitempty"`
	Password string `json:"password"`
}

// Reader is the way in which a service reads the [Document].
type Reader string

// The readers.
const (
	Opens     Reader = "opens"      // with bgconfig.Open, and reloads
	Wraps     Reader = "wraps"      // with a wrapped client, and reloads
	ReadsOnce Reader = "reads once" // with bgconfig.Open, at its start
)
