package nacoswire

import (
	"errors"
	"net/http"
	"strconv"
)

// configItem is a config in a search result.
type configItem struct {
	ID          string `json:"id"`
	NamespaceID string `json:"namespaceId"`
	GroupName   string `json:"groupName"`
	DataID      string `json:"dataId"`
	MD5         string `json:"md5"`
	Type        string `json:"type"`
	AppName     string `json:"appName"`
	CreateTime  int64  `json:"createTime"` // always 0 in a search result
	ModifyTime  int64  `json:"modifyTime"` // always 0 in a search result
}

// configDetail is the answer to a query for one config.
type configDetail struct {
	configItem

	Content          string  `json:"content"`
	Desc             *string `json:"desc"`
	EncryptedDataKey string  `json:"encryptedDataKey"`
	CreateUser       *string `json:"createUser"`
	CreateIP         string  `json:"createIp"`
	ConfigTags       *string `json:"configTags"`
}

// configPage is a page of a search result.
type configPage struct {
	TotalCount     int          `json:"totalCount"`
	PageNumber     int          `json:"pageNumber"`
	PagesAvailable int          `json:"pagesAvailable"`
	PageItems      []configItem `json:"pageItems"`
}

func newConfigItem(c Config) configItem {
	return configItem{
		ID: strconv.Itoa(c.id), NamespaceID: c.Key.Namespace, GroupName: c.Key.Group, DataID: c.Key.DataID,
		MD5: c.MD5, Type: c.Type, AppName: c.App,
	}
}

func newConfigDetail(c Config) configDetail {
	d := configDetail{configItem: newConfigItem(c), Content: c.Content, CreateIP: "127.0.0.1"}
	d.CreateTime, d.ModifyTime = unixMillis(c.Modified), unixMillis(c.Modified)
	return d
}

// firstFormValue returns the first non-empty parameter. The names of a parameter differ between versions of
// the API.
func firstFormValue(r *http.Request, names ...string) string {
	for _, name := range names {
		if v := r.FormValue(name); v != "" {
			return v
		}
	}
	return ""
}

func numberParameter(r *http.Request, name string, otherwise int) int {
	n, err := strconv.Atoi(r.FormValue(name))
	if err != nil || n < 1 {
		return otherwise
	}
	return n
}

func configKeyFromRequest(r *http.Request) ConfigKey {
	return NewConfigKey(firstFormValue(r, "namespaceId", "tenant"), firstFormValue(r, "groupName", "group"), r.FormValue("dataId"))
}

func (s *Server) searchConfigs(r *http.Request) configPage {
	found := s.configs.search(configQuery{
		namespace: firstFormValue(r, "namespaceId", "tenant"), group: firstFormValue(r, "groupName", "group"),
		dataID: r.FormValue("dataId"), allowsWildcards: r.FormValue("search") != "accurate",
	})
	no, size := numberParameter(r, "pageNo", 1), numberParameter(r, "pageSize", 100)
	p := configPage{
		TotalCount: len(found), PageNumber: no, PagesAvailable: (len(found) + size - 1) / size, PageItems: []configItem{},
	}
	for _, c := range paginate(found, no, size) {
		p.PageItems = append(p.PageItems, newConfigItem(c))
	}
	return p
}

// httpGetConfig returns the content of a config. It does not support searches, which Nacos 3 offers
// only in its newer API.
func (s *Server) httpGetConfig(w http.ResponseWriter, r *http.Request) {
	if r.FormValue("search") != "" {
		s.writeGone(w, r)
		return
	}
	c, ok := s.configs.get(configKeyFromRequest(r))
	if !ok {
		http.Error(w, errNoConfig.Error(), http.StatusNotFound)
		return
	}
	w.Header().Set("Content-MD5", c.MD5)
	writeText(w, c.Content)
}

func (s *Server) httpConfigList(w http.ResponseWriter, r *http.Request) {
	writeAdminResult(w, s.searchConfigs(r))
}

var errNoContent = errors.New("content is empty")

func (s *Server) publishConfigFromForm(r *http.Request) error {
	content := r.FormValue("content")
	if content == "" {
		return errNoContent
	}
	return s.configs.publish(Config{
		Key: configKeyFromRequest(r), Content: content, Type: contentType(r.FormValue("type")), App: r.FormValue("appName"),
	}, r.Header.Get("casMd5"))
}

func (s *Server) httpPublishConfig(w http.ResponseWriter, r *http.Request) {
	switch err := s.publishConfigFromForm(r); {
	case errors.Is(err, errCASConflict):
		http.Error(w, "false", http.StatusInternalServerError)
	case errors.Is(err, errNoContent):
		s.writeStatus(w, r, http.StatusBadRequest)
	case err != nil:
		http.Error(w, err.Error(), http.StatusBadRequest)
	default:
		writeText(w, "true")
	}
}

func (s *Server) httpRemoveConfig(w http.ResponseWriter, r *http.Request) {
	s.configs.remove(configKeyFromRequest(r))
	writeText(w, "true")
}

func (s *Server) httpAdminConfig(w http.ResponseWriter, r *http.Request) {
	c, ok := s.configs.get(configKeyFromRequest(r))
	if !ok {
		writeJSON(w, http.StatusNotFound, adminResponse{Code: adminCodeNotFound, Message: "resource not found", Data: "Config not exist, please publish Config first."})
		return
	}
	writeAdminResult(w, newConfigDetail(c))
}

func (s *Server) httpAdminPublish(w http.ResponseWriter, r *http.Request) {
	switch err := s.publishConfigFromForm(r); {
	case errors.Is(err, errCASConflict):
		writeJSON(w, http.StatusInternalServerError, adminResponse{Code: adminCodeConflict, Message: "resource conflict", Data: err.Error()})
	case errors.Is(err, errNoContent):
		writeJSON(w, http.StatusBadRequest, adminResponse{Code: adminCodeInvalidParameter, Message: "parameter missing", Data: "Required parameter 'content' type String is not present"})
	case err != nil:
		writeAdminError(w, http.StatusBadRequest, adminCodeInvalidParameter, err)
	default:
		writeAdminResult(w, true)
	}
}

func (s *Server) httpAdminRemove(w http.ResponseWriter, r *http.Request) {
	s.configs.remove(configKeyFromRequest(r))
	writeAdminResult(w, true)
}

// writeNoBeta answers each query for a beta release, which this server does not have.
func writeNoBeta(w http.ResponseWriter, _ *http.Request) {
	writeJSON(w, http.StatusNotFound, adminResponse{Code: adminCodeNotFound, Message: "resource not found", Data: "Config is not in beta."})
}
