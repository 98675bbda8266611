package mq

import (
	"sync"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// sharedGroup has what all runners and members of one base group share in a process.
type sharedGroup struct {
	broadcastCalls broadcastCalls
	deadLetters    deadLetterCount
	referrals      referralCount
}

func sharedGroupOf(client *sdk.Client, baseGroup string) *sharedGroup {
	groups := client.Process().MessageGroups.Get(func() *sync.Map { return new(sync.Map) })
	g, isKnown := groups.Load(baseGroup)
	if !isKnown {
		g, _ = groups.LoadOrStore(baseGroup, new(sharedGroup))
	}
	return g.(*sharedGroup)
}

func broadcastCallsOf(client *sdk.Client, baseGroup string) *broadcastCalls {
	return &sharedGroupOf(client, baseGroup).broadcastCalls
}

func deadLettersOf(client *sdk.Client, baseGroup string) *deadLetterCount {
	return &sharedGroupOf(client, baseGroup).deadLetters
}

func referralsOf(client *sdk.Client, baseGroup string) *referralCount {
	return &sharedGroupOf(client, baseGroup).referrals
}
