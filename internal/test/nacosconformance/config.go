package nacosconformance

import (
	"crypto/md5" //nolint:gosec // the protocol compares configs by md5
	"encoding/hex"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/clients/config_client"
	"github.com/nacos-group/nacos-sdk-go/v2/model"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"
)

const configGroup = "CONFORMANCE"

func md5Hex(content string) string {
	sum := md5.Sum([]byte(content)) //nolint:gosec // as above
	return hex.EncodeToString(sum[:])
}

func publishConfig(t testing.TB, c config_client.IConfigClient, group, dataID, content string) {
	t.Helper()
	ok, err := c.PublishConfig(vo.ConfigParam{DataId: dataID, Group: group, Content: content})
	if !ok || err != nil {
		t.Fatalf("publish %s: got %v, %v, want true", dataID, ok, err)
	}
}

// waitConfig waits until a query returns the content. A Nacos server may return a new content with
// a short delay.
func waitConfig(t testing.TB, c config_client.IConfigClient, group, dataID, want string) {
	t.Helper()
	awaitNoProblem(t, "content of "+dataID, func() string {
		got, err := c.GetConfig(vo.ConfigParam{DataId: dataID, Group: group})
		switch {
		case err != nil:
			return err.Error() // the library allows five queries of one key per second
		case got != want:
			return "got " + quote(got) + ", want " + quote(want)
		}
		return ""
	})
}

func quote(s string) string { return `"` + s + `"` }

func (s *suite) testConfigPublish(t *testing.T) {
	c, id := s.configClient(t, ""), s.uniqueName("publish")
	publishConfig(t, c, configGroup, id, "one: ü 世界\n")
	waitConfig(t, c, configGroup, id, "one: ü 世界\n")
	publishConfig(t, c, configGroup, id, strings.Repeat("two ", 10_000))
	waitConfig(t, s.configClient(t, ""), configGroup, id, strings.Repeat("two ", 10_000))
	if got, err := c.GetConfig(vo.ConfigParam{DataId: id, Group: "OTHER"}); got != "" || err != nil {
		t.Errorf("the same data id in another group: got %q, %v, want nothing", got, err)
	}
}

func (s *suite) testMissingConfig(t *testing.T) {
	c, id := s.configClient(t, ""), s.uniqueName("missing")
	if got, err := c.GetConfig(vo.ConfigParam{DataId: id, Group: configGroup}); got != "" || err != nil {
		t.Errorf("get: got %q, %v, want an empty content and no error", got, err)
	}
	if ok, err := c.DeleteConfig(vo.ConfigParam{DataId: id, Group: configGroup}); !ok || err != nil {
		t.Errorf("delete: got %v, %v, want true: deleting what is absent succeeds", ok, err)
	}
}

// receivedConfigs records the contents that a listener receives.
type receivedConfigs struct {
	mu       sync.Mutex
	contents []string
}

func (h *receivedConfigs) listen(t testing.TB, c config_client.IConfigClient, group, dataID string) {
	t.Helper()
	err := c.ListenConfig(vo.ConfigParam{DataId: dataID, Group: group, OnChange: func(_, _, _, data string) {
		h.mu.Lock()
		defer h.mu.Unlock()
		h.contents = append(h.contents, data)
	}})
	if err != nil {
		t.Fatalf("listen: %v", err)
	}
	// The query makes the library start its first round at once.
	if _, err := c.GetConfig(vo.ConfigParam{DataId: dataID, Group: group}); err != nil {
		t.Fatalf("get: %v", err)
	}
}

// republishDelay is the time after which a publish that did not reach the listener is followed by
// another one. This is necessary because nacos-sdk-go ignores a push that arrives while it compares
// its configs with the server, and checks again only after five minutes.
const republishDelay = 4 * time.Second

// republishSuffix is the suffix of the additional contents in between.
const republishSuffix = " (again)"

// awaitContent waits until the listener has received want as the newest content. The test has published
// want with writer. "" stands for a deletion.
func (h *receivedConfigs) awaitContent(t testing.TB, writer config_client.IConfigClient, dataID, want string) {
	t.Helper()
	next := time.Now().Add(republishDelay)
	awaitNoProblem(t, "listener", func() string {
		if time.Now().After(next) {
			next = time.Now().Add(republishDelay)
			publishConfig(t, writer, configGroup, dataID, want+republishSuffix)
			if want != "" {
				publishConfig(t, writer, configGroup, dataID, want)
			} else if ok, err := writer.DeleteConfig(vo.ConfigParam{DataId: dataID, Group: configGroup}); !ok || err != nil {
				t.Fatalf("delete: got %v, %v", ok, err)
			}
		}
		h.mu.Lock()
		defer h.mu.Unlock()
		if len(h.contents) > 0 && h.contents[len(h.contents)-1] == want {
			return ""
		}
		return "got " + strings.Join(h.contents, " | ") + ", want last " + quote(want)
	})
}

func (s *suite) testConfigListen(t *testing.T) {
	writer, reader, id := s.configClient(t, ""), s.configClient(t, ""), s.uniqueName("listen")
	var h receivedConfigs
	h.listen(t, reader, configGroup, id)
	publishConfig(t, writer, configGroup, id, "first")
	h.awaitContent(t, writer, id, "first")
	publishConfig(t, writer, configGroup, id, "second")
	h.awaitContent(t, writer, id, "second")
	if ok, err := writer.DeleteConfig(vo.ConfigParam{DataId: id, Group: configGroup}); !ok || err != nil {
		t.Fatalf("delete: got %v, %v", ok, err)
	}
	h.awaitContent(t, writer, id, "")
	publishConfig(t, writer, configGroup, id, "again")
	h.awaitContent(t, writer, id, "again")
	h.mu.Lock()
	defer h.mu.Unlock()
	reported := slices.DeleteFunc(slices.Clone(h.contents), func(content string) bool { return strings.HasSuffix(content, republishSuffix) })
	if want := []string{"first", "second", "", "again"}; !slices.Equal(slices.Compact(reported), want) {
		t.Errorf("listener: got %q, want %q", h.contents, want)
	}
}

func (s *suite) testConfigCompareAndSwap(t *testing.T) {
	c, id := s.configClient(t, ""), s.uniqueName("cas")
	swap := func(content, md5 string) (bool, error) {
		return c.PublishConfig(vo.ConfigParam{DataId: id, Group: configGroup, Content: content, CasMd5: md5})
	}
	const impossible = "00000000000000000000000000000000"
	if ok, err := swap("created", impossible); !ok || err != nil {
		t.Fatalf("create with an impossible md5: got %v, %v, want true, because the config does not exist yet", ok, err)
	}
	waitConfig(t, c, configGroup, id, "created")
	if ok, err := swap("created twice", impossible); ok || err == nil {
		t.Fatalf("create again: got %v, %v, want a refusal", ok, err)
	}
	if ok, err := swap("replaced", md5Hex("created")); !ok || err != nil {
		t.Fatalf("right md5: got %v, %v, want true", ok, err)
	}
	ok, err := swap("lost update", md5Hex("created"))
	if ok || err == nil || !strings.Contains(err.Error(), "Cas publish fail") {
		t.Fatalf("stale md5: got %v, %v, want false and an error with %q", ok, err, "Cas publish fail")
	}
	waitConfig(t, c, configGroup, id, "replaced")
	if ok, err := swap("unconditional", ""); !ok || err != nil {
		t.Fatalf("no md5: got %v, %v, want true", ok, err)
	}
}

func (s *suite) testConfigSearch(t *testing.T) {
	c, prefix := s.configClient(t, ""), s.uniqueName("search")
	for _, suffix := range []string{".a", ".b", ".c"} {
		publishConfig(t, c, configGroup, prefix+suffix, "content"+suffix)
	}
	search := func(kind, dataID string, size, total int) []string {
		page, err := c.SearchConfig(vo.SearchConfigParam{Search: kind, DataId: dataID, Group: configGroup, PageNo: 1, PageSize: size})
		if err != nil {
			t.Fatalf("search %s %s: %v", kind, dataID, err)
		}
		if pages := (total + size - 1) / size; page.TotalCount != total || page.PageNumber != 1 || page.PagesAvailable != pages {
			t.Errorf("search %s %s: got %+v, want page 1 of %d with a total of %d", kind, dataID, page, pages, total)
		}
		var ids []string
		for _, item := range page.PageItems {
			suffix := strings.TrimPrefix(item.DataId, prefix)
			ids = append(ids, suffix)
			// With Nacos 3, the list has no content.
			want := model.ConfigItem{Id: item.Id, DataId: prefix + suffix, Group: configGroup, Tenant: "public", Md5: md5Hex("content" + suffix)}
			if item != want || item.Id == "" {
				t.Errorf("search %s %s: got %+v, want %+v with an ID", kind, dataID, item, want)
			}
		}
		slices.Sort(ids)
		return ids
	}
	for _, tc := range []struct {
		kind, dataID string
		want         []string
	}{
		{"accurate", prefix + ".b", []string{".b"}},
		{"accurate", prefix, nil},
		{"blur", prefix + "*", []string{".a", ".b", ".c"}},
		{"blur", "*" + strings.TrimPrefix(prefix, "search") + ".c", []string{".c"}},
		{"blur", prefix + ".x*", nil},
	} {
		if got := search(tc.kind, tc.dataID, 10, len(tc.want)); !slices.Equal(got, tc.want) {
			t.Errorf("search %s %s: got %q, want %q", tc.kind, tc.dataID, got, tc.want)
		}
	}
	if got := search("blur", prefix+"*", 2, 3); len(got) != 2 {
		t.Errorf("search with pages of two: got %q, want two", got)
	}
}

func (s *suite) testConfigNamespaces(t *testing.T) {
	public, other, id := s.configClient(t, ""), s.configClient(t, s.Namespace), s.uniqueName("namespace")
	var h receivedConfigs
	h.listen(t, other, configGroup, id)
	publishConfig(t, public, configGroup, id, "public")
	publishConfig(t, other, configGroup, id, "other")
	h.awaitContent(t, other, id, "other")
	waitConfig(t, public, configGroup, id, "public")
	waitConfig(t, other, configGroup, id, "other")
	h.mu.Lock()
	defer h.mu.Unlock()
	if slices.Contains(h.contents, "public") {
		t.Errorf("a listener in another namespace received %q", h.contents)
	}
}

func (s *suite) testConfigNameValidation(t *testing.T) {
	c := s.configClient(t, "")
	for _, id := range []string{s.uniqueName("with space") + " x", s.uniqueName("slash") + "/x", s.uniqueName("star") + "*"} {
		if ok, _ := c.PublishConfig(vo.ConfigParam{DataId: id, Group: configGroup, Content: "x"}); ok {
			t.Errorf("publish %q: got true, want a refusal", id)
		}
	}
	id := s.uniqueName("colon") + ":a.b_c-d"
	publishConfig(t, c, configGroup, id, "x")
	waitConfig(t, c, configGroup, id, "x")
}
