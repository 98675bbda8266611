package configclient

import (
	"encoding/json"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"
	"github.com/nacos-group/nacos-sdk-go/v2/common/http_agent"
	"github.com/nacos-group/nacos-sdk-go/v2/common/nacos_server"

	"github.com/bluegreen-go/bluegreen/internal/nacos/auth"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
)

func TestListOfLargeDocumentsOnNacos2(t *testing.T) {
	type item struct{ DataID, Content string }
	var items []item
	var want []string
	for i := range 30 {
		want = append(want, strconv.Itoa(i))
		items = append(items, item{want[i], strings.Repeat("x", maxStoredAnswerBytes/28)})
	}
	mux := http.NewServeMux()
	mux.HandleFunc("/nacos/v1/cs/configs", func(w http.ResponseWriter, r *http.Request) {
		size, _ := strconv.Atoi(r.FormValue("pageSize"))
		number, _ := strconv.Atoi(r.FormValue("pageNo"))
		pages := slices.Collect(slices.Chunk(items, size))
		_ = json.NewEncoder(w).Encode(map[string]any{"pagesAvailable": len(pages), "pageItems": pages[number-1]})
	})
	nacos2 := httptest.NewServer(mux)
	defer nacos2.Close()
	address, agent := nacos2.Listener.Addr().(*net.TCPAddr), &http_agent.HttpAgent{}
	servers := []constant.ServerConfig{{IpAddr: address.IP.String(), Port: uint64(address.Port)}}
	server, err := nacos_server.NewNacosServer(t.Context(), servers, constant.ClientConfig{}, agent, 0, "", nil)
	if err != nil {
		t.Fatal(err)
	}
	storage := &Storage{
		server: server, agent: agent, timeoutMillis: uint64(eventually.Limit.Milliseconds()),
		session: auth.NewSession(t.Context(), server, constant.ClientConfig{}, func() bool { return true }),
	}
	if got, err := storage.List(); err != nil || !slices.Equal(got, want) {
		t.Errorf("got %v, %v, want %v", got, err, want)
	}
}
