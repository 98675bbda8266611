package store

import (
	"github.com/bluegreen-go/bluegreen/internal/rules/condition"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// conditionsFile is the content of a file with conditions.
type conditionsFile struct {
	When []condition.Condition `yaml:"when"`
}

// Validate returns all errors in the conditions.
func (c *conditionsFile) Validate() error {
	ix := sdk.Index{Revision: 1, Lanes: map[string]sdk.Lane{"lane": {Services: []string{"service"}, When: c.When}}}
	return ix.Validate()
}

// ParseConditions parses a file that has a list of conditions under the key when.
func ParseConditions(text string) ([]condition.Condition, error) {
	var c conditionsFile
	err := sdk.ReadStrict(text, &c)
	return c.When, err
}
