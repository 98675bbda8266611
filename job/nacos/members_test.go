package nacos

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/nacos-group/nacos-sdk-go/v2/model"

	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/nacos/naming"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/test/coordtest"
	"github.com/bluegreen-go/bluegreen/job"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

func TestOpenRejectsInvalidConfig(t *testing.T) {
	if _, err := Open(nacos.Config{}); err == nil {
		t.Error("no address is accepted")
	}
}

func TestOpenAcceptsAMissingCacheDirectory(t *testing.T) {
	c, err := Open(nacos.Config{Address: devstack.RunT(t).Addr(), CacheDir: filepath.Join(t.TempDir(), "missing")})
	if err == nil {
		err = c.Close(t.Context())
	}
	if err != nil {
		t.Error(err)
	}
}

func TestGroup(t *testing.T) {
	for rules, want := range map[string]string{
		"": "BLUE_GREEN_JOB", sdk.Group: "BLUE_GREEN_JOB", "SHOP": "SHOP_JOB", Group: Group, "SHOP_JOB": "SHOP_JOB",
	} {
		if got := jobGroupName(rules); got != want {
			t.Errorf("rules in %q: claims in %q, want %q", rules, got, want)
		}
	}
}

// TestWritesNothingToRulesGroup checks that the coordinator writes nothing to the group of the rules,
// although the configuration names that group.
func TestWritesNothingToRulesGroup(t *testing.T) {
	srv := devstack.RunT(t)
	cfg, ctx := testConfig(t, srv), testContext(t)
	cfg.Group = sdk.Group
	c := open(t, cfg)
	if err := c.Publish(ctx, "claim", "mine", ""); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Join(ctx, "settle", job.Member{ID: "a"}); err != nil {
		t.Fatal(err)
	}
	if got, _ := srv.Config(Group, "claim"); got != "mine" {
		t.Errorf("claim in %s = %q", Group, got)
	}
	for _, id := range []string{"claim", catalog.SelfTest} {
		if _, there := srv.Config(sdk.Group, id); there {
			t.Errorf("%s is in %s", id, sdk.Group)
		}
	}
	if got := srv.Services(sdk.Group); len(got) != 0 {
		t.Errorf("services %v in %s", got, sdk.Group)
	}
}

func TestLongMetadataIsTruncated(t *testing.T) {
	srv := devstack.RunT(t)
	c, ctx := open(t, testConfig(t, srv)), testContext(t)
	long := strings.Repeat("é", 1000)
	m := job.Member{ID: strings.Repeat("i", 200), Color: sdk.Green, Version: long, Host: long, Definition: strings.Repeat("d", 300)}
	if _, err := c.Join(ctx, "settle", m); err != nil {
		t.Fatal(err)
	}
	members, err := c.Members(ctx, "settle")
	if err != nil || len(members) != 1 {
		t.Fatalf("members = %v, %v", members, err)
	}
	got := members[0]
	for _, text := range []string{got.Version, got.Host} {
		if cut, ok := strings.CutSuffix(text, "…"); !ok || !strings.HasPrefix(long, cut) || len(cut) < maxTextBytes-5 {
			t.Errorf("%q is not the beginning of a long text", text)
		}
	}
	if got.Version, got.Host = long, long; got != m {
		t.Errorf("got %+v, want %+v", got, m)
	}
	for _, m := range []job.Member{{ID: "x", Definition: long + long}, {Host: "has no ID"}} {
		if _, err := c.Join(ctx, "settle", m); err == nil {
			t.Errorf("%.20v is accepted", m)
		}
	}
	if members, err := c.Members(ctx, "settle"); err != nil || len(members) != 1 {
		t.Errorf("members = %v, %v, want the first one still", members, err)
	}
}

// TestTwoMembersWithSameAddress covers two processes on the same host that get the same port from their IDs.
func TestTwoMembersWithSameAddress(t *testing.T) {
	srv := devstack.RunT(t)
	const first, second = "process-118", "process-408"
	if a, b := naming.Port(first, 1), naming.Port(second, 1); a != b {
		t.Fatalf("ports %d and %d, want two IDs with the same", a, b)
	}
	coordtest.CheckSharedMemberList(t, open(t, testConfig(t, srv)), open(t, testConfig(t, srv)), job.Member{ID: first}, job.Member{ID: second})
}

func TestJobs(t *testing.T) {
	srv := devstack.RunT(t)
	c, other, ctx := open(t, testConfig(t, srv)), open(t, testConfig(t, srv)), testContext(t)
	jobs := func(want ...string) {
		t.Helper()
		if got, err := c.Jobs(ctx); err != nil || !slices.Equal(got, want) {
			t.Errorf("jobs = %v, %v, want %v", got, err, want)
		}
	}
	jobs()
	leave, err := other.Join(ctx, "settle", job.Member{ID: "a"})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := c.Join(ctx, "bill", job.Member{ID: "b"}); err != nil {
		t.Fatal(err)
	}
	jobs("bill", "settle")
	client, err := c.namingClient.Get(ctx)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := client.RegisterInstance("no job", Group, model.Instance{Ip: "127.0.0.1", Port: 1, Enable: true, Ephemeral: true}); err != nil {
		t.Fatal(err)
	}
	if err := leave(ctx); err != nil {
		t.Fatal(err)
	}
	jobs("bill")
}
