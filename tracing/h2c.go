package tracing

import (
	"net"
	"net/http"
	"reflect"

	"github.com/bluegreen-go/bluegreen/internal/process/stopphase"
)

// The handler of h2c.NewHandler serves a whole HTTP/2 connection as one request, and passes the real
// requests to the handler in its exported field Handler. The middleware belongs between the two.
const h2cPackage = "golang.org/x/net/http2/h2c"

// wrapInsideH2C returns a copy of an h2c handler with wrap applied to its inner handler. It returns nil
// for other handlers.
func (t *Tracer) wrapInsideH2C(outer http.Handler, wrap func(http.Handler) http.Handler) http.Handler {
	v := reflect.Indirect(reflect.ValueOf(outer))
	if v.Kind() != reflect.Struct || v.Type().PkgPath() != h2cPackage {
		return nil
	}
	clone := reflect.New(v.Type())
	clone.Elem().Set(v)
	field := clone.Elem().FieldByName("Handler")
	if !field.CanSet() || field.Type() != reflect.TypeFor[http.Handler]() || field.IsNil() {
		return nil
	}
	field.Set(reflect.ValueOf(t.finishAtShutdown(wrap(field.Interface().(http.Handler)))))
	return clone.Interface().(http.Handler)
}

// finishAtShutdown makes a shutdown wait for the requests of a handler. [http.Server.Shutdown] does not
// know the connections of h2c.
func (t *Tracer) finishAtShutdown(next http.Handler) http.Handler {
	requests := new(stopphase.Requests)
	t.client.OnShutdown(stopphase.HTTP, "h2c", requests.Wait)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		defer requests.End()
		if isClosing := requests.Begin(); isClosing {
			w.Header().Set("Connection", "close") // HTTP/2 sends GOAWAY
		}
		next.ServeHTTP(w, r)
	})
}

// isH2CConnection reports whether r is the preface of an HTTP/2 connection, and no request.
func isH2CConnection(r *http.Request) bool { return r.Method == "PRI" && r.ProtoMajor == 2 }

// reportHiddenH2C reports an h2c handler behind other handlers when it takes a connection. The
// middleware sees none of the requests on that connection.
func (t *Tracer) reportHiddenH2C(net.Conn) {
	t.lostContexts.Add("all calls behind h2c.NewHandler, which must be the outermost handler")
}
