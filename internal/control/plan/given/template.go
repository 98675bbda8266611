package given

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/input/fields"
	"github.com/bluegreen-go/bluegreen/internal/input/text"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// template has the commands of a plan file, which may contain placeholders. In its texts, a marker stands for each.
type template struct {
	name         string // names the file for people
	commands     []Command
	placeholders map[string]placeholder // by marker
}

// markerFormat makes a marker, which YAML reads as a plain word. markerPattern matches it.
const markerFormat = "bgplaceholder%dx"

var markerPattern = regexp.MustCompile(`bgplaceholder\d+x`)

// planParts has the fields of a plan or a stage from which its commands follow. The others may be invalid in a template.
type planParts struct {
	APIVersion string        `yaml:"apiVersion"`
	Channel    string        `yaml:"channel"`
	Release    string        `yaml:"release"`
	Deploy     *deployParts  `yaml:"deploy"`
	Gates      []plan.Gate   `yaml:"gates"`
	Notify     []plan.Notify `yaml:"notify"`
	Stages     []planParts   `yaml:"stages"`
}

type deployParts struct {
	Command  string            `yaml:"command"`
	URL      string            `yaml:"url"`
	Version  string            `yaml:"version"`
	Versions map[string]string `yaml:"versions"`
}

// parseTemplate reads a plan or a template. [placeholder.pattern] says what each placeholder stands for.
func parseTemplate(name, content string) (t template, isPlan bool) {
	markers := map[string]string{} // by placeholder
	content = placeholderPattern.ReplaceAllStringFunc(content, func(written string) string {
		markers[written] = cmp.Or(markers[written], fmt.Sprintf(markerFormat, len(markers)))
		return markers[written]
	})
	var whole planParts
	err := yaml.Unmarshal([]byte(content), &whole)
	if _, hasWrongType := errors.AsType[*yaml.TypeError](err); err != nil && !hasWrongType || whole.APIVersion != sdk.APIVersion {
		return t, false
	}
	if len(whole.Stages) == 0 {
		whole.Stages = []planParts{{}}
	}
	versions := []string{whole.Release}
	for _, stage := range whole.Stages {
		p := whole.planOf(stage)
		t.commands = append(t.commands, Of(p)...)
		versions = slices.AppendSeq(append(versions, p.Deploy.Version), maps.Values(p.Deploy.Versions))
	}
	t.name, t.placeholders = name, map[string]placeholder{}
	for written, marker := range markers {
		t.placeholders[marker] = placeholder{text: written, isVersion: strings.Contains(strings.Join(versions, " "), marker)}
	}
	return t, true
}

// planOf returns the plan of a stage, whose fields replace those of the whole plan.
func (p planParts) planOf(stage planParts) *plan.Plan {
	d := cmp.Or(stage.Deploy, p.Deploy, &deployParts{})
	if stage.Gates != nil {
		p.Gates = stage.Gates
	}
	if stage.Notify != nil {
		p.Notify = stage.Notify
	}
	return &plan.Plan{
		Channel: cmp.Or(stage.Channel, p.Channel), Gates: p.Gates, Notify: p.Notify,
		Deploy: plan.Deploy{Command: d.Command, URL: d.URL, Version: d.Version, Versions: d.Versions},
	}
}

func (t template) has(c Command) bool {
	return slices.ContainsFunc(t.commands, func(own Command) bool {
		return own.Purpose == c.Purpose && t.matches(own.Channel, c.Channel, false) && t.matches(own.variables, c.variables, false) &&
			t.matches(own.line, c.line, true) && t.matches(own.url, c.url, true)
	})
}

func (t template) matches(own, stored string, isInCommand bool) bool {
	pattern := t.toPattern(own, func(p placeholder) string { return p.pattern(isInCommand) })
	isMatch, _ := regexp.MatchString(pattern, stored) // an invalid text matches nothing
	return isMatch
}

// toPattern returns a regular expression for a whole text of the template. It calls patternOf for each marker, in order.
func (t template) toPattern(own string, patternOf func(placeholder) string) string {
	return "^" + markerPattern.ReplaceAllStringFunc(regexp.QuoteMeta(own), func(marker string) string {
		if p, isMarker := t.placeholders[marker]; isMarker {
			return patternOf(p)
		}
		return marker
	}) + "$"
}

// readTemplates returns the plans and templates in a directory. It ignores a directory that all users share, such as /tmp.
func readTemplates(dir string) (all []template) {
	const shared = fs.ModeSticky | 0o002
	if info, err := os.Stat(dir); err != nil || info.Mode()&shared == shared {
		return nil
	}
	entries, _ := os.ReadDir(dir) // what cannot be read is not given
	for _, entry := range entries {
		name := filepath.Join(dir, entry.Name())
		if info, err := os.Stat(name); err != nil || !info.Mode().IsRegular() || info.Size() > fields.MaxSize || name == "-" {
			continue
		}
		if content, err := text.ReadFile(name, fields.MaxSize); err == nil && strings.Contains(content, sdk.APIVersion) {
			if t, isPlan := parseTemplate(strconv.Quote(name), content); isPlan {
				all = append(all, t)
			}
		}
	}
	return all
}
