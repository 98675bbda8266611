package given

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
)

// Set has the commands that a runner was given. The zero value is an empty set in memory. Its methods are safe for
// concurrent use.
type Set struct {
	stateDir string // has an empty file for each added command; "": none
	workDir  string // has plans and templates; "": none, or it has been searched

	mu        sync.Mutex
	ids       map[string]bool
	templates []template
}

// OnHost returns the commands of this user on this host. The set keeps the hashes of added commands in bluegreen/commands
// below $XDG_STATE_HOME, which is ~/.local/state by default. It also has the commands of the plans and templates in the
// working directory, which it reads when it first lacks a command.
func OnHost() *Set {
	s := &Set{workDir: "."}
	if state := os.Getenv("XDG_STATE_HOME"); filepath.IsAbs(state) {
		s.stateDir = filepath.Join(state, "bluegreen", "commands")
	} else if home, err := os.UserHomeDir(); err == nil {
		s.stateDir = filepath.Join(home, ".local", "state", "bluegreen", "commands")
	}
	return s
}

// Add adds commands. An error means that the host cannot remember them; the set has them anyway.
func (s *Set) Add(commands ...Command) (err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ids == nil {
		s.ids = map[string]bool{}
	}
	for _, c := range commands {
		if s.ids[c.ID()] = true; s.stateDir != "" && err == nil {
			err = s.remember(c)
		}
	}
	return err
}

func (s *Set) remember(c Command) error {
	err := os.MkdirAll(s.stateDir, 0o700)
	if err == nil {
		err = os.WriteFile(filepath.Join(s.stateDir, c.ID()), nil, 0o600)
	}
	if err != nil {
		return fmt.Errorf("this host cannot remember the commands of the plan, so later runners need its file: %w", err)
	}
	return nil
}

// AddFile adds the commands of a plan or a template, for as long as the set lives.
func (s *Set) AddFile(text string) error {
	t, isPlan := parseTemplate("the plan file", text)
	if !isPlan {
		return errors.New("the file is neither a plan nor the template of one")
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.templates = append(s.templates, t)
	return nil
}

// Missing returns those of the commands that the set lacks. A nil set lacks all.
func (s *Set) Missing(commands []Command) []Command {
	if s == nil {
		return commands
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(commands), s.has)
}

func (s *Set) has(c Command) bool {
	if s.ids[c.ID()] {
		return true
	}
	if s.stateDir != "" { // another process may have added it
		if _, err := os.Stat(filepath.Join(s.stateDir, c.ID())); err == nil {
			return true
		}
	}
	if s.workDir != "" {
		s.templates, s.workDir = append(s.templates, readTemplates(s.workDir)...), ""
	}
	return slices.ContainsFunc(s.templates, func(t template) bool { return t.has(c) })
}
