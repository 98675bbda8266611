package bgconfig

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/report/appconfig"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestOpenedDocumentKeepsItsLastGoodContent(t *testing.T) {
	withCluster(t, func(c *cluster) {
		open := func(id string) *Document {
			return processOf(c.clients[sdk.Blue]).follow(appconfig.NewName("", "OTHER", id), existingDocuments{c.nacos.configs})
		}
		c.wantError(open("absent.txt").awaitContent(), "does not exist")
		d := open(dataID)
		c.must(d.awaitContent())
		c.must(d.Reload(func(content string) error { return c.check("", "", content) }))
		var got []string
		for _, content := range []string{"edited", refusedContent, "", "restored"} {
			c.nacos.configs.Put(dataID, content)
			time.Sleep(time.Second)
			got = append(got, d.Content())
		}
		if want := []string{"edited", "edited", "edited", "restored"}; !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}

func TestOpenNeedsTheAddressOfNacos(t *testing.T) {
	withCluster(t, func(c *cluster) {
		_, err := Open(fakeApp{c.clients[sdk.Blue]}, "", dataID)
		c.wantError(err, "BLUE_GREEN_NACOS_ADDR")
	})
}

func TestEditArrivesWithoutAPush(t *testing.T) {
	withCluster(t, func(c *cluster) {
		c.nacos.dropsPushes.Store(true)
		c.nacos.configs.Put(dataID, "edited")
		time.Sleep(35 * time.Second)
		c.mu.Lock()
		defer c.mu.Unlock()
		if got, want := c.used[sdk.Blue], []string{"v1:old", "edited"}; !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}

func TestReleaseThatCouldNotEndDoesNotBegin(t *testing.T) {
	withCluster(t, func(c *cluster) {
		for _, refusal := range []*error{&c.nacos.obstacle, &c.nacos.rehearsalErr} {
			*refusal = sdk.ErrPermanent
			_, err := c.runnerWith("new").Begin(c.t.Context(), planOf("r1", withConfig))
			c.wantError(err, sdk.ErrPermanent.Error())
			if _, err := c.runner().Get(c.t.Context(), channel); !errors.Is(err, record.ErrNoRelease) {
				t.Errorf("got %v, want no release", err)
			}
			*refusal = nil
		}
	})
}
