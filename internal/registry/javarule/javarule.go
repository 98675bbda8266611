// Package javarule writes rules for the condition router of Java Dubbo. With them, a Java service
// sends its calls to the colour of the request that it is handling.
//
// Dubbo passes the attachments of a request on, but its conditions cannot match a part of the text
// of the decisions. So a caller with the SDK sends the colour of each channel in an attachment of
// its own, and a rule compares that with the metadata of the instances. That works only on the thread
// of the request. An application with a colour needs no attachment: its rule compares its own label
// with the metadata, on any thread.
//
// A rule belongs to the calling application, not to an interface or a provider. So it covers both
// modes of discovery and interfaces that new code adds, and users keep their rules for providers.
package javarule

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/message"
)

// Group is the configuration group in which Dubbo reads its rules.
const Group = "dubbo"

// ErrForeign means that a rule was not written by [Edit], or that it was changed afterwards.
var ErrForeign = message.DeclareError("damage.java-foreign", "the application has a condition rule that bluegreen has not written")

// DataID returns the name of an application's rule.
func DataID(application string) string { return application + ".condition-router" }

// Java Dubbo cuts the name of an attachment at the first dot. dubbo-go also reads the rule of an
// application that it calls, and accepts only letters, digits and underscores in the name.
var attachmentNameEscaper = strings.NewReplacer("-", "__", "_", "_u", ".", "_d")

// Attachment returns the name of the attachment with the colour of a channel. Different channels
// have different names.
func Attachment(channel string) string { return "bg_color_" + attachmentNameEscaper.Replace(channel) }

var (
	// A colon would make the data ID that of an interface's rule.
	applicationNamePattern = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,127}$`)
	// These characters have no meaning in a condition or in a quoted YAML string.
	safeLiteralPattern   = regexp.MustCompile(`^[A-Za-z0-9._/:-]+$`)
	blueConditionPattern = regexp.MustCompile(`(?m)^  - "([^"]+) = blue => bg\.color = blue & bg\.service = ([^"]+)"$`)
)

// Edit returns the rule of an application with the conditions for the attachment of a channel. rule
// is the current one; "" stands for no rule, also in the result. Without services, Edit removes the
// channel's conditions. All others stay.
func Edit(rule, application, channel string, services []string) (string, error) {
	if err := checkLiteral(Attachment(channel)); err != nil {
		return "", err
	}
	return setServices(rule, application, "attachments["+Attachment(channel)+"]", services)
}

// editOwnColor is like [Edit], for the conditions by which the application calls services on its own colour.
func editOwnColor(rule, application string, services []string) (string, error) {
	if err := checkLiteral(application); err != nil {
		return "", err
	}
	// Callers of the application read its rule too, and may have a colour in another channel.
	return setServices(rule, application, "application = "+application+" & bg.color", services)
}

// checkLiteral returns an error if a name cannot be part of a condition.
func checkLiteral(name string) error {
	if !safeLiteralPattern.MatchString(name) {
		return textJavaName.NewError(name, safeLiteralPattern)
	}
	if strings.Contains(name, "consumer.") || strings.Contains(name, "provider.") {
		return fmt.Errorf(`name %q: Dubbo removes "consumer." and "provider." from conditions; choose another name`, name)
	}
	return nil
}

// setServices replaces the services for one source of the colour. The source is the left side of a condition,
// without the colour.
func setServices(rule, application, source string, services []string) (string, error) {
	if !applicationNamePattern.MatchString(application) {
		return "", textJavaApplication.NewError(application, applicationNamePattern)
	}
	for _, name := range services {
		if err := checkLiteral(name); err != nil {
			return "", err
		}
	}
	servicesBySource := map[string]string{}
	for _, m := range blueConditionPattern.FindAllStringSubmatch(rule, -1) {
		servicesBySource[m[1]] = m[2]
	}
	if render(application, servicesBySource) != rule {
		return "", ErrForeign
	}
	delete(servicesBySource, source)
	if len(services) > 0 {
		servicesBySource[source] = strings.Join(slices.Sorted(slices.Values(services)), ",")
	}
	return render(application, servicesBySource), nil
}

// render returns a rule. Dubbo skips a condition that is not forced if no instance matches it. So a
// call to a service of another channel is not affected, and a call for a drained colour goes to the
// other one. The own colour sorts before the attachments, and so takes precedence.
//
// The text is a stored format: [Edit] recognizes its own rules by it.
func render(application string, servicesBySource map[string]string) string {
	if len(servicesBySource) == 0 {
		return ""
	}
	var b strings.Builder
	fmt.Fprintf(&b, `# Written by "bluegreen registry java". The command refuses a rule that was edited.
configVersion: v3.0
scope: application
key: %q
enabled: true
force: false
runtime: true
conditions:
`, application)
	for _, source := range slices.Sorted(maps.Keys(servicesBySource)) {
		for _, color := range []string{"blue", "green"} {
			fmt.Fprintf(&b, "  - \"%s = %s => bg.color = %[2]s & bg.service = %s\"\n", source, color, servicesBySource[source])
		}
	}
	return b.String()
}
