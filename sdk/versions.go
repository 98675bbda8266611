package sdk

// IsExpectedVersion reports whether a process of the service and colour may have the version. It
// returns false only while the channel is active and [Channel.Versions] names another one.
func (c *Channel) IsExpectedVersion(service string, color Color, version string) bool {
	if c.Versions == nil || !c.IsActive() || color == Neutral || version == Guarded {
		return true
	}
	want := c.Versions.Of(color)[service]
	return want == "" || want == version
}
