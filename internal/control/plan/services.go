package plan

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"unicode"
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
			v.require(serviceNamePattern.MatchString(service), field, textBadServiceName, service, serviceNamePattern)
			v.require(listedIn[service] == "", field, textListedTwice, service, listedIn[service])
			listedIn[service] = list.field
		}
	}
	for i, service := range p.Deploy.Services {
		v.require(!slices.Contains(p.Remove, service), fmt.Sprintf("deploy.services[%d]", i), textRemovedService, service)
	}
	if p.Deploy.Versions != nil {
		p.validateVersions(v)
	}
}

// maxVersionSize is the length of a version in bytes.
const maxVersionSize = 256

func (p *Plan) validateVersions(v *validationErrors) {
	d := p.Deploy
	v.require(len(d.Services) == 0, "deploy.services", textServicesWithVersions)
	v.require(d.Version == "", "deploy.version", textVersionWithVersions)
	v.require(d.Controller == nil, "deploy.versions", textNotWithController)
	for _, service := range slices.Sorted(maps.Keys(d.Versions)) {
		field, version := "deploy.versions."+service, d.Versions[service]
		isVisible := version == strings.TrimSpace(version) && !strings.ContainsFunc(version, func(r rune) bool { return !unicode.IsPrint(r) })
		v.require(serviceNamePattern.MatchString(service), field, textBadServiceName, service, serviceNamePattern)
		v.require(version != "", field, textEmptyVersion)
		v.require(isVisible, field, textInvisibleInVersion, version)
		v.require(len(version) <= maxVersionSize, field, textVersionTooLong, len(version), maxVersionSize)
		v.require(!slices.Contains(p.Remove, service), field, textRemovedService, service)
	}
	for i, service := range p.Add {
		_, isListed := d.Versions[service]
		v.require(isListed, fmt.Sprintf("add[%d]", i), textAddedNeedsVersion, service)
	}
}

// Deploys reports whether the field deploy names a service, or applies to all services. A service that has its listed
// version already is not deployed again.
func (p *Plan) Deploys(service string) bool {
	switch d := p.Deploy; {
	case d.Versions != nil:
		return d.Versions[service] != ""
	case len(d.Services) > 0:
		return slices.Contains(d.Services, service)
	}
	return !p.IsConfigOnly()
}
