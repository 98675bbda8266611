package view

import (
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// Sights adds the observations that control needs: instances without a colour, and services that
// are behind the same list. address returns the address of an instance, or false if the instance no
// longer exists.
func (v *View[T]) Sights(into *sdk.Sights, address func(T) (string, bool)) {
	var services []string
	v.Services(func(name string, live sdk.Live) {
		if name == "" {
			return
		}
		services = append(services, name)
		if !live.Has(sdk.Neutral) {
			return
		}
		for _, x := range v.All() {
			if at, ok := address(x); ok && v.ClassOf(x) == (Class{Service: name, Version: v.ClassOf(x).Version}) {
				into.Uncoloured = append(into.Uncoloured, sdk.Sighting{Service: name, Address: at})
			}
		}
	})
	if len(services) > 1 {
		slices.Sort(services)
		into.Shared = append(into.Shared, strings.Join(services, ","))
	}
}
