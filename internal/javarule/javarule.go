// Package javarule writes rules for the condition router of Java Dubbo. With them, a Java service
// sends its calls to the colour of the request that it is handling.
//
// Dubbo passes the attachments of a request on, but its conditions cannot match a part of the text
// of the decisions. So a caller with the SDK sends the colour of each channel in an attachment of
// its own, and a rule compares that with the metadata of the instances.
//
// A rule belongs to the calling application, not to an interface or a provider. So it covers both
// modes of discovery and interfaces that new code adds, and users keep their rules for providers.
package javarule

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// Group is the configuration group in which Dubbo reads its rules.
const Group = "dubbo"

// ErrForeign means that a rule was not written by [Edit], or that it was changed afterwards.
var ErrForeign = errors.New("the application has a condition rule that bluegreen has not written")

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
	blueConditionPattern = regexp.MustCompile(`(?m)^  - "attachments\[([^\]]+)\] = blue => bg\.color = blue & bg\.service = ([^"]+)"$`)
)

// Edit returns the rule of an application with the conditions for the services of a channel. rule
// is the current one; "" stands for no rule, also in the result. Without services, Edit removes the
// channel's conditions. Those of other channels stay.
func Edit(rule, application, channel string, services []string) (string, error) {
	if !applicationNamePattern.MatchString(application) {
		return "", fmt.Errorf("bad application name %q: want %s", application, applicationNamePattern)
	}
	for _, name := range append([]string{Attachment(channel)}, services...) {
		if !safeLiteralPattern.MatchString(name) {
			return "", fmt.Errorf("name %q is not valid in a Dubbo condition rule (want %s)", name, safeLiteralPattern)
		}
		if strings.Contains(name, "consumer.") || strings.Contains(name, "provider.") {
			return "", fmt.Errorf(`service %q: Dubbo removes "consumer." and "provider." from conditions; give the service another name`, name)
		}
	}
	byAttachment := map[string]string{}
	for _, m := range blueConditionPattern.FindAllStringSubmatch(rule, -1) {
		byAttachment[m[1]] = m[2]
	}
	if render(application, byAttachment) != rule {
		return "", ErrForeign
	}
	delete(byAttachment, Attachment(channel))
	if len(services) > 0 {
		byAttachment[Attachment(channel)] = strings.Join(slices.Sorted(slices.Values(services)), ",")
	}
	return render(application, byAttachment), nil
}

// render returns a rule. Dubbo skips a condition that is not forced if no instance matches it. So a
// call to a service of another channel is not affected, and a call for a drained colour goes to the
// other one.
//
// The text is a stored format: [Edit] recognizes its own rules by it.
func render(application string, servicesByAttachment map[string]string) string {
	if len(servicesByAttachment) == 0 {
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
	for _, attachment := range slices.Sorted(maps.Keys(servicesByAttachment)) {
		for _, color := range []string{"blue", "green"} {
			fmt.Fprintf(&b, "  - \"attachments[%s] = %s => bg.color = %[2]s & bg.service = %s\"\n", attachment, color, servicesByAttachment[attachment])
		}
	}
	return b.String()
}
