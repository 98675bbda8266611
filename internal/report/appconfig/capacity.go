package appconfig

// Capacity is the document that a controller keeps for its channel. An idle colour has only half of
// the pods, so an operator's release must wait for the controller before it drains a colour.
type Capacity struct {
	Controller string `yaml:"controller"` // "": no controller scales the channel
	// ScaledFor is the ID of the running release, from the time at which both colours have all pods.
	ScaledFor string `yaml:"scaledFor,omitempty"`
}
