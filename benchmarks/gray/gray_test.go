package gray

import (
	"encoding/json"
	"fmt"
	"os"
	"testing"
	"time"

	growthbook "github.com/growthbook/growthbook-golang"
	"github.com/launchdarkly/go-sdk-common/v3/ldattr"
	"github.com/launchdarkly/go-sdk-common/v3/ldcontext"
	"github.com/launchdarkly/go-sdk-common/v3/ldvalue"
	launchdarkly "github.com/launchdarkly/go-server-sdk-evaluation/v3"
	"github.com/launchdarkly/go-server-sdk-evaluation/v3/ldbuilders"
	"github.com/launchdarkly/go-server-sdk-evaluation/v3/ldmodel"
	"go.uber.org/goleak"

	"github.com/bluegreen-go/bluegreen/benchmarks"
	"github.com/bluegreen-go/bluegreen/internal/rules/condition"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

const ruleCount = 100

// userOfRule returns the user to which a rule applies. Only the last rule applies to ann.
func userOfRule(rule int) string {
	if rule == ruleCount-1 {
		return "ann"
	}
	return fmt.Sprintf("user-%d", rule)
}

// evaluateFunc evaluates a number of requests of ann and returns how many go to the new code. It includes
// the complete evaluation: the attributes are set again for each request, as in a server.
type evaluateFunc func(requests int) (hits int)

func newSDKEvaluator() evaluateFunc {
	ch := &sdk.Channel{
		APIVersion: sdk.APIVersion, Name: "shop", Revision: 1, State: sdk.Active, Services: []string{"order"},
		Share: sdk.PerColor[int]{Blue: 1, Green: 1 << 20}, Stage: sdk.Both(sdk.Full), WhenEmpty: sdk.UseOther,
	}
	for i := range ruleCount {
		ch.Entry = append(ch.Entry, sdk.EntryRule{Name: fmt.Sprintf("rule-%d", i), Color: sdk.Blue, When: []condition.Condition{
			{Attribute: "country", In: []string{"cn", "de"}}, {Attribute: "user", In: []string{userOfRule(i)}},
		}})
	}
	all := sdk.NewRules(sdk.FromSource, sdk.Index{}, []*sdk.Channel{ch})
	return func(requests int) (hits int) {
		var buf [4]sdk.Decision
		for i := range requests {
			country, user := "de", "ann"
			attributes := func(name string) (string, bool) {
				switch name {
				case "country":
					return country, true
				case "user":
					return user, true
				}
				return "", false
			}
			d := all.DecideRoot(sdk.Caller{}, sdk.Request{Seed: sdk.Seed(i), Attributes: attributes, Now: time.Now}, buf[:0])
			if d[0].Reason == "entry:rule-99" {
				hits++
			}
		}
		return hits
	}
}

func newGrowthBookEvaluator(t testing.TB) evaluateFunc {
	var all []map[string]any
	for i := range ruleCount {
		all = append(all, map[string]any{"force": "blue", "condition": map[string]any{
			"country": map[string]any{"$in": []string{"cn", "de"}}, "user": userOfRule(i),
		}})
	}
	text, err := json.Marshal(map[string]any{"shop": map[string]any{"defaultValue": "green", "rules": all}})
	if err != nil {
		t.Fatal(err)
	}
	client, err := growthbook.NewClient(t.Context(), growthbook.WithJsonFeatures(string(text)))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = client.Close() })
	return func(requests int) (hits int) {
		for range requests {
			one, err := client.WithAttributes(growthbook.Attributes{"country": "de", "user": "ann"})
			if err == nil && one.EvalFeature(t.Context(), "shop").Value == "blue" {
				hits++
			}
		}
		return hits
	}
}

type emptyDataProvider struct{}

func (emptyDataProvider) GetFeatureFlag(string) *ldmodel.FeatureFlag { return nil }
func (emptyDataProvider) GetSegment(string) *ldmodel.Segment         { return nil }

func newLaunchDarklyEvaluator() evaluateFunc {
	flag := ldbuilders.NewFlagBuilder("shop").On(true).Variations(ldvalue.String("green"), ldvalue.String("blue")).FallthroughVariation(0)
	for i := range ruleCount {
		flag.AddRule(ldbuilders.NewRuleBuilder().ID(fmt.Sprint(i)).Variation(1).Clauses(
			ldbuilders.Clause("country", ldmodel.OperatorIn, ldvalue.String("cn"), ldvalue.String("de")),
			ldbuilders.Clause(ldattr.KeyAttr, ldmodel.OperatorIn, ldvalue.String(userOfRule(i))),
		))
	}
	built := flag.Build()
	evaluator := launchdarkly.NewEvaluator(emptyDataProvider{})
	return func(requests int) (hits int) {
		for range requests {
			who := ldcontext.NewBuilder("ann").SetString("country", "de").Build()
			if evaluator.Evaluate(&built, who, nil).Detail.Value.StringValue() == "blue" {
				hits++
			}
		}
		return hits
	}
}

// TestDecisionCostWithHundredRules checks that a decision costs at most as much as a feature flag with the same
// rules. It computes the ratios for each round, and checks them only with BLUEGREEN_BENCH=1.
func TestDecisionCostWithHundredRules(t *testing.T) {
	rounds, requests := 3, 200
	judged := os.Getenv("BLUEGREEN_BENCH") == "1"
	if judged {
		rounds, requests = 41, 2000
	}
	ours := newSDKEvaluator()
	if n := testing.AllocsPerRun(10, func() { ours(10) }); n != 0 {
		t.Errorf("%.1f allocations in ten decisions, want 0", n)
	}
	arms := []struct {
		name string
		run  evaluateFunc
		took []float64
	}{{name: "bluegreen", run: ours}, {name: "GrowthBook", run: newGrowthBookEvaluator(t)}, {name: "LaunchDarkly", run: newLaunchDarklyEvaluator()}}
	for round := range rounds {
		for i := range arms {
			a := &arms[(round+i)%len(arms)]
			began := time.Now()
			if hits := a.run(requests); hits != requests {
				t.Fatalf("%s: %d of %d requests come to blue", a.name, hits, requests)
			}
			a.took = append(a.took, float64(time.Since(began).Nanoseconds())/float64(requests))
		}
	}
	for _, a := range arms[1:] {
		ratio := make([]float64, rounds)
		for i := range ratio {
			ratio[i] = arms[0].took[i] / a.took[i]
		}
		r := benchmarks.MedianOf(ratio)
		t.Logf("a decision takes %.3f [%.3f, %.3f] of what a flag of %s takes (%.0f ns and %.0f ns)", r.Median, r.Low, r.High, a.name,
			benchmarks.MedianOf(arms[0].took).Median, benchmarks.MedianOf(a.took).Median)
		if judged && r.IsAbove(1) {
			t.Errorf("more than a flag of %s", a.name)
		}
	}
}
