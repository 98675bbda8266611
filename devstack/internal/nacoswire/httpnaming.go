package nacoswire

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"

	"github.com/nacos-group/nacos-sdk-go/v2/model"
)

// maxWeight is the maximum weight in the HTTP API. Clients may register higher ones.
const maxWeight = 10_000

var errWeightOutOfRange = errors.New("instance format invalid: The weights range from 0.0 to 10000.0")

func serviceKeyFromRequest(r *http.Request) ServiceKey {
	return NewServiceKey(r.FormValue("namespaceId"), r.FormValue("groupName"), r.FormValue("serviceName"))
}

// applyConsoleEdit applies an edit of the console to an instance. As in Nacos, it sets weight, enabled and
// metadata together: missing parameters get their defaults, and later values of the owner for
// weight and enabled are ignored.
func (s *Server) applyConsoleEdit(r *http.Request) error {
	if err := r.ParseForm(); err != nil {
		return fmt.Errorf("parameters: %w", err)
	}
	port, err := strconv.ParseUint(r.FormValue("port"), 10, 16)
	if err != nil {
		return fmt.Errorf("port %q is not a port", r.FormValue("port"))
	}
	o := &overlay{weight: 1, enabled: true, metadata: map[string]string{}}
	if v := r.FormValue("weight"); v != "" {
		if o.weight, err = strconv.ParseFloat(v, 64); err != nil || o.weight < 0 || o.weight > maxWeight {
			return errWeightOutOfRange
		}
	}
	if v := firstFormValue(r, "enabled", "enable"); v != "" {
		if o.enabled, err = strconv.ParseBool(v); err != nil {
			return fmt.Errorf("enabled %q is not a boolean", v)
		}
	}
	if v := r.FormValue("metadata"); v != "" {
		if err := json.Unmarshal([]byte(v), &o.metadata); err != nil {
			return fmt.Errorf("metadata is not an object of strings: %w", err)
		}
	}
	cluster := firstFormValue(r, "clusterName", "cluster")
	return s.naming.replaceOverlay(serviceKeyFromRequest(r), overlayKey(r.FormValue("ip"), port, cluster), o)
}

func (s *Server) httpAdminEditInstance(w http.ResponseWriter, r *http.Request) {
	switch err := s.applyConsoleEdit(r); {
	case errors.Is(err, errNoService):
		k := serviceKeyFromRequest(r)
		data := fmt.Sprintf("service not found, namespace: %s, service: Service{namespace='%s', group='%s', name='%s', ephemeral=true, revision=0}", k.Namespace, k.Namespace, k.Group, k.Name)
		writeJSON(w, http.StatusBadRequest, adminResponse{Code: adminCodeInstanceError, Message: "instance error", Data: data})
	case errors.Is(err, errWeightOutOfRange):
		writeJSON(w, http.StatusBadRequest, adminResponse{Code: adminCodeInvalidWeight, Message: "weight error", Data: err.Error()})
	case err != nil:
		writeAdminError(w, http.StatusBadRequest, adminCodeInvalidParameter, err)
	default:
		writeAdminResult(w, "ok")
	}
}

// httpInstances returns the instances that subscribers see.
func (s *Server) httpInstances(w http.ResponseWriter, r *http.Request) {
	healthyOnly := r.FormValue("healthyOnly") == "true"
	info := s.naming.query(serviceKeyFromRequest(r), r.FormValue("clusters"), healthyOnly)
	writeJSON(w, http.StatusOK, map[string]any{
		"name": info.GroupName + groupSeparator + info.Name, "groupName": info.GroupName, "clusters": info.Clusters,
		"cacheMillis": info.CacheMillis, "hosts": info.Hosts, "lastRefTime": info.LastRefTime, "checksum": info.Checksum,
		"allIps": info.AllIPs, "reachProtectionThreshold": info.ReachProtectionThreshold, "valid": info.Valid,
	})
}

// httpAdminInstances returns all instances of one cluster, including disabled ones. Without a
// cluster in the request, it uses DEFAULT, as Nacos 3 does.
func (s *Server) httpAdminInstances(w http.ResponseWriter, r *http.Request) {
	k, cluster := serviceKeyFromRequest(r), cmp.Or(r.FormValue("clusterName"), defaultCluster)
	if s.naming.instances(k) == nil {
		writeJSON(w, http.StatusNotFound, adminResponse{Code: adminCodeServerError, Message: "server error", Data: "service " + k.nameWithGroup() + " is not found!"})
		return
	}
	all := slices.DeleteFunc(s.naming.instances(k), func(in model.Instance) bool { return in.ClusterName != cluster })
	if len(all) == 0 {
		writeJSON(w, http.StatusNotFound, adminResponse{Code: adminCodeServerError, Message: "server error", Data: "cluster " + cluster + " is not found!"})
		return
	}
	writeAdminResult(w, all)
}

// httpAdminService returns the description of a service and its clusters.
func (s *Server) httpAdminService(w http.ResponseWriter, r *http.Request) {
	k := serviceKeyFromRequest(r)
	all := s.naming.instances(k)
	if all == nil {
		text := "service not found, namespace: " + k.Namespace + ", serviceName: " + k.nameWithGroup()
		writeJSON(w, http.StatusBadRequest, adminResponse{Code: adminCodeNoService, Message: "service not exist", Data: text})
		return
	}
	clusters := map[string]any{}
	for _, in := range all {
		clusters[in.ClusterName] = map[string]any{
			"clusterName": in.ClusterName, "metadata": map[string]string{}, "hosts": nil,
			"healthChecker": map[string]string{"type": "TCP"}, "healthyCheckPort": 80, "useInstancePortForCheck": true,
		}
	}
	writeAdminResult(w, map[string]any{
		"namespaceId": k.Namespace, "groupName": k.Group, "serviceName": k.Name, "ephemeral": true, "clusterMap": clusters,
		"metadata": map[string]string{}, "protectThreshold": 0,
		"selector": map[string]string{"type": "none", "contextType": "NONE"},
	})
}

func (s *Server) httpServices(w http.ResponseWriter, r *http.Request) {
	names := s.naming.serviceNames(r.FormValue("namespaceId"), r.FormValue("groupName"))
	if names == nil {
		names = []string{}
	}
	writeJSON(w, http.StatusOK, map[string]any{
		"count": len(names), "doms": paginate(names, numberParameter(r, "pageNo", 1), numberParameter(r, "pageSize", 0)),
	})
}

func (s *Server) httpAdminServices(w http.ResponseWriter, r *http.Request) {
	names := s.naming.search(r.FormValue("namespaceId"), r.FormValue("groupNameParam"), r.FormValue("serviceNameParam"))
	no, size := numberParameter(r, "pageNo", 1), numberParameter(r, "pageSize", 100)
	items := []map[string]any{}
	for _, key := range paginate(names, no, size) {
		all := s.naming.instances(key)
		clusters, healthy := map[string]bool{}, 0
		for _, in := range all {
			clusters[in.ClusterName] = true
			if in.Healthy {
				healthy++
			}
		}
		items = append(items, map[string]any{
			"name": key.Name, "groupName": key.Group, "clusterCount": len(clusters), "ipCount": len(all),
			"healthyInstanceCount": healthy, "triggerFlag": "false",
		})
	}
	writeAdminResult(w, map[string]any{
		"totalCount": len(names), "pageNumber": no, "pagesAvailable": (len(names) + size - 1) / size, "pageItems": items,
	})
}
