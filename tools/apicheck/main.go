// Command apicheck prints the documented Go names of an old tree of this module that a new tree has lost or changed.
//
//	apicheck OLD NEW LIST
//
// A type may move to another package, also an internal one, if an alias keeps its old name. An internal type
// needs no alias, because no program can import it. The usual tool, apidiff, reports each such move as incompatible.
package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"log"
	"maps"
	"os"
	"os/exec"
	"path"
	"slices"
	"strings"
)

func main() {
	if len(os.Args) != 4 {
		log.Fatal("usage: apicheck OLD NEW LIST")
	}
	list, err := os.ReadFile(os.Args[3]) //nolint:gosec // the developer names the file
	if err != nil {
		log.Fatal("cannot read the list of names")
	}
	if lost := compare(load(os.Args[1]), load(os.Args[2]), parseList(modulePath, string(list))); len(lost) > 0 {
		fmt.Fprintln(os.Stdout, strings.Join(lost, "\n"))
		os.Exit(1)
	}
}

const modulePath = "github.com/bluegreen-go/bluegreen"

// parseList returns the packages of a list such as documented.txt, and its names in the form "import/path.Type.Field".
// The promise of a field or a method includes its type.
func parseList(module, list string) map[string]bool {
	promised := map[string]bool{}
	for line := range strings.Lines(list) {
		if words := strings.Fields(line); len(words) == 2 {
			pkg := path.Join(module, words[0])
			owner, _, _ := strings.Cut(words[1], ".")
			promised[pkg], promised[pkg+"."+owner], promised[pkg+"."+words[1]] = true, true, true
		}
	}
	return promised
}

// compare returns one line for each incompatible change of a promised name.
func compare(before, after map[string]*types.Package, promised map[string]bool) []string {
	c := comparison{old: before, new: after, became: map[*types.TypeName]types.Type{}}
	c.run()
	return slices.DeleteFunc(c.lost, func(line string) bool {
		name, _, _ := strings.Cut(line, ": ")
		return !promised[name]
	})
}

// load returns the importable packages of the module in dir, by path.
func load(dir string) map[string]*types.Package {
	cmd := exec.Command("go", "list", "-export", "-deps", "-json=ImportPath,Name,Export,DepOnly", "./...")
	cmd.Dir, cmd.Stderr = dir, os.Stderr
	out, err := cmd.Output()
	if err != nil {
		log.Fatal("a tree does not build")
	}
	exports := map[string]string{}
	var public []string
	for dec := json.NewDecoder(bytes.NewReader(out)); dec.More(); {
		var p struct {
			ImportPath, Name, Export string
			DepOnly                  bool
		}
		if err := dec.Decode(&p); err != nil {
			log.Fatal(err)
		}
		exports[p.ImportPath] = p.Export
		if !p.DepOnly && p.Name != "main" && p.Export != "" && !isInternal(p.ImportPath) {
			public = append(public, p.ImportPath)
		}
	}
	from := importer.ForCompiler(token.NewFileSet(), "gc", func(path string) (io.ReadCloser, error) { return os.Open(exports[path]) })
	packages := map[string]*types.Package{}
	for _, path := range public {
		if packages[path], err = from.Import(path); err != nil {
			log.Fatal(err)
		}
	}
	return packages
}

type comparison struct {
	old, new map[string]*types.Package
	became   map[*types.TypeName]types.Type // an old defined type, and the type that its name means now
	lost     []string
}

func (c *comparison) lose(format string, args ...any) {
	c.lost = append(c.lost, fmt.Sprintf(format, args...))
}

func (c *comparison) run() {
	var pairs [][2]types.Object
	for _, path := range slices.Sorted(maps.Keys(c.old)) {
		if c.new[path] == nil {
			c.lose("%s: package removed", path)
			continue
		}
		for _, name := range c.old[path].Scope().Names() {
			was, is := c.old[path].Scope().Lookup(name), c.new[path].Scope().Lookup(name)
			switch {
			case !was.Exported():
			case is == nil:
				c.lose("%s.%s: removed", path, name)
			default:
				pairs = append(pairs, [2]types.Object{was, is})
				if named, ok := types.Unalias(was.Type()).(*types.Named); ok && isType(was) && isType(is) && c.became[named.Obj()] == nil {
					c.became[named.Obj()] = types.Unalias(is.Type())
				}
			}
		}
	}
	for _, pair := range pairs {
		c.compareObject(pair[0], pair[1])
	}
}

func isInternal(importPath string) bool { return strings.Contains(importPath+"/", "/internal/") }

func isType(o types.Object) bool { _, ok := o.(*types.TypeName); return ok }

func (c *comparison) compareObject(was, is types.Object) {
	name := was.Pkg().Path() + "." + was.Name()
	defines := isType(was) && !was.(*types.TypeName).IsAlias()
	if fmt.Sprintf("%T", was) != fmt.Sprintf("%T", is) || !defines && !c.isSame(was.Type(), is.Type()) {
		c.lose("%s: changed from %s to %s", name, was, is)
		return
	}
	if k, ok := was.(*types.Const); ok && k.Val().ExactString() != is.(*types.Const).Val().ExactString() {
		c.lose("%s: value changed from %s to %s", name, k.Val(), is.(*types.Const).Val())
	}
	if isType(was) {
		c.compareMembers(name, was.Type(), is.Type())
	}
}

// compareMembers compares fields, methods and the underlying type.
func (c *comparison) compareMembers(name string, was, is types.Type) {
	if types.Comparable(was) && !types.Comparable(is) {
		c.lose("%s: no longer comparable", name)
	}
	member := func(of types.Type, m types.Object) {
		now, _, _ := types.LookupFieldOrMethod(of, false, nil, m.Name())
		if m.Exported() && (now == nil || !c.isSame(m.Type(), now.Type())) {
			c.lose("%s.%s: removed or changed", name, m.Name())
		}
	}
	for m := range types.NewMethodSet(was).Methods() {
		member(is, m.Obj())
	}
	switch u := was.Underlying().(type) {
	case *types.Struct:
		for f := range u.Fields() {
			member(is, f)
		}
	case *types.Interface:
		sealed := slices.ContainsFunc(slices.Collect(u.Methods()), func(m *types.Func) bool { return !m.Exported() })
		if now, ok := is.Underlying().(*types.Interface); !ok || !sealed && now.NumMethods() > u.NumMethods() {
			c.lose("%s: implementations no longer fit", name)
		}
		return
	default:
		if !c.isSame(u, is.Underlying()) {
			c.lose("%s: changed from %s to %s", name, u, is.Underlying())
		}
	}
	for m := range types.NewMethodSet(types.NewPointer(was)).Methods() {
		if types.NewMethodSet(was).Lookup(m.Obj().Pkg(), m.Obj().Name()) == nil {
			member(types.NewPointer(is), m.Obj())
		}
	}
}

// isSame reports whether a type of the old tree and one of the new tree mean the same to a program.
func (c *comparison) isSame(was, is types.Type) bool {
	was, is = types.Unalias(was), types.Unalias(is)
	switch a := was.(type) {
	case *types.Named:
		b, ok := is.(*types.Named)
		if !ok || !c.areSame(slices.Collect(a.TypeArgs().Types()), slices.Collect(b.TypeArgs().Types())) {
			return false
		}
		if now, known := c.became[a.Obj()].(*types.Named); known {
			return now.Obj() == b.Obj()
		}
		if pkg := a.Obj().Pkg(); pkg != nil && isInternal(pkg.Path()) {
			return a.Obj().Name() == b.Obj().Name()
		}
		return a.Origin().String() == b.Origin().String() || !a.Obj().Exported() && !b.Obj().Exported()
	case *types.Signature:
		b, ok := is.(*types.Signature)
		return ok && a.Variadic() == b.Variadic() && c.areSame(tuple(a.Params()), tuple(b.Params())) && c.areSame(tuple(a.Results()), tuple(b.Results()))
	case *types.Map:
		b, ok := is.(*types.Map)
		return ok && c.isSame(a.Key(), b.Key()) && c.isSame(a.Elem(), b.Elem())
	case *types.Array:
		b, ok := is.(*types.Array)
		return ok && a.Len() == b.Len() && c.isSame(a.Elem(), b.Elem())
	case *types.Chan:
		b, ok := is.(*types.Chan)
		return ok && a.Dir() == b.Dir() && c.isSame(a.Elem(), b.Elem())
	case *types.Pointer:
		b, ok := is.(*types.Pointer)
		return ok && c.isSame(a.Elem(), b.Elem())
	case *types.Slice:
		b, ok := is.(*types.Slice)
		return ok && c.isSame(a.Elem(), b.Elem())
	case *types.TypeParam:
		b, ok := is.(*types.TypeParam)
		return ok && a.Index() == b.Index()
	}
	return was.String() == is.String()
}

func (c *comparison) areSame(was, is []types.Type) bool { return slices.EqualFunc(was, is, c.isSame) }

func tuple(t *types.Tuple) (list []types.Type) {
	for v := range t.Variables() {
		list = append(list, v.Type())
	}
	return list
}
