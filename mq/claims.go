package mq

import "slices"

// Claim lists messages of a subscription that the base group does not own: the messages that were
// sent in one of Epochs and carry a decision for Channel.
type Claim struct {
	Channel string
	Epochs  []string // values of [KeyEpoch], in ascending order
}

// Claims returns the messages that the base group is certain not to own, with one claim for each
// channel, in the order of the channels' first entries. Published epochs never change, so every
// later history contains these claims too, and may add more. Only [History.Compact] removes claims.
func (h *History) Claims(sub Subscription) []Claim {
	var all []Claim
	for _, s := range h.epochRanges[subscriptionLaneKey{Subscription: sub}] {
		if s.to != 0 && s.to <= h.DroppedMarks+1 {
			continue // a claim needs the marks
		}
		i := slices.IndexFunc(all, func(c Claim) bool { return c.Channel == s.channel })
		if i < 0 {
			i, all = len(all), append(all, Claim{Channel: s.channel})
		}
		end := s.to
		if end == 0 {
			end = h.Epoch + 1
		}
		for e := max(s.from, h.DroppedMarks+1); e < end; e++ {
			all[i].Epochs = append(all[i].Epochs, Stamp{Epoch: e, Mark: h.markOf(e)}.Property())
		}
	}
	return all
}
