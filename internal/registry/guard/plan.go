package guard

import (
	"maps"
	"net"
	"strconv"
	"strings"

	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// KeyGuard is the metadata key that marks a managed external instance. Its value contains the
// previous weight and enabled flag, as in "1/true".
const KeyGuard = "bg.guard"

const weightMetadataKey = "weight" // Dubbo's key

// Instance is one instance in a list of the admin API, which also contains disabled ones.
type Instance struct {
	IP       string            `json:"ip"`
	Port     int               `json:"port"`
	Cluster  string            `json:"clusterName"`
	Weight   float64           `json:"weight"`
	Enabled  bool              `json:"enabled"`
	Healthy  bool              `json:"healthy"`
	Metadata map[string]string `json:"metadata"`
}

// Address returns ip:port.
func (i Instance) Address() string { return net.JoinHostPort(i.IP, strconv.Itoa(i.Port)) }

// Service returns the service of an instance in a record. That is the metadata [registry.KeyService], else the
// application in the record of a Dubbo interface, else the name of the record.
func (i Instance) Service(record string) string {
	if service := i.Metadata[registry.KeyService]; service != "" {
		return service
	}
	if strings.HasPrefix(record, "providers:") {
		return i.Metadata["application"]
	}
	return record
}

// IsExternal reports whether the metadata lacks the keys with which the SDK registers an instance, or has them from a guard.
func (i Instance) IsExternal() bool {
	return i.Metadata[registry.KeyProto] == "" || i.Metadata[KeyGuard] != ""
}

// Edit contains the values to set for one instance. Nacos prefers the enabled flag and weight of an
// edit to those of the instance's client, and merges the metadata key by key.
type Edit struct {
	IP, Cluster string
	Port        int
	Enabled     bool
	Weight      float64
	Metadata    map[string]string
}

// Address returns ip:port.
func (e Edit) Address() string { return net.JoinHostPort(e.IP, strconv.Itoa(e.Port)) }

// setWeights sets the weight of the instance and that in its metadata.
func (e *Edit) setWeights(weight, metadataWeight int) {
	e.Weight, e.Metadata[weightMetadataKey] = float64(weight), strconv.Itoa(metadataWeight)
}

// equal reports whether two edits set the same values.
func (e Edit) equal(o Edit) bool {
	return e.Enabled == o.Enabled && e.Weight == o.Weight && maps.Equal(e.Metadata, o.Metadata)
}

// matchesInstance reports whether the instance has the values of the edit.
func (e Edit) matchesInstance(i Instance) bool {
	for k, v := range e.Metadata {
		if i.Metadata[k] != v {
			return false
		}
	}
	return i.Enabled == e.Enabled && i.Weight == e.Weight
}

// Step is the part of a plan for one instance of the colour.
type Step struct {
	Instance Instance
	Edit     Edit // the required state
	Held     bool // must stay enabled: the other colour has no live instance
}

// Plan contains the required state of the instances under one service name.
type Plan struct {
	Steps      []Step   // the instances of the colour
	Uncoloured []string // addresses of instances without a colour
}

// newPlans returns one plan for each name of the service. lists contains all instances under each
// name. If colorOf is nil, the instances register their colour as [registry.KeyColor].
//
// NewPlans never disables the last live colour: while no list contains an enabled and healthy
// instance of the other colour, instances that would be disabled are held. An instance that was
// already disabled when the guard first edited it stays disabled.
func newPlans(want registry.State, id sdk.Identity, lists [][]Instance, colorOf func(Instance) sdk.Color) []Plan {
	plans := make([]Plan, len(lists))
	otherLives, writesColor := false, colorOf != nil
	if colorOf == nil {
		colorOf = registeredColor
	}
	for n, list := range lists {
		p := &plans[n]
		for _, i := range list {
			switch colorOf(i) {
			case id.Color:
				p.Steps = append(p.Steps, Step{Instance: i, Edit: planEdit(want, id, i, writesColor)})
			case sdk.Neutral:
				p.Uncoloured = append(p.Uncoloured, i.Address())
			default:
				otherLives = otherLives || i.Enabled && i.Healthy
			}
		}
	}
	for _, p := range plans {
		for n := range p.Steps {
			s := &p.Steps[n]
			s.Held = !want.Enabled && s.Instance.Enabled && !otherLives
		}
	}
	return plans
}

// registeredColor returns the colour in the metadata of an instance.
func registeredColor(i Instance) sdk.Color {
	color, _ := sdk.ParseColor(i.Metadata[registry.KeyColor]) // an invalid colour is neutral
	return color
}

func planEdit(want registry.State, id sdk.Identity, i Instance, writesColor bool) Edit {
	before, ok := i.Metadata[KeyGuard]
	if !ok {
		before = strconv.FormatFloat(i.Weight, 'g', -1, 64) + "/" + strconv.FormatBool(i.Enabled)
	}
	_, enabled := parseOriginalValues(before)
	e := Edit{
		IP: i.IP, Port: i.Port, Cluster: i.Cluster, Enabled: want.Enabled && enabled, Weight: i.Weight,
		Metadata: map[string]string{KeyGuard: before, registry.KeyService: id.Service, registry.KeyProto: registry.Proto},
	}
	// An edit outlives its instance by a minute. Its colour would hide that of the next instance at the address.
	if writesColor {
		e.Metadata[registry.KeyColor] = id.Color.String()
	}
	if want.Weight > 0 {
		e.setWeights(want.Weight, want.MetaWeight)
	}
	return e
}

// hasModifiedWeight reports whether an instance that follows the rules has another weight than the one
// it registered with.
func (i Instance) hasModifiedWeight() bool {
	before, _ := parseOriginalValues(i.Metadata[KeyGuard])
	followsRules := i.Metadata[registry.KeyProto] != "" && i.Metadata[registry.KeyColor] != ""
	return followsRules && i.Enabled && i.Weight > 1 && i.Weight != before
}

// parseOriginalValues parses the value of [KeyGuard]. For an invalid value it returns Nacos' defaults,
// weight 1 and enabled.
func parseOriginalValues(text string) (weight float64, enabled bool) {
	w, e, _ := strings.Cut(text, "/")
	weight, err := strconv.ParseFloat(w, 64)
	if err != nil {
		weight = 1
	}
	enabled, err = strconv.ParseBool(e)
	return weight, enabled || err != nil
}

// Release returns the edits that restore managed instances: the original enabled flag and weight,
// and no metadata of the SDK. Nacos prefers these two values to those of the instances' clients
// until an instance has been gone for one minute.
func Release(list []Instance) []Edit {
	var edits []Edit
	for _, i := range list {
		before, ok := i.Metadata[KeyGuard]
		if !ok {
			continue
		}
		weight, enabled := parseOriginalValues(before)
		edits = append(edits, Edit{IP: i.IP, Port: i.Port, Cluster: i.Cluster, Weight: weight, Enabled: enabled})
	}
	return edits
}
