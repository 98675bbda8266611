package opentelemetry

import (
	"net/http"
	"testing"

	"github.com/gin-gonic/gin"
	"github.com/go-chi/chi/v5"
	"github.com/gorilla/mux"
	"github.com/labstack/echo/v5"
	"go.opentelemetry.io/contrib/instrumentation/net/http/otelhttp"

	"github.com/bluegreen-go/bluegreen"
	"github.com/bluegreen-go/bluegreen/internal/report/census"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

func newMux(buy http.Handler) http.Handler {
	mux := http.NewServeMux()
	mux.Handle("GET /orders/{id}", buy)
	return mux
}

func newTracedMux(buy http.Handler) http.Handler {
	mux := newMux(buy)
	// snippet: otel-mux
	handler := otelhttp.NewHandler(bluegreen.Routes(mux), "order")
	// end snippet
	return handler
}

func newNestedMux(buy http.Handler) http.Handler {
	outer := http.NewServeMux()
	outer.Handle("/", newTracedMux(buy))
	return bluegreen.Routes(outer)
}

func newGin(buy http.Handler) http.Handler {
	gin.SetMode(gin.ReleaseMode)
	engine := gin.New()
	// snippet: otel-gin
	engine.Use(func(c *gin.Context) { bluegreen.Route(c.Request.Context(), c.FullPath()) })
	// end snippet
	engine.GET("/orders/:id", gin.WrapH(buy))
	return engine
}

func newChi(buy http.Handler) http.Handler {
	router := chi.NewRouter()
	// snippet: otel-chi
	router.Use(func(next http.Handler) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			defer func() { bluegreen.Route(r.Context(), chi.RouteContext(r.Context()).RoutePattern()) }()
			next.ServeHTTP(w, r)
		})
	})
	// end snippet
	router.Use(otelhttp.NewMiddleware("order"))
	router.Route("/orders", func(orders chi.Router) { orders.Handle("/{id}", buy) })
	return router
}

func newGorilla(buy http.Handler) http.Handler {
	router := mux.NewRouter()
	// snippet: otel-gorilla
	router.Use(func(next http.Handler) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if pattern, err := mux.CurrentRoute(r).GetPathTemplate(); err == nil {
				bluegreen.Route(r.Context(), pattern)
			}
			next.ServeHTTP(w, r)
		})
	})
	// end snippet
	router.PathPrefix("/orders").Subrouter().Handle("/{id}", buy)
	return router
}

func newEcho(buy http.Handler) http.Handler {
	e := echo.New()
	// snippet: otel-echo
	e.Use(func(next echo.HandlerFunc) echo.HandlerFunc {
		return func(c *echo.Context) error {
			bluegreen.Route(c.Request().Context(), c.Path())
			return next(c)
		}
	})
	// end snippet
	e.GET("/orders/:id", echo.WrapHandler(buy))
	return e
}

var routers = map[string]struct {
	create func(http.Handler) http.Handler
	want   string
}{
	"ServeMux":        {newTracedMux, "GET /orders/{id}"},
	"nested ServeMux": {newNestedMux, "GET /orders/{id}"},
	"gin":             {newGin, "/orders/:id"},
	"chi":             {newChi, "/orders/{id}"},
	"gorilla/mux":     {newGorilla, "/orders/{id}"},
	"echo":            {newEcho, "/orders/:id"},
	"no router":       {func(buy http.Handler) http.Handler { return buy }, ""},
}

func TestRoutesAreSeenInEachOrderOfMiddleware(t *testing.T) {
	decide, traced := startOrder(t, sdk.Active).Tracer().Middleware(), otelhttp.NewMiddleware("order")
	for name, c := range routers {
		for _, panics := range []bool{false, true} {
			var trail *tracing.Trail
			router := c.create(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
				if trail = tracing.FromContext(r.Context()); panics {
					panic("bug")
				}
			}))
			for order, h := range map[string]http.Handler{"SDK first": decide(traced(router)), "otelhttp first": traced(decide(router))} {
				trail = nil
				func() {
					defer func() { _ = recover() }()
					get(h, "/orders/7")
				}()
				if got := trail.Route(); trail == nil || got != c.want {
					t.Errorf("%s, %s, panic %t: got the route %q, want %q", name, order, panics, got, c.want)
				}
			}
		}
	}
}

func TestProcessKnowsOfItsRoutesBetweenReleases(t *testing.T) {
	for name, c := range routers {
		app := startOrder(t, sdk.Idle)
		h := app.Tracer().Middleware()(otelhttp.NewHandler(c.create(http.NotFoundHandler()), "order"))
		for range 3 {
			get(h, "/orders/7")
		}
		if got, want := census.Of(app.Client().Process()).Section().(census.Census).LacksRoutes, c.want == ""; got != want {
			t.Errorf("%s: got LacksRoutes %t, want %t", name, got, want)
		}
	}
}
