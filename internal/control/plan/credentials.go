package plan

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/message/secret"
)

var (
	textCredentialInCommand  = message.Declare("plan.credential-in-command", "%s contains a credential; write $NAME in its place, and set that variable for the runner")
	textCredentialInURL      = message.Declare("plan.credential-in-url", "%s contains a credential; write $(NAME) in its place, and set that variable for the runner")
	textCredentialInReceiver = message.Declare("plan.credential-in-receiver", "%s contains a credential; put the URL into a variable of the runner, and write urlFromEnv: NAME")
	textCredentialInText     = message.Declare("plan.credential-in-text", "%s contains an address with a credential; remove it")
	textCredentialInComment  = message.Declare("plan.credential-in-comment", "a comment near line %d contains an address with a credential; remove it")
	textCredentials          = message.Declare("plan.credentials", "all readers of Nacos can see the plan: %s")
)

// CheckCredentials returns an error if the text of a plan contains credentials, in any stage or comment. The error names
// each field and the form that reads a variable, and never the value. [Parse] accepts such a plan, because stored
// releases must continue. services are those of the channel; the check adds those that the plan names.
func CheckCredentials(text string, services ...string) error {
	var root yaml.Node
	if yaml.Unmarshal([]byte(text), &root) != nil {
		return nil //nolint:nilerr // Parse reports this error
	}
	if found := findCredentials(&root, "", slices.Concat(services, namedServices(&root))); len(found) > 0 {
		return message.Error(textCredentials.New(message.Join(found...)), nil)
	}
	return nil
}

// namedServices returns the services that a plan names, in any stage.
func namedServices(root *yaml.Node) (services []string) {
	type parts struct {
		Add, Remove []string
		Replicas    map[string]any
		Deploy      struct {
			Services []string
			Versions map[string]any
		}
		Stages []parts
	}
	var whole parts
	_ = root.Decode(&whole) // Parse reports a wrong field; the others are read
	for _, p := range append(whole.Stages, whole) {
		services = slices.AppendSeq(slices.Concat(services, p.Add, p.Remove, p.Deploy.Services), maps.Keys(p.Deploy.Versions))
		for name := range p.Replicas {
			service, _, _ := strings.Cut(name, "/")
			services = append(services, service)
		}
	}
	return services
}

func findCredentials(n *yaml.Node, field string, services []string) (found []message.Message) {
	if hasAddressWithCredential(n.HeadComment + "\n" + n.LineComment + "\n" + n.FootComment) {
		found = append(found, textCredentialInComment.New(n.Line))
	}
	if remedy, hasCredential := checkValue(field, n.Value, services); hasCredential {
		found = append(found, remedy.New(field))
	}
	for i, child := range n.Content {
		switch {
		case n.Kind == yaml.SequenceNode:
			found = append(found, findCredentials(child, fmt.Sprintf("%s[%d]", field, i), services)...)
		case n.Kind == yaml.MappingNode && i%2 == 1:
			found = append(found, findCredentials(child, strings.TrimPrefix(field+"."+n.Content[i-1].Value, "."), services)...)
		default:
			found = append(found, findCredentials(child, field, services)...)
		}
	}
	return found
}

// checkValue reports whether the value of a field contains a credential. In free text, such as a note, only an address
// can be told from ordinary words.
func checkValue(field, value string, services []string) (remedy message.Format, hasCredential bool) {
	switch name := field[strings.LastIndex(field, ".")+1:]; {
	case name == "command":
		return textCredentialInCommand, secret.HasCredential(value, services...)
	case name == "url" && strings.Contains(field, "notify["):
		return textCredentialInReceiver, secret.HasCredential(value, services...)
	case name == "url", strings.HasSuffix(field, "prometheus.address"):
		return textCredentialInURL, secret.HasCredential(value, services...)
	}
	return textCredentialInText, hasAddressWithCredential(value)
}

var addressPattern = regexp.MustCompile(`\w+://\S+`)

func hasAddressWithCredential(text string) bool {
	return slices.ContainsFunc(addressPattern.FindAllString(text, -1), func(address string) bool { return secret.HasCredential(address) })
}
