package run

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/control/plan"
)

func TestCheckDeployment(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.WriteFile("plain.sh", []byte("exit 1"), 0o600); err != nil {
		t.Fatal(err)
	}
	for command, want := range map[string]string{
		"./deploy.sh v2": "./deploy.sh cannot be executed", "./plain.sh": "permission denied", "sh deploy.sh": "script is missing", "no-such-program x": "not in PATH",
		"sh plain.sh": "<nil>", "cd app && ./deploy.sh": "<nil>", "A=b ./deploy.sh": "<nil>", "$TOOLS/deploy.sh": "<nil>", "sh -c false": "<nil>", "for s in a; do :; done": "<nil>",
	} {
		if got := fmt.Sprint(checkDeployment(t.Context(), plan.Deploy{Command: command})); !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", command, got, want)
		}
	}
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("the check has sent a request") }))
	d := plan.Deploy{URL: server.URL + "/?token=secret"}
	if err := checkDeployment(t.Context(), d); err != nil {
		t.Error(err)
	}
	server.Close()
	if err := checkDeployment(t.Context(), d); err == nil || strings.Contains(err.Error(), "secret") {
		t.Errorf("got %v, want an error without the token", err)
	}
}
