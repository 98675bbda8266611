package main

import (
	"cmp"
	"os"

	"github.com/bluegreen-go/bluegreen/internal/test/journey/script"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

// registryAddress is the address of Nacos, even after a mistake has removed the variable.
var registryAddress = os.Getenv(nacos.EnvAddress)

// otherNamespace is the namespace of the second registry.
const otherNamespace = "base"

// applyMistake reads the mistake of the process, and changes its environment accordingly.
func (p *process) applyMistake() error {
	text, _ := os.ReadFile(script.MistakeFile(p.Name + "@" + os.Getenv("BLUE_GREEN_COLOR"))) // most rows have none
	switch p.Mistake = cmp.Or(p.Mistake, script.Mistake(text)); p.Mistake {
	case script.SecondRegistry:
		return os.Unsetenv(nacos.EnvAddress)
	case script.OtherRules:
		return os.Setenv(nacos.EnvNamespace, otherNamespace)
	}
	return nil
}
