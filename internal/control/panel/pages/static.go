package pages

import (
	"embed"
	"hash/crc32"
	"io/fs"
	"net/http"
	"strconv"
	"sync"
)

//go:embed static
var staticFiles embed.FS

// staticVersion returns a checksum of the static files. It is part of their addresses, so that a browser does not use
// the cached script of another version of the panel.
var staticVersion = sync.OnceValue(func() string {
	var sum uint32
	names, _ := fs.Glob(staticFiles, "static/*") // the pattern is valid
	for _, name := range names {
		content, _ := staticFiles.ReadFile(name) // the file is embedded
		sum = crc32.Update(sum, crc32.IEEETable, content)
	}
	return strconv.FormatUint(uint64(sum), 36)
})

// ServeStatic serves the style sheet, the scripts and the icon below /static/.
func ServeStatic(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Cache-Control", "private, max-age=3600")
	http.FileServerFS(staticFiles).ServeHTTP(w, r)
}
