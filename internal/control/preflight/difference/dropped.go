package difference

import (
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// Dropped returns the interfaces and methods that a replaced release had added, that no colour has now, and to
// which the code of a colour still refers. That code may have been written for a service that has left the release.
func (c *Comparison) Dropped(color sdk.Color, offered []Difference) (all []Difference) {
	for _, d := range offered {
		name, method := d.Name.String(), ""
		if i := strings.LastIndexByte(name, '.'); d.Kind == "method" && i >= 0 {
			name, method = name[:i], name[i+1:]
		}
		callers := strings.Join(c.callersOfColor(name, color), ", ")
		isUnknown := c.absentServices[d.Service] || c.partlyReportedServices[d.Service]
		if callers == "" || isUnknown || c.isOffered(name, method) {
			continue
		}
		d.Change = changeRemoved
		if method == "" {
			d.Refusal = textDropped.New(callers, callers, d.Service)
		} else { // reports do not say which methods a caller uses
			d.New = textDroppedMethod.New(callers)
		}
		all = append(all, d)
	}
	return all
}

// isOffered reports whether a colour has a service, an interface, or a method of that interface.
func (c *Comparison) isOffered(name, method string) bool {
	return slices.ContainsFunc(sdk.Colors[:], func(color sdk.Color) bool {
		in := c.inventories.Of(color)
		provided, hasInterface := in.interfaces[name]
		if method != "" {
			return slices.Contains(provided.methods, method)
		}
		return hasInterface || in.services[name]
	})
}

func (c *Comparison) callersOfColor(name string, color sdk.Color) (services []string) {
	for _, id := range c.callers[name] {
		if c.belongsToChannel(id) && id.Color == color {
			services = append(services, id.Service)
		}
	}
	return union(services, nil)
}
