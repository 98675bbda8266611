package view

import (
	"slices"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// expectedVersions contains the instances of a service that have the versions which a channel names.
type expectedVersions[T comparable] struct {
	channel          *sdk.Channel
	service          *service[T]
	instancesByColor [3][]T
}

// hasMixedVersions reports whether two instances of one service and colour have different versions.
func hasMixedVersions[T comparable](class map[T]Class) bool {
	versions := map[Class]string{}
	for _, c := range class {
		side := Class{Service: c.Service, Color: c.Color}
		if first, isKnown := versions[side]; isKnown && first != c.Version {
			return true
		}
		versions[side] = c.Version
	}
	return false
}

// instancesWithExpectedVersion returns the instances of a colour without those that have another version
// than the channel names. If none would remain, it returns all of the colour. An instance without a
// version stays, because the registry omits it if the metadata are too long.
func (v *View[T]) instancesWithExpectedVersion(ch *sdk.Channel, s *service[T], color sdk.Color) []T {
	if e := v.expectedVersionsCache.Load(); e != nil && e.channel == ch && e.service == s {
		return e.instancesByColor[color]
	}
	e := &expectedVersions[T]{channel: ch, service: s, instancesByColor: s.instancesByColor}
	for _, c := range sdk.Colors {
		kept := slices.DeleteFunc(slices.Clone(s.instancesByColor[c]), func(x T) bool {
			is := v.classByInstance[x]
			return is.Version != "" && !ch.IsExpectedVersion(is.Service, c, is.Version)
		})
		if len(kept) > 0 && len(kept) < len(s.instancesByColor[c]) {
			e.instancesByColor[c] = kept
		}
	}
	v.expectedVersionsCache.Store(e)
	return e.instancesByColor[color]
}
