package plan

import (
	"cmp"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/report/appconfig"
)

// Config names a configuration document in Nacos, and the file with its new content.
type Config struct {
	DataID string `yaml:"dataId" json:"dataId"`
	// Group is the group of the document; "": DEFAULT_GROUP.
	Group string `yaml:"group,omitempty" json:"group,omitempty"`
	// Namespace is the namespace ID of the document; "": that of the registry.
	Namespace string `yaml:"namespace,omitempty" json:"namespace,omitempty"`
	// File is the path of the new content, relative to the plan file.
	File string `yaml:"file" json:"file"`
	// Type is the format of the content, as Nacos names it. The default is the extension of DataID, or
	// else that of File.
	Type string `yaml:"type,omitempty" json:"type,omitempty"`
}

// maxConfigDocuments is the number of documents that a plan may name.
const maxConfigDocuments = 32

var (
	configTypes = []string{"yaml", "json", "properties", "toml", "xml", "html", "text"}
	// configNamePattern leaves room for the suffix of a copy within the 255 characters of Nacos.
	configNamePattern = regexp.MustCompile(`^[\pL\pN._:-]{1,160}$`)
)

// resolvedType returns Type or its default; "" if there is none.
func (c Config) resolvedType() string {
	typeOf := func(name string) string {
		extension := strings.ToLower(strings.TrimPrefix(path.Ext(name), "."))
		if slices.Contains(configTypes, extension) {
			return extension
		}
		return map[string]string{"yml": "yaml", "txt": "text"}[extension]
	}
	return cmp.Or(c.Type, typeOf(c.DataID), typeOf(c.File))
}

func (p *Plan) resolveConfigTypes() {
	p.Config = slices.Clone(p.Config) // stages share the list
	for i, c := range p.Config {
		p.Config[i].Type = c.resolvedType()
	}
}

// IsConfigOnly reports whether the plan changes configuration and restarts no process.
func (p *Plan) IsConfigOnly() bool {
	return len(p.Config) > 0 && !slices.ContainsFunc(p.Deploy.methodFields(), func(f oneOfField[Method]) bool { return f.isSet })
}

// validateDeployment checks the code and the configuration that the plan deploys.
func (p *Plan) validateDeployment(v *validationErrors) {
	if d := p.Deploy; p.IsConfigOnly() {
		describesCode := len(d.Services)+len(p.Add)+len(p.Remove) > 0 || d.Version != "" || d.Batches != nil
		v.require(d.Versions == nil, "deploy.versions", textNeedsMethod)
		v.require(!describesCode, "deploy", textFieldsNeedMethod)
	} else {
		d.validate(v)
	}
	v.require(len(p.Config) == 0 || p.Deploy.Controller == nil, "config", textNotWithController)
	v.require(len(p.Config) <= maxConfigDocuments, "config", textTooManyDocuments, len(p.Config), maxConfigDocuments)
	for i, c := range p.Config {
		field := fmt.Sprintf("config[%d].", i)
		for _, f := range [][2]string{{"dataId", c.DataID}, {"group", cmp.Or(c.Group, appconfig.DefaultGroup)}, {"namespace", cmp.Or(c.Namespace, appconfig.DefaultNamespace)}} {
			v.require(configNamePattern.MatchString(f[1]), field+f[0], textBadDocumentName, f[1])
		}
		v.require(!appconfig.IsEncrypted(c.DataID), field+"dataId", textEncrypted, c.DataID)
		v.require(c.File != "", field+"file", textMissing)
		v.require(slices.Contains(configTypes, c.resolvedType()), field+"type", textUnknownType, c.Type, c.DataID, strings.Join(configTypes, ", "))
	}
}
