package difference

import (
	"maps"

	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// ReadInventory returns the inventory of a process. Groups, topics and the names of jobs also come from other
// fields of the report, so they are known for parts without an inventory too.
func ReadInventory(r *sdk.Report) inventory.Inventory {
	all := inventory.Inventory{Interfaces: map[string][]string{}, Groups: map[string]inventory.Group{}, Jobs: map[string]string{}, Shards: map[string]int{}}
	for _, c := range r.Messages.Consumers {
		g := inventory.Group{Topics: map[string]inventory.Subscription{}}
		for _, topic := range c.Topics {
			g.Topics[topic] = inventory.Subscription{}
		}
		all.Groups[c.Group] = g
	}
	for _, c := range r.Channels {
		for _, w := range c.Work {
			if w.Kind == sdk.KindJob && w.Name != "" {
				all.Jobs[w.Name] = ""
			}
		}
	}
	parts, err := sdk.ReadSections[inventory.Inventory](r, inventory.Section)
	all.IsCut = err != nil
	for _, in := range parts {
		maps.Copy(all.Interfaces, in.Interfaces)
		maps.Copy(all.Groups, in.Groups)
		maps.Copy(all.Jobs, in.Jobs)
		maps.Copy(all.Shards, in.Shards)
		all.References, all.IsCut = append(all.References, in.References...), all.IsCut || in.IsCut
	}
	return all
}
