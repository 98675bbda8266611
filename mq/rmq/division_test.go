package rmq

import (
	"fmt"
	"slices"
	"testing"

	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"
	"pgregory.net/rapid"

	"github.com/bluegreen-go/bluegreen/internal/rules/portion"
	"github.com/bluegreen-go/bluegreen/internal/test/property"
	"github.com/bluegreen-go/bluegreen/mq/internal/clientid"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Each queue has one reader, also next to members that know nothing of the division.
func TestDivisionCoversEachQueueOnce(t *testing.T) {
	property.Check(t, func(t *rapid.T) {
		queues := make([]*primitive.MessageQueue, rapid.IntRange(1, 12).Draw(t, "queues"))
		for i := range queues {
			queues[i] = &primitive.MessageQueue{Topic: "orders", QueueId: i}
		}
		var members []string
		kinds := []sdk.Identity{{Service: "stock", Color: sdk.Blue}, {Service: "stock", Color: sdk.Green}, {Service: "other", Color: sdk.Blue}, {Service: "stock"}}
		for i, id := range rapid.SliceOfN(rapid.SampledFrom(kinds), 1, 6).Draw(t, "members") {
			members = append(members, fmt.Sprint(i, "@", clientid.New(id).Next()))
		}
		d := division{sdk.Blue, rapid.Bool().Draw(t, "ramp"), float64(rapid.IntRange(0, 10).Draw(t, "tenths")) / 10, true, true}
		divide := func(id string, queues []*primitive.MessageQueue, members []string) []*primitive.MessageQueue {
			return consumer.AllocateByAveragely("stock", id, queues, members)
		}
		byColor, others := clientid.ByColor(members, "stock")
		var read, onTrial, backedUp []*primitive.MessageQueue
		for _, id := range others {
			read = append(read, divide(id, queues, members)...)
		}
		want := portion.Of(len(queues)-len(read), d.part)
		for _, id := range slices.Concat(byColor.Blue, byColor.Green) {
			a := d.allocate("stock", id, queues, members, divide)
			if read, backedUp = append(read, a.Own...), append(backedUp, a.Backup...); a.HasBackup {
				onTrial = append(onTrial, a.Own...)
			}
		}
		if len(read) != len(queues) || len(withoutQueues(queues, read)) > 0 || len(onTrial) != len(backedUp) || len(withoutQueues(onTrial, backedUp)) > 0 {
			t.Fatalf("read %v, on trial %v, backed up %v; want one reader for each queue, and one backup for each on trial", read, onTrial, backedUp)
		}
		if d.followsShare && len(byColor.Blue) > 0 && len(byColor.Green) > 0 && len(onTrial) != want {
			t.Fatalf("the new code got %d queues, want %d", len(onTrial), want)
		}
	})
}
