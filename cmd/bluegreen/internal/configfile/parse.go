// Package configfile checks the syntax of configuration documents and compares their keys. Its results
// and errors contain no values, because values may be secrets.
package configfile

import (
	"encoding/json"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/magiconair/properties"
	"github.com/pelletier/go-toml/v2"
	"go.yaml.in/yaml/v3"
)

// values has the values of a document by the paths of their keys.
type values map[string]string

// parsers has a function for each type with keys. It returns the line of the first error, or 0.
var parsers = map[string]func(values, string) (errorLine int){
	"yaml": values.addYAML, "json": values.addJSON, "toml": values.addTOML, "properties": values.addProperties, "xml": values.addXML,
}

// Check returns an error with the line if Nacos cannot store the content unchanged, or if the content
// does not parse as its type.
func Check(documentType, content string) error {
	_, err := parse(documentType, content)
	return err
}

func parse(documentType, content string) (values, error) {
	if i := slices.IndexFunc(strings.Split(content, "\n"), func(line string) bool { return !utf8.ValidString(line) || strings.ContainsRune(line, 0) }); i >= 0 {
		return nil, fmt.Errorf("line %d: the text is not UTF-8; convert the file", i+1)
	}
	text, hasMark := strings.CutPrefix(content, "\ufeff")
	if strings.TrimSpace(text) == "" {
		return nil, errors.New("the file is empty; Nacos stores no empty document")
	}
	v := values{}
	if add := parsers[documentType]; add != nil {
		if hasMark && documentType != "yaml" && documentType != "xml" {
			return nil, fmt.Errorf("line 1: readers of %s do not expect a byte order mark; save the file as UTF-8 without BOM", documentType)
		}
		if line := add(v, content); line > 0 {
			return nil, fmt.Errorf("line %d: invalid %s in or after this line; if the file is right, release it with the type text, which is not checked", line, documentType)
		}
	}
	return v, nil
}

// add adds a decoded value. A list is one value.
func (v values) add(path string, value any) {
	children := map[string]any{}
	switch m := value.(type) {
	case map[string]any:
		children = m
	case map[any]any:
		for key, child := range m {
			children[fmt.Sprint(key)] = child
		}
	}
	for key, child := range children {
		v.add(strings.TrimPrefix(path+"."+key, "."), child)
	}
	if len(children) == 0 && path != "" {
		v[path] += fmt.Sprintf("%#v\n", value)
	}
}

var (
	errorLinePattern     = regexp.MustCompile(`[Ll]ine (\d+)`)
	unknownAnchorPattern = regexp.MustCompile(`unknown anchor '(.*)' referenced`)
	entityPattern        = regexp.MustCompile(`&([^\s&;#<]+);`)
	externalDTDPattern   = regexp.MustCompile(`\s(SYSTEM|PUBLIC)\s`)
	// yaml11 rewrites the two forms of YAML 1.2 that the parser lacks.
	yaml11 = strings.NewReplacer("%YAML 1.2", "%YAML 1.1", `\\`, `\\`, `\/`, `\x2F`)
)

// lineOf returns the line in the text of a parser's error. The YAML parser omits it for the first line.
func lineOf(err error) int {
	line := 1
	if m := errorLinePattern.FindStringSubmatch(err.Error()); m != nil {
		line, _ = strconv.Atoi(m[1])
	}
	return max(line, 1)
}

func lineAt(content string, offset int) int {
	return 1 + strings.Count(content[:min(max(offset, 0), len(content))], "\n")
}

func (v values) addYAML(content string) int {
	for decoder := yaml.NewDecoder(strings.NewReader(yaml11.Replace(content))); ; {
		var document any
		if err := decoder.Decode(&document); errors.Is(err, io.EOF) {
			return 0
		} else if err != nil {
			if m := unknownAnchorPattern.FindStringSubmatch(err.Error()); m != nil {
				return lineAt(content, strings.Index(content, "*"+m[1]))
			}
			return lineOf(err)
		}
		v.add("", document)
	}
}

func (v values) addJSON(content string) int {
	if err, ok := errors.AsType[*json.SyntaxError](json.Unmarshal([]byte(content), new(json.RawMessage))); ok {
		return lineAt(content, int(err.Offset)-1)
	}
	var document any
	decoder := json.NewDecoder(strings.NewReader(content))
	decoder.UseNumber()           // large IDs differ in digits that a float64 loses
	_ = decoder.Decode(&document) // the syntax is valid
	v.add("", document)
	return 0
}

func (v values) addTOML(content string) int {
	var document map[string]any
	if err := toml.Unmarshal([]byte(content), &document); err != nil {
		line := 1
		if located, ok := errors.AsType[*toml.DecodeError](err); ok {
			line, _ = located.Position()
		}
		return max(line, 1)
	}
	v.add("", document)
	return 0
}

func (v values) addProperties(content string) int {
	// The parser refuses a last key without a value, unless a line break follows.
	p, err := (&properties.Loader{Encoding: properties.UTF8, DisableExpansion: true}).LoadBytes([]byte(content + "\n"))
	if err != nil {
		return lineOf(err)
	}
	maps.Copy(v, p.Map())
	return 0
}

func (v values) addXML(content string) int {
	decoder := xml.NewDecoder(strings.NewReader(content))
	decoder.CharsetReader = func(_ string, r io.Reader) (io.Reader, error) { return r, nil } // the text is UTF-8
	var path []string
	for hasRoot := false; ; {
		token, err := decoder.Token()
		if errors.Is(err, io.EOF) && hasRoot {
			return 0
		} else if err != nil {
			return lineAt(content, int(decoder.InputOffset())-1)
		}
		switch t := token.(type) {
		case xml.StartElement:
			path, hasRoot = append(path, t.Name.Local), true
			v[strings.Join(path, ".")] += "\n"
			for _, a := range t.Attr {
				v.add(strings.Join(path, ".")+"@"+a.Name.Local, a.Value)
			}
		case xml.Directive:
			decoder.Entity = declaredEntities(string(t), content)
			v.add("!DOCTYPE", string(t))
		case xml.EndElement:
			path = path[:len(path)-1]
		case xml.CharData:
			if text := strings.TrimSpace(string(t)); text != "" {
				v.add(strings.Join(path, "."), text)
			}
		}
	}
}

// declaredEntities returns the entities that a document type allows. Each stands for its own name, so
// nothing is expanded or fetched. An external part may declare any entity.
func declaredEntities(documentType, content string) map[string]string {
	entities, words := map[string]string{}, strings.Fields(documentType)
	for i := 1; i < len(words); i++ {
		if strings.HasSuffix(words[i-1], "<!ENTITY") {
			entities[words[i]] = "&" + words[i] + ";"
		}
	}
	if externalDTDPattern.MatchString(documentType) {
		for _, m := range entityPattern.FindAllStringSubmatch(content, -1) {
			entities[m[1]] = m[0]
		}
	}
	return entities
}

// Keys lists the keys that differ between two contents, sorted.
type Keys struct {
	Added   []string `json:"added,omitempty"`
	Changed []string `json:"changed,omitempty"`
	Removed []string `json:"removed,omitempty"`
	// AreUnknown means that the type has no keys, or that a content does not parse.
	AreUnknown bool `json:"unknown,omitempty"`
}

// Compare returns the keys that differ.
func Compare(documentType, before, after string) (keys Keys) {
	was, oldErr := parse(documentType, before)
	is, newErr := parse(documentType, after)
	if oldErr != nil || newErr != nil || parsers[documentType] == nil {
		return Keys{AreUnknown: true}
	}
	for _, key := range slices.Sorted(maps.Keys(is)) {
		if old, existed := was[key]; !existed {
			keys.Added = append(keys.Added, key)
		} else if old != is[key] {
			keys.Changed = append(keys.Changed, key)
		}
		delete(was, key)
	}
	keys.Removed = slices.Sorted(maps.Keys(was))
	return keys
}
