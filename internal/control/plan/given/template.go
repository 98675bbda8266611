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
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/input/fields"
	"github.com/bluegreen-go/bluegreen/internal/input/text"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// template has the commands of a plan file, which may contain placeholders. In its texts, a marker stands for each.
type template struct {
	commands []Command
	restore  *strings.Replacer // replaces each marker by its placeholder
	toRegexp *strings.Replacer // replaces each marker by the pattern of what it stands for
}

// placeholderPattern matches the placeholders of sed, envsubst and template engines.
var placeholderPattern = regexp.MustCompile(`@\w+@|__[A-Z][A-Z\d_]*?__|\$?\{\{[^{}\n]*\}\}|\$\{\w+\}|\$[A-Za-z_]\w*`)

// versionPattern matches what may replace the placeholder of a release name or a version. A shell reads it as one word,
// and a program cannot take it for a flag.
const versionPattern = `[A-Za-z0-9][A-Za-z0-9._+-]{0,127}`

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

// parseTemplate reads a plan or a template. A placeholder of the release's name or of a version stands for any plain
// version, also in a command. Any other one stands for itself, because it may be a variable of the shell.
func parseTemplate(content string) (t template, isPlan bool) {
	markers := map[string]string{} // by placeholder; YAML reads a marker as a plain word
	content = placeholderPattern.ReplaceAllStringFunc(content, func(placeholder string) string {
		markers[placeholder] = cmp.Or(markers[placeholder], fmt.Sprintf("bgplaceholder%dx", len(markers)))
		return markers[placeholder]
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
	var placeholders, patterns []string
	for placeholder, marker := range markers {
		pattern := regexp.QuoteMeta(placeholder)
		if strings.Contains(strings.Join(versions, " "), marker) {
			pattern = "(?:" + pattern + "|" + versionPattern + ")"
		}
		placeholders, patterns = append(placeholders, marker, placeholder), append(patterns, marker, pattern)
	}
	t.restore, t.toRegexp = strings.NewReplacer(placeholders...), strings.NewReplacer(patterns...)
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
		return own.Channel == c.Channel && own.Purpose == c.Purpose && t.restore.Replace(own.variables) == c.variables &&
			t.matches(own.line, c.line) && t.matches(own.url, c.url)
	})
}

func (t template) matches(own, stored string) bool {
	isMatch, _ := regexp.MatchString("^"+t.toRegexp.Replace(regexp.QuoteMeta(own))+"$", stored) // an invalid text matches nothing
	return isMatch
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
			if t, isPlan := parseTemplate(content); isPlan {
				all = append(all, t)
			}
		}
	}
	return all
}
