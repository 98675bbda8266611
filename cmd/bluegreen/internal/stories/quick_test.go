package stories

import (
	"slices"
	"testing"
)

// quickStories names the rows of [namedStories] that make slow-tests runs. It has no replay, so their results must not
// depend on chance.
var quickStories = []string{"good code", "failing code", "rollback into a deployment that has returned early", "deployment while Nacos is down"}

func TestQuickStories(t *testing.T) {
	for _, name := range quickStories {
		i := slices.IndexFunc(namedStories, func(s namedStory) bool { return s.name == name })
		if i < 0 {
			t.Fatalf("namedStories has no row %q", name)
		}
		t.Run(name, namedStories[i].check)
	}
}
