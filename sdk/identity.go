package sdk

import (
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"runtime/debug"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/input/value"
)

// Environment variables that define the identity of a process.
const (
	EnvColor   = "BLUE_GREEN_COLOR"   // blue or green; unset: neutral
	EnvService = "BLUE_GREEN_SERVICE" // the service; unset: the application's own name
	EnvVersion = "BLUE_GREEN_VERSION" // the version; unset: the build's VCS revision
)

// ErrServiceNames is returned when BLUE_GREEN_SERVICE and the application's own
// name are both set and differ.
var ErrServiceNames = errors.New("conflicting service names")

// ErrServiceName is returned for a service name that no channel can have.
var ErrServiceName = errors.New("bad service name")

var errNoService = errors.New("no service name")

// Guarded is the version of a process that reports on behalf of external instances. These have no
// SDK. The report of a guard lists them with their own versions.
const Guarded = "guarded"

// Identity identifies a process. It never changes in the life of a process.
type Identity struct {
	Service string    // the application that is deployed and restarted as one
	Color   Color     // half of the service that the process belongs to
	Lane    string    // lane that the process serves; "": the baseline
	Version string    // deployed version; see [Channel.Versions]
	Host    string    // host name
	PID     int       // process id on Host
	Boot    string    // random ID, new at each start
	Start   time.Time // when the process started
}

// IdentityFromEnv builds the identity of this process from the environment. application is the
// name that the program gives itself (dubbo's application.name); it may be empty if
// BLUE_GREEN_SERVICE is set. White space around the variables' values is removed. The error wraps
// [ErrUnknownColor], [ErrServiceNames], [ErrServiceName], [ErrLaneName] or [ErrLaneAndColor]; a
// process that gets an error must not start.
func IdentityFromEnv(application string) (Identity, error) {
	color, err := ParseColor(value.Getenv(EnvColor))
	if err != nil {
		return Identity{}, fmt.Errorf("%s: %w", EnvColor, err)
	}
	lane := value.Getenv(EnvLane)
	if err := validateLaneAndColor(color, lane); err != nil {
		return Identity{}, fmt.Errorf("%s: %w", EnvLane, err)
	}
	fromEnv := value.Getenv(EnvService)
	service, err := ServiceName(fromEnv, application)
	if err != nil {
		return Identity{}, err
	}
	// A neutral program may have any name: programs with such names worked before they used the
	// SDK.
	if chosen := fromEnv != "" || color != Neutral || lane != ""; chosen && !serviceNamePattern.MatchString(service) {
		return Identity{}, fmt.Errorf("%w %q: %v; a channel cannot list this name (want %s)", ErrServiceName, service, value.FlawOf(service, serviceNamePattern), value.RuleOf(serviceNamePattern))
	}
	host, err := os.Hostname()
	if err != nil {
		host = "unknown"
	}
	return Identity{
		Service: service, Color: color, Lane: lane, Version: detectVersion(),
		Host: host, PID: os.Getpid(), Boot: newBootID(), Start: time.Now(),
	}, nil
}

// validateLaneAndColor returns an error if a process has both a lane and a colour, or a bad lane name.
func validateLaneAndColor(color Color, lane string) error {
	switch {
	case lane == "":
		return nil
	case color != Neutral:
		return fmt.Errorf("%w: lane %s, colour %s", ErrLaneAndColor, lane, color)
	}
	return CheckLane(lane)
}

// Caller returns the identity in the form that [Rules.Decide] takes.
func (id Identity) Caller() Caller {
	return Caller{Service: id.Service, Color: id.Color, Lane: id.Lane}
}

// ServiceName returns the service name, given the name from the environment and the application's
// own name. It returns an error if both are empty, or if both are set and differ.
func ServiceName(fromEnv, application string) (string, error) {
	switch {
	case fromEnv == "" && application == "":
		return "", fmt.Errorf("%w: set %s or the application's name", errNoService, EnvService)
	case fromEnv == "":
		return application, nil
	case application != "" && application != fromEnv:
		return "", fmt.Errorf("%w: %s=%q, application name %q", ErrServiceNames, EnvService, fromEnv, application)
	}
	return fromEnv, nil
}

func detectVersion() string {
	if v := value.Getenv(EnvVersion); v != "" {
		return v
	}
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return ""
	}
	for _, s := range info.Settings {
		if s.Key == "vcs.revision" {
			return s.Value[:min(12, len(s.Value))]
		}
	}
	return ""
}

func newBootID() string {
	var b [6]byte
	_, _ = rand.Read(b[:]) // never fails since Go 1.24
	return hex.EncodeToString(b[:])
}
