package javarule

import "testing"

func TestOnlyJavaDubboBefore32IgnoresRules(t *testing.T) {
	for version, want := range map[string]bool{
		"2.7.23": true, "3.0.15": true, "3.1.11": true, "3.2.0-beta.1": false, "3.10.0": false, "4.0.0": false, "dubbo-golang-3.1.0": false, "": false,
	} {
		for _, metadata := range []map[string]string{
			{"release": version},
			{"dubbo.metadata-service.url-params": `{"version":"1.0.0","dubbo":"2.0.2","release":"` + version + `"}`},
		} {
			if got := DubboVersion(metadata); got != version || IgnoresRules(got) != want {
				t.Errorf("%v: got %q and %t, want %q and %t", metadata, got, IgnoresRules(got), version, want)
			}
		}
	}
}
