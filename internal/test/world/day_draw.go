package world

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"
)

// DrawDay returns the day of a seed: its busiest half hour, in which most pushes have a twist.
func DrawDay(seed uint64) Day {
	r := rand.New(rand.NewPCG(seed, 50))
	d := defaultDay()
	d.Teams, d.Pairs, d.IsShared = oneOf(r, 3, 3, 3, 4, 4, 5, 7, maxTeams), r.IntN(3), r.IntN(3) == 0
	upTo := func(seconds int) time.Duration { return time.Duration(r.IntN(10*seconds)) * 100 * ms }
	var at time.Duration
	for range 6 + r.IntN(5) {
		p := Push{Services: d.drawServices(r, 25), At: at}
		if len(d.Pushes) > 0 && r.IntN(3) == 0 { // commits of one team come in series
			p.Services = d.Pushes[len(d.Pushes)-1].Services
		}
		switch r.IntN(10) {
		case 0:
			p.Twists = append(p.Twists, Twist{Kind: twistBad})
		case 1, 2:
			p.Twists = append(p.Twists, Twist{oneOf(r, remedies...), upTo(300)})
			if r.IntN(4) == 0 {
				p.Twists = append(p.Twists, Twist{Kind: twistDown})
			}
		}
		switch r.IntN(10) {
		case 0, 1, 2:
			p.Twists = append(p.Twists, Twist{oneOf(r, twistCancel, oneOf(r, interruptions...)), upTo(oneOf(r, 3, 60, 240, 240))})
		case 3:
			p.Twists = append(p.Twists, Twist{twistPause, upTo(150)})
		}
		if r.IntN(4) == 0 {
			p.Twists = append(p.Twists, Twist{twistRepeat, upTo(oneOf(r, 60, 600))})
		}
		d.Pushes = append(d.Pushes, p)
		at += upTo(oneOf(r, 1, 60, 60, 400))
	}
	return d
}

// DrawWorkload returns an ordinary day for measurements. Five teams with one service each push at random times in eight
// hours, and release with the default plan. A tenth of the pushes are joint, and a tenth are bad. A seed has the same
// pushes with and without a shared channel.
func DrawWorkload(seed uint64, pushes int, isShared bool) Day {
	r := rand.New(rand.NewPCG(seed, 60))
	d := Day{Teams: 5, IsShared: isShared, Ramp: shortestPlan}
	for range pushes {
		p := Push{Services: d.drawServices(r, 10), At: time.Duration(r.IntN(8*3600)) * time.Second}
		if r.IntN(10) == 0 {
			p.Twists = []Twist{{Kind: twistBad}}
		}
		d.Pushes = append(d.Pushes, p)
	}
	slices.SortStableFunc(d.Pushes, func(a, b Push) int { return cmp.Compare(a.At, b.At) })
	return d
}

// drawServices returns services of one team. In a percentage of the draws, it adds some of a second team.
func (d Day) drawServices(r *rand.Rand, jointPercent int) (services []string) {
	teams := r.Perm(d.Teams)[:2]
	if r.IntN(100) >= jointPercent {
		teams = teams[:1]
	}
	for _, i := range teams {
		all := d.servicesOfTeam(i)
		services = append(services, oneOf(r, all, all[:1], all[len(all)-1:])...)
	}
	return services
}
