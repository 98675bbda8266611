package sdk

import (
	"fmt"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
)

func FuzzNewRevisionsAgreeWithTheYAMLReader(f *testing.F) {
	old, _ := (&Index{
		APIVersion: APIVersion, Revision: 9, Channels: map[string]int64{"shop": 3, "revision": 4, "1": 5},
		Owners: map[string]string{"order": "shop"}, Lists: map[string]int64{"shop": 3},
	}).Document()
	for _, number := range []string{"9", "3", "4", "5"} {
		for _, other := range []string{"10", "010", "0", "-1", "+7", "7 # why", "99999999999999999999", "7\n  new: 1", ""} {
			f.Add(strings.Replace(old, ": "+number, ": "+other, 1))
			f.Add(strings.ReplaceAll(old, ": "+number, ": "+other))
		}
	}
	for end := range old {
		f.Add(old[:end])
	}
	before, err := ParseIndex(old)
	if err != nil {
		f.Fatal(err)
	}
	f.Fuzz(func(t *testing.T, text string) {
		want, err := ParseIndex(text)
		if got := before.withNewRevisions(old, text); got != nil && !reflect.DeepEqual(got, want) {
			t.Errorf("%q: got %+v, want %+v and %v", text, got, want, err)
		}
	})
}

func FuzzLastGoodFileKeepsEveryText(f *testing.F) {
	for _, text := range []string{"", "null", "a: \"b\"\n  c\\d\r\n", " 订单 😀\u2028\u0085\ufeff\x00\x1b\x7f\t ", "GBK \xb6\xa9"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		path := filepath.Join(t.TempDir(), "rules.yaml")
		want := &lastGoodRules{Index: text, Source: text, Documents: map[string]string{"a: b": text}, Channels: map[string]string{"1": text}}
		if err := want.write(path); err != nil {
			t.Fatal(err)
		}
		want.encoded = nil
		if got, err := readLastGood(path); !reflect.DeepEqual(got, want) {
			t.Errorf("got %+v and %v, want %+v", got, err, want)
		}
	})
}

func TestChangeOfAChannelAllocatesLittleForTheOthers(t *testing.T) {
	allocations := map[int]float64{}
	for _, count := range []int{1, 200} {
		synctest.Test(t, func(t *testing.T) {
			var channels []*Channel
			index := &Index{APIVersion: APIVersion, Revision: 1000, Channels: map[string]int64{}}
			for i := range count {
				name := fmt.Sprint("team-", i)
				channels, index.Channels[name] = append(channels, channel(withName(name, name), withRevision(1), makeIdle)), 1
			}
			w := newTestClient(t, channels...)
			client := w.start(WithLastGoodFile(filepath.Join(t.TempDir(), "rules.yaml")))
			defer w.stop()
			var texts []string
			for revision := int64(2); revision <= 12; revision++ {
				index.Revision, index.Channels["team-0"] = index.Revision+1, revision
				texts = append(texts, document(t, channel(withName("team-0", "team-0"), withRevision(revision))), document(t, index))
			}
			allocations[count] = testing.AllocsPerRun(10, func() {
				for _, id := range []string{ChannelDataID("team-0"), catalog.Index} {
					w.source.Put(id, texts[0])
					texts = texts[1:]
					synctest.Wait()
				}
				client.State()
			})
			if rules := client.Rules(); len(rules.Channels()) != count || rules.Index().Channels["team-0"] != 12 {
				t.Errorf("got %d channels and the index %v, want %d and revision 12", len(rules.Channels()), rules.Index().Channels, count)
			}
		})
	}
	if allocations[200] > 2*allocations[1] {
		t.Errorf("got these allocations by the number of channels: %v, want at most twice as many", allocations)
	}
}
