package aggregate

import "slices"

// MarkChanges sets [Service.IsChanged] for the services of the channel that are not listed, and [Service.IsBystander].
func (f *Fleet) MarkChanges(unchanged, bystanders []string) {
	for _, s := range f.Services {
		s.IsChanged = s.IsInChannel && !slices.Contains(unchanged, s.Name)
		s.IsBystander = !s.IsChanged && slices.Contains(bystanders, s.Name)
	}
}
