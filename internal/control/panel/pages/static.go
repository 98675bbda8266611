package pages

import (
	"embed"
	"net/http"
)

//go:embed static
var staticFiles embed.FS

// ServeStatic serves the style sheet, the script and the icon below /static/.
func ServeStatic(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Cache-Control", "private, max-age=3600")
	http.FileServerFS(staticFiles).ServeHTTP(w, r)
}
