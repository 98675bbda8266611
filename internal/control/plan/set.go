package plan

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// SetVersions returns the text of a plan with these entries in deploy.versions of every stage, and with a release name.
// Other entries stay. If the name is "", it follows from all versions of the result, whatever name the text has.
// The text needs neither field. The errors are those of [Parse], with the lines of the given text.
func SetVersions(text string, versions map[string]string, name string) (string, error) {
	p, err := readEdited(text, func(p *Plan) {
		for _, d := range p.usedDeployments() {
			if len(versions) > 0 && d.Versions == nil {
				d.Versions = map[string]string{}
			}
			maps.Copy(d.Versions, versions)
		}
		p.Release = name
	})
	if err != nil {
		return "", err
	}
	var document yaml.Node
	if err := yaml.Unmarshal([]byte(text), &document); err != nil {
		return "", err
	}
	document = *withoutAliases(&document)
	root := document.Content[0]
	*fieldOf(root, "release") = *quoted(p.Release)
	for stage := range p.usedDeployments() {
		own := root
		if stage != wholePlan {
			own = fieldOf(root, "stages").Content[stage]
		}
		for _, service := range slices.Sorted(maps.Keys(versions)) {
			*fieldOf(own, "deploy", "versions", service) = *quoted(versions[service])
		}
	}
	return sdk.Render(&document)
}

// ParseUnnamed is like [Parse], and also accepts a plan that gets its name and versions only when it is applied. Such a
// plan has the name "unnamed". Use the result to check the other fields, and never to begin a release.
func ParseUnnamed(text string) (*Plan, error) {
	return parseEdited(text, func(p *Plan) { p.Release = cmp.Or(p.Release, p.deriveName(), "unnamed") })
}

func quoted(text string) *yaml.Node {
	return &yaml.Node{Kind: yaml.ScalarNode, Style: yaml.DoubleQuotedStyle, Value: text}
}

// wholePlan stands for the plan itself among the indexes of its stages.
const wholePlan = -1

// usedDeployments returns each field deploy that applies to a stage, by the index of the stage that has it.
func (p *Plan) usedDeployments() map[int]*Deploy {
	used := map[int]*Deploy{}
	for i, s := range p.Stages {
		if s.Deploy != nil {
			used[i] = s.Deploy
		}
	}
	if len(p.Stages) == 0 || len(used) < len(p.Stages) {
		used[wholePlan] = &p.Deploy
	}
	return used
}

var notInReleaseName = regexp.MustCompile(`[^A-Za-z0-9._-]+`)

// maxNamePrefix is the readable part of a derived name that ends with a hash, in bytes.
const maxNamePrefix = 31

// deriveName returns a release name that depends only on deploy.versions, such as order-2.4.1_stock-1.10; "" without
// versions. If that text is no valid name, the result is its beginning with a hash. Repeated jobs find their release by
// this name, also after an upgrade of the command, so the result must never change.
func (p *Plan) deriveName() string {
	var entries []string
	for _, d := range p.usedDeployments() {
		for service, version := range d.Versions {
			entries = append(entries, service+"-"+version)
		}
	}
	slices.Sort(entries)
	name := strings.Join(slices.Compact(entries), "_")
	if name == "" || releaseNamePattern.MatchString(name) {
		return name
	}
	prefix := cmp.Or(strings.TrimLeft(notInReleaseName.ReplaceAllString(name, "-"), "._-"), "release")
	return fmt.Sprintf("%.*s-%.4x", maxNamePrefix, prefix, sha256.Sum256([]byte(name)))
}
