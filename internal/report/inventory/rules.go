package inventory

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// RulesChoiceSection is the name of the section with a [RulesChoice].
const RulesChoiceSection = "rules choice"

// Location is a namespace on a Nacos.
type Location struct {
	Address   string `json:"address"`
	Namespace string `json:"namespace"` // its ID; never ""
}

// PublicNamespace is the ID of the default namespace.
const PublicNamespace = "public"

// NewLocation returns a location. The namespace "" is the public one.
func NewLocation(address, namespace string) Location {
	return Location{address, cmp.Or(namespace, PublicNamespace)}
}

func (l Location) String() string { return fmt.Sprintf("namespace %s on %s", l.Namespace, l.Address) }

// RulesChoice is reported by a process that has several registries, and no setting that says which one has the rules.
type RulesChoice struct {
	Chosen Location   `json:"chosen"`
	Others []Location `json:"others"`
}

// String names the choice and the other locations.
func (c RulesChoice) String() string {
	others := make([]string, len(c.Others))
	for i, l := range c.Others {
		others[i] = l.String()
	}
	return fmt.Sprintf("it follows the rules in %s, and not those in %s", c.Chosen, strings.Join(others, " or "))
}

// Variables returns the settings that make the choice explicit.
func (c RulesChoice) Variables() string {
	text := "BLUE_GREEN_NACOS_NAMESPACE=" + c.Chosen.Namespace
	if slices.ContainsFunc(c.Others, func(l Location) bool { return l.Address != c.Chosen.Address }) {
		return "BLUE_GREEN_NACOS_ADDR=" + c.Chosen.Address + " and " + text
	}
	return text
}
