package input

import (
	"path/filepath"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/configfile"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/internal/input/text"
)

// maxConfigFileSize limits the content of a configuration document, in bytes.
const maxConfigFileSize = 1 << 20

// ReadConfigFiles reads and checks the files that the stages name, and sets [Stage.ConfigFiles].
// Relative paths begin at dir.
func ReadConfigFiles(dir string, stages []*Stage) error {
	contents := map[string]string{} // all stages get the same bytes
	for _, s := range stages {
		s.ConfigFiles = contents
		for _, c := range s.Config {
			name := c.File
			if !filepath.IsAbs(name) {
				name = filepath.Join(dir, name)
			}
			if contents[c.File] == "" {
				raw, err := text.ReadBytes(name, maxConfigFileSize)
				if err != nil {
					return err
				}
				contents[c.File] = string(raw)
			}
			if err := configfile.Check(c.Type, contents[c.File]); err != nil {
				return exit.Usagef("%s: %w", name, err)
			}
		}
	}
	return nil
}
