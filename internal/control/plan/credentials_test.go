package plan

import (
	"slices"
	"strings"
	"testing"
)

func TestCheckCredentialsNamesTheFieldAndItsVariableForm(t *testing.T) {
	for text, want := range map[string]string{ // "": no credential
		"deploy: {command: DB_PASSWORD=S3CRET ./x}":                                                                 "deploy.command contains a credential; write $NAME",
		"deploy: {url: 'https://ci:S3CRET@ci/build'}":                                                               "deploy.url contains a credential; write $(NAME)",
		"gates: [{name: a}, {url: 'https://a/?token=S3CRET'}]":                                                      "gates[1].url contains a credential; write $(NAME)",
		"gates: [{warmUp: {command: x --token S3CRET}}]":                                                            "gates[0].warmUp.command contains a credential; write $NAME",
		"gates: [{score: {of: [{prometheus: {address: 'http://a:S3CRET@b'}}]}}]":                                    "gates[0].score.of[0].prometheus.address contains a credential; write $(NAME)",
		"stages: [{notify: [{url: 'https://a/send?access_token=S3CRET'}]}]":                                         "stages[0].notify[0].url contains a credential; put the URL into a variable of the runner, and write urlFromEnv",
		"note: see https://a:S3CRET@wiki/a":                                                                         "note contains an address with a credential",
		"channel: a\n# url: https://a/send?access_token=S3CRET\nrelease: b":                                         "a comment near line 3 contains an address",
		"note: 'password: users can reset it' # token: see the vault":                                               "",
		"deploy: {command: ./x --secret shop-db --token $TOKEN}":                                                    "",
		"deploy: {url: 'https://ci:$(CI_TOKEN)@ci/build'}":                                                          "",
		"notify: [{urlFromEnv: chat_url, secretFromEnv: chat_secret, headersFromEnv: {Authorization: hook_token}}]": "",
	} {
		err := CheckCredentials(text)
		if (err == nil) != (want == "") || err != nil && (!strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "S3CRET")) {
			t.Errorf("%s: got %v, want %q without the value", text, err, want)
		}
	}
}

func TestCheckCredentialsKnowsTheServicesOfThePlan(t *testing.T) {
	const gate = "\ngates: [{command: ./smoke.sh order=2.4.1 auth-token=2.4.1}]"
	for fields, isService := range map[string]bool{
		"deploy: {versions: {auth-token: 2.4.1}}":                      true,
		"deploy: {services: [auth-token]}":                             true,
		"add: [auth-token]":                                            true,
		"remove: [auth-token]":                                         true,
		"replicas: {auth-token/blue: 2}":                               true,
		"stages: [{name: a, deploy: {versions: {auth-token: 2.4.1}}}]": true,
		"deploy: {versions: {order: auth-token}}":                      false,
		"note: auth-token":                                             false,
	} {
		if err := CheckCredentials(fields + gate); (err == nil) != isService {
			t.Errorf("%s: got %v, want no credential: %v", fields, err, isService)
		}
	}
	if err := CheckCredentials(gate, "order", "auth-token"); err != nil {
		t.Errorf("got %v for a service of the channel", err)
	}
}

func TestURLReadsVariablesOutsideOfItsHost(t *testing.T) {
	const u URL = "https://ci:$(A)@$(HOST)/hook/$(A)?token=$(A)&$filter=$(B)"
	got, err := u.Expand(func(name string) string { return map[string]string{"A": "a/b +@&", "B": "$(A)", "HOST": "h"}[name] })
	if want := "https://ci:a%2Fb%20%2B%40%26@$(HOST)/hook/a/b%20%2B%40%26?token=a%2Fb%20%2B%40%26&$filter=%24%28A%29"; got != want || err != nil {
		t.Errorf("got %s and %v, want %s", got, err, want)
	}
	if _, err := u.Expand(func(string) string { return "" }); err == nil || !strings.Contains(err.Error(), "variable A is not set") {
		t.Errorf("got %v, want the name of the variable", err)
	}
	if !isHTTPURL(string(u)) {
		t.Error("earlier versions could not read the plan")
	}
	if effects := u.sideEffects("url"); !slices.Contains(effects, Effect{Field: "url", Variable: "B"}) {
		t.Errorf("got %v, want an effect for each variable", effects)
	}
}
