package run

import (
	"testing"

	"gopkg.in/yaml.v3"
)

func TestOnlyNewerFieldsLeaveTheStoredPlan(t *testing.T) {
	const written = "{note: jobs, jobs: {ramp: true}, replicas: {language: 2}, notify: [{url: a, language: zh}], stages: [{ramp: {startRate: 1, hold: 1s}}]}"
	const want = "{note: jobs, replicas: {language: 2}, notify: [{url: a}], stages: [{ramp: {hold: 1s}}]}\n"
	var root yaml.Node
	if err := yaml.Unmarshal([]byte(written), &root); err != nil || !removeNewerFields(&root) || removeNewerFields(&root) {
		t.Fatalf("got the error %v, or the first call has not removed all fields", err)
	}
	if got, err := yaml.Marshal(&root); err != nil || string(got) != want {
		t.Errorf("got %s, %v\nwant %s", got, err, want)
	}
}
