package message

import "testing"

func TestIncludesComparesParts(t *testing.T) {
	healthy, unhealthy := Format{"healthy", "healthy"}.New(), Format{"unhealthy", "unhealthy"}.New()
	slow, few := Format{"slow", "%s is slow"}.New("order"), Format{"few", "%d requests"}.New(3)
	reason := Format{"gate", "gate health: %v"}
	for name, tt := range map[string]struct {
		whole, part        Message
		includes, endsWith bool
	}{
		"the message itself":        {slow, slow, true, true},
		"the zero message":          {slow, Message{}, true, true},
		"an argument":               {reason.New(slow), slow, true, true},
		"an item before another":    {reason.New(Join(slow, few)), slow, true, false},
		"other arguments":           {reason.New(slow), Format{"slow", "%s is slow"}.New("stock"), false, false},
		"the words of another code": {reason.New(unhealthy), healthy, false, false},
		"the end of a longer list":  {Join(Join(healthy, slow), few), Join(slow, few), true, true},
		"half of a list":            {reason.New(slow), Join(slow, few), false, false},
		"a stored reason":           {Text("gate health: order is slow"), slow, true, true},
		"a stored part":             {reason.New(slow), Text("health: order"), true, false},
		"what was abridged away":    {reason.New(slow).Abridge("gate health …"), slow, false, false},
	} {
		if includes, endsWith := tt.whole.Includes(tt.part), tt.whole.EndsWith(tt.part); includes != tt.includes || endsWith != tt.endsWith {
			t.Errorf("%s: got Includes = %t and EndsWith = %t, want %t and %t", name, includes, endsWith, tt.includes, tt.endsWith)
		}
	}
}
