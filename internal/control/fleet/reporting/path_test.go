package reporting

import (
	"reflect"
	"testing"

	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestPath(t *testing.T) {
	calls := func(service, name string) sdk.Report { return reportOf(service, `{"references":["`+name+`"]}`) }
	reports := []sdk.Report{
		calls("gateway", "order"), calls("gateway", "search"), calls("order", "stock"), calls("admin", "audit"), calls("audit", "stock"),
		calls("search", "index"), reportOf("index", "{}"), reportOf("stock", "{}"), calls("blog", "index"),
	}
	want := Path{Services: []string{"admin", "audit", "gateway", "stock"}, Siblings: []string{"search"}}
	got := Path{}.With([]string{"order"}, reports)
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
	got = got.With([]string{"order"}, []sdk.Report{calls("order", "search"), reportOf("search", "{}")})
	if want := []string{"admin", "audit", "gateway", "search", "stock"}; !reflect.DeepEqual(got.Services, want) || len(got.Siblings) > 0 {
		t.Errorf("got %+v after the new code has called a sibling, want only the services %q", got, want)
	}
}
