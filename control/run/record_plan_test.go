package run

import "testing"

func TestOnlyNewerFieldsLeaveTheStoredPlan(t *testing.T) {
	const written = "{note: jobs, jobs: {ramp: true}, replicas: {language: 2}, notify: [{url: a, language: zh}], stages: [{ramp: {startRate: 1, hold: 1s}}]}"
	const want = "{note: jobs, replicas: {language: 2}, notify: [{url: a}], stages: [{ramp: {hold: 1s}}]}\n"
	if got, isShorter := withoutFields(written, fieldsAfter020); !isShorter || got != want {
		t.Errorf("got %s\nwant %s", got, want)
	}
	if _, isShorter := withoutFields(want, fieldsAfter020); isShorter {
		t.Error("the first call has not removed all fields")
	}
}
