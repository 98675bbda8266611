package aggregate

import "slices"

// MarkChanges sets [Service.IsChanged] for the services of the channel that are not listed. It also sets
// [Service.IsUntouched] and [Service.IsBystander].
func (f *Fleet) MarkChanges(unchanged, bystanders []string) {
	for _, s := range f.Services {
		s.IsChanged = s.IsInChannel && !slices.Contains(unchanged, s.Name)
		s.IsUntouched = s.IsInChannel && f.calls.StaysWithin(s.Name, unchanged)
		s.IsBystander = !s.IsChanged && slices.Contains(bystanders, s.Name)
	}
}
