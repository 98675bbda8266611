package route

import (
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestListWaitsForWhatOnlyOneColourHas(t *testing.T) {
	const opening = "registered 0, full 1"
	newService := sdk.Lack{Services: []string{"order"}}
	newInterface := sdk.Lack{Interfaces: []string{"shop.Order"}, Providers: map[string]string{"shop.Order": "order"}}
	for name, c := range map[string]struct {
		greenLacks                              sdk.Lack
		defaultService, stages, instances, want string
	}{
		"a new service":                {newService, "order", opening, "", "order/blue"},
		"its first instance":           {newService, "order", opening, "order/blue", ""},
		"another service is new":       {newService, "gateway", opening, "", ""},
		"a new interface":              {newInterface, "", opening, "", "order/blue"},
		"its first provider":           {newInterface, "", opening, "order/blue", ""},
		"a record with a name":         {newInterface, "shop.Order", opening, "", "order/blue"},
		"the colour is out":            {newInterface, "", "out 0, full 1", "", ""},
		"the rules name no provider":   {sdk.Lack{Interfaces: []string{"shop.Order"}}, "", opening, "", ""},
		"both colours have everything": {sdk.Lack{}, "order", opening, "", ""},
	} {
		ch := newTestProcess("shop", c.stages).ch
		ch.Lacks = &sdk.PerColor[sdk.Lack]{Green: c.greenLacks}
		var l List[string]
		l.Expect("shop.Order", c.defaultService)
		if c.instances != "" {
			l.Set(strings.Fields(c.instances), classify)
		}
		if got := strings.Join(message.Strings(l.Blind(ch)), " "); got != c.want {
			t.Errorf("%s: got blind to %q, want %q", name, got, c.want)
		}
	}
}
