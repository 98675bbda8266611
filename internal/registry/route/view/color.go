package view

import "github.com/bluegreen-go/bluegreen/sdk"

// InstancesOfColor returns the instances that [View.Pick] selects for a colour, whatever stage that colour has. It
// returns nil unless the view has exactly one active channel. The slice must not be modified.
func (v *View[T]) InstancesOfColor(rules *sdk.Rules, color sdk.Color) []T {
	s, _ := v.combineActiveServices(rules.ActiveChannel)
	switch {
	case s == nil:
		return nil
	case v.hasMixedVersions:
		return v.instancesWithExpectedVersion(rules.ActiveChannel(s.name), s, color)
	}
	return s.instancesByColor[color]
}
