package queue

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

var shop = Members{"a": {"order", "cart"}, "b": {"stock"}, "c": {"mail"}, "joint": {"order", "cart", "stock"}}

// parseJobs reads jobs such as "a:order" in the order of their arrival. "!" marks a revert, and "?" a stalled job.
func parseJobs(text string) (jobs []Job) {
	for i, word := range strings.Fields(text) {
		channel, changes, _ := strings.Cut(strings.TrimRight(word, "!?"), ":")
		j := Job{ID: word, Number: int64(i + 1), Channel: channel, IsStalled: strings.Contains(word, "?")}
		if changes != "" {
			j.Changes = strings.Split(changes, ",")
		}
		if strings.Contains(word, "!") {
			j.Kind = Revert
		}
		jobs = append(jobs, j)
	}
	return jobs
}

// aheadIn is [ahead] for a list that has the job itself.
func aheadIn(jobs []Job, own Job) []Job {
	return ahead(slices.DeleteFunc(slices.Clone(jobs), func(j Job) bool { return j.ID == own.ID }), own, shop)
}

func idsOf(jobs []Job) string {
	var ids []string
	for _, j := range jobs {
		ids = append(ids, j.ID)
	}
	return strings.Join(ids, " ")
}

func TestJobsAheadOfTheLastOne(t *testing.T) {
	for queue, want := range map[string]string{
		"a:order b:stock c:mail":               "",
		"a:order b:stock a:cart":               "a:order",
		"a:order c:mail b:stock joint:cart":    "a:order b:stock",
		"joint:order b:stock":                  "joint:order",
		"joint:order? b:stock":                 "",
		"joint:stock? b:stock":                 "joint:stock?",
		"joint? b:stock":                       "joint?",
		"joint:order? a:order a:cart":          "",
		"a:order? a:cart?":                     "a:order?",
		"a:order joint:order a:order!":         "",
		"c:mail joint:stock! a:order":          "joint:stock!",
		"c:stock b:stock":                      "c:stock", // it adds the service to its channel
		"joint:order? a:order b:stock a:order": "joint:order? a:order",
	} {
		jobs := parseJobs(queue)
		jobs[len(jobs)-1].ID = "last"
		if got := idsOf(aheadIn(jobs, jobs[len(jobs)-1])); got != want {
			t.Errorf("%s: got %q, want %q", queue, got, want)
		}
	}
}

// Any job that has none ahead may begin next. Each queue must empty, and keep the order of each service.
func TestEachServiceKeepsTheOrderOfItsJobs(t *testing.T) {
	channels := []string{"a", "b", "c", "joint"}
	for seed := range uint64(300) {
		r := rand.New(rand.NewPCG(seed, 0))
		var jobs []Job
		for n := range 1 + r.Int64N(12) {
			channel := channels[r.IntN(len(channels))]
			j := Job{ID: fmt.Sprint(n), Number: n + 1, Channel: channel, Changes: []string{shop[channel][r.IntN(len(shop[channel]))]}}
			if r.IntN(6) == 0 {
				j.Kind = Rollback
			}
			jobs = append(jobs, j)
		}
		r.Shuffle(len(jobs), func(i, k int) { jobs[i], jobs[k] = jobs[k], jobs[i] })
		lastOf := map[string]int64{}
		for len(jobs) > 0 {
			for i := range jobs {
				jobs[i].IsStalled = r.IntN(3) == 0
			}
			free := slices.DeleteFunc(slices.Clone(jobs), func(j Job) bool { return len(aheadIn(jobs, j)) > 0 })
			if len(free) == 0 || slices.ContainsFunc(jobs, func(j Job) bool { return j.goesFirst() && len(aheadIn(jobs, j)) > 0 }) {
				t.Fatalf("seed %d: all jobs wait, or a rollback does: %+v", seed, jobs)
			}
			next := free[r.IntN(len(free))]
			if service := next.Changes[0]; !next.goesFirst() {
				if next.Number < lastOf[service] {
					t.Fatalf("seed %d: job %d releases %s after job %d", seed, next.Number, service, lastOf[service])
				}
				lastOf[service] = next.Number
			}
			jobs = slices.DeleteFunc(jobs, func(j Job) bool { return j.ID == next.ID })
		}
	}
}
