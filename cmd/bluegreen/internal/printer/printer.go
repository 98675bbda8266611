// Package printer writes the output of commands: results as text, JSON or YAML, and progress. It
// also formats the values that several groups of commands print, such as certificates.
package printer

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"

	"go.yaml.in/yaml/v3"
)

// The formats of a result.
const (
	Text = "text"
	JSON = "json"
	YAML = "yaml" // with the field names of JSON
)

// Formats lists the values of --output.
var Formats = []string{Text, JSON, YAML}

// MaxListedItems is the maximum number of names or blockers in one message.
const MaxListedItems = 20

// Printer writes results to Stdout, and progress and errors to Stderr. Several goroutines may write
// at the same time.
type Printer struct {
	Stdout, Stderr io.Writer
	// Format is one of [Formats].
	Format string
	// TerminalSize returns the size of the terminal behind Stdout, or 0 if the size is unknown. It
	// is nil if Stdout is not a terminal.
	TerminalSize func() (columns, rows int)

	console *console
}

// New returns a printer of text. terminalSize may be nil.
func New(stdout, stderr io.Writer, terminalSize func() (columns, rows int)) *Printer {
	c := &console{stdout: stdout, stderr: stderr, terminalSize: terminalSize}
	return &Printer{Stdout: consoleStream{c, &c.stdout}, Stderr: consoleStream{c, &c.stderr}, Format: Text, TerminalSize: terminalSize, console: c}
}

// Printf writes a part of the result, with local times.
func (p *Printer) Printf(format string, args ...any) {
	fmt.Fprint(p.Stdout, LocalTimes(fmt.Sprintf(format, args...)))
}

// PrintDocument writes a text as it is.
func (p *Printer) PrintDocument(text string) { fmt.Fprint(p.Stdout, text) }

// Logf writes progress or a warning, with local times.
func (p *Printer) Logf(format string, args ...any) {
	fmt.Fprint(p.Stderr, LocalTimes(fmt.Sprintf(format, args...)))
}

// Logger returns a logger that writes to Stderr.
func (p *Printer) Logger() *slog.Logger { return slog.New(slog.NewTextHandler(p.Stderr, nil)) }

// IsStructured reports whether the format is JSON or YAML.
func (p *Printer) IsStructured() bool { return p.Format == JSON || p.Format == YAML }

// Encode writes one value as JSON or YAML. With --watch, a command writes several values. JSON
// decoders can read them one after the other; YAML needs a separator between documents.
func (p *Printer) Encode(v any) error {
	v = withoutSecrets(v)
	if p.Format == YAML {
		return encodeYAML(p.Stdout, v)
	}
	enc := json.NewEncoder(p.Stdout)
	enc.SetIndent("", "  ")
	return enc.Encode(v)
}

// EncodeIfStructured writes the result of a command that prints nothing as text. It returns err,
// and writes nothing, if err is not nil.
func (p *Printer) EncodeIfStructured(result any, err error) error {
	if err != nil || !p.IsStructured() {
		return err
	}
	return p.Encode(result)
}

// DiscardResults drops all output to Stdout until restore is called. No other goroutine may write
// a result during either call.
func (p *Printer) DiscardResults() (restore func()) {
	stdout := p.Stdout
	p.Stdout = io.Discard
	return func() { p.Stdout = stdout }
}

func encodeYAML(out io.Writer, v any) error {
	text, err := json.Marshal(v)
	if err != nil {
		return err
	}
	var node yaml.Node
	if err := yaml.Unmarshal(text, &node); err != nil { // JSON is valid YAML, and a node keeps the order of the fields
		return err
	}
	useBlockStyle(&node)
	var b bytes.Buffer
	b.WriteString("---\n")
	enc := yaml.NewEncoder(&b)
	enc.SetIndent(2)
	if err := enc.Encode(&node); err != nil {
		return err
	}
	_, err = out.Write(b.Bytes())
	return err
}

// useBlockStyle changes JSON style to YAML style: it uses indentation instead of braces, and quotes only
// strings that YAML would otherwise read as another type.
func useBlockStyle(n *yaml.Node) {
	if len(n.Content) > 0 {
		n.Style = 0
	}
	if n.Kind == yaml.ScalarNode && n.Tag == "!!str" {
		n.Style = 0
	}
	for _, c := range n.Content {
		useBlockStyle(c)
	}
}
