package condition

import (
	"slices"
	"strings"
)

// Classes are the classes of user agents.
var Classes = []string{"mobile", "tablet", "desktop", "bot", "program"}

// agentClasses contains the accepted classes, in the order of [Classes]. Libraries for user agents also
// detect vendors and versions, but allocate memory. A few words that all browsers use are enough
// to find the class.
type agentClasses [5]bool

func (a agentClasses) evaluate(v string) Answer {
	if v == "" {
		return Unknown
	}
	return answerOf(a[classifyUserAgent(v)])
}

func newAgentClasses(names []string) (leaf, error) {
	var a agentClasses
	for _, name := range names {
		i := slices.Index(Classes, name)
		if i < 0 {
			return nil, textUnknownAgent.NewError(name, strings.Join(Classes, ", "))
		}
		a[i] = true
	}
	return a, nil
}

const (
	agentMobile = iota
	agentTablet
	agentDesktop
	agentBot
	agentProgram
)

func classifyUserAgent(agent string) int {
	has := func(words ...string) bool {
		return slices.ContainsFunc(words, func(w string) bool { return strings.Contains(agent, w) })
	}
	switch {
	case has("bot", "Bot", "crawler", "Crawler", "spider", "Spider"):
		return agentBot
	case has("iPad", "Tablet"), has("Android") && !has("Mobi"):
		return agentTablet
	case has("Mobi", "iPhone", "Android"):
		return agentMobile
	case strings.HasPrefix(agent, "Mozilla/"), strings.HasPrefix(agent, "Opera/"):
		return agentDesktop
	}
	return agentProgram
}
