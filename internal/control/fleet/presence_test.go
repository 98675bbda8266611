package fleet

import (
	"testing"

	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestStateOf(t *testing.T) {
	blue := func(role Role, version string) Process {
		return Process{sdk.Identity{Service: "order", Color: sdk.Blue, Version: version}, role}
	}
	green := func(role Role) Process {
		return Process{sdk.Identity{Service: "order", Color: sdk.Green, Version: "v9"}, role}
	}
	otherService := Process{sdk.Identity{Service: "stock", Color: sdk.Blue}, RoleInstance}
	unknown, down := ServiceState{Presence: Unknown}, ServiceState{Presence: Down}
	for name, c := range map[string]struct {
		processes []Process
		doubts    Doubts
		want      ServiceState
	}{
		"process":                          {[]Process{blue(RoleSDK, "v1"), green(RoleSDK)}, Doubts{IsUnreadable: true}, ServiceState{Running, "v1"}},
		"instance":                         {[]Process{blue(RoleInstance, "v1")}, Doubts{}, ServiceState{Running, "v1"}},
		"two versions":                     {[]Process{blue(RoleInstance, "v1"), blue(RoleInstance, "v2")}, Doubts{}, ServiceState{Running, ""}},
		"a process has no version":         {[]Process{blue(RoleSDK, "v1"), blue(RoleSDK, "")}, Doubts{}, ServiceState{Running, ""}},
		"an instance hides its version":    {[]Process{blue(RoleInstance, "v1"), blue(RoleInstance, "")}, Doubts{}, ServiceState{Running, "v1"}},
		"process and proxy":                {[]Process{blue(RoleProxy, sdk.Guarded), blue(RoleSDK, "v1")}, Doubts{}, ServiceState{Running, "v1"}},
		"no process":                       {[]Process{green(RoleSDK), otherService}, Doubts{}, down},
		"unreadable reports":               {nil, Doubts{IsUnreadable: true}, unknown},
		"registered":                       {nil, Doubts{IsRegistered: true}, unknown},
		"no guard":                         {nil, Doubts{IsExternal: true}, unknown},
		"only the other colour's guard":    {[]Process{green(RoleVacant)}, Doubts{}, unknown},
		"proxy":                            {[]Process{blue(RoleProxy, sdk.Guarded)}, Doubts{}, unknown},
		"guard without proof":              {[]Process{blue(RoleSearching, sdk.Guarded)}, Doubts{}, unknown},
		"guard with proof":                 {[]Process{blue(RoleVacant, sdk.Guarded), green(RoleInstance)}, Doubts{IsExternal: true}, down},
		"the registry contradicts a guard": {[]Process{blue(RoleVacant, sdk.Guarded)}, Doubts{IsRegistered: true}, unknown},
		"two guards disagree":              {[]Process{blue(RoleVacant, sdk.Guarded), blue(RoleSearching, sdk.Guarded)}, Doubts{}, unknown},
	} {
		if got := StateOf("order", sdk.Blue, c.processes, c.doubts); got != c.want {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
	}
}
