package plan

import (
	"fmt"
	"regexp"
	"slices"
)

var serviceNamePattern = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._/:-]{0,127}$`)

// validateServices checks the services that come and go.
func (p *Plan) validateServices(v *validationErrors) {
	listedIn := map[string]string{}
	for _, list := range []struct {
		field    string
		services []string
	}{{"add", p.Add}, {"remove", p.Remove}} {
		for i, service := range list.services {
			field := fmt.Sprintf("%s[%d]", list.field, i)
			v.require(serviceNamePattern.MatchString(service), field, "bad service name %q (want %s)", service, serviceNamePattern)
			v.require(listedIn[service] == "", field, "%s is already listed in %s", service, listedIn[service])
			listedIn[service] = list.field
		}
	}
	for i, service := range p.Deploy.Services {
		v.require(!slices.Contains(p.Remove, service), fmt.Sprintf("deploy.services[%d]", i), "%s cannot get new code: the plan removes it", service)
	}
}
