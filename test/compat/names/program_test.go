//go:build unix

package names

import (
	"fmt"
	"go/constant"
	"go/types"
	"maps"
	"slices"
	"strings"
)

// use is one line of the generated program. It compiles only if a name still has one of its released properties.
type use struct {
	subject string // such as "fsm.State.Index: type"
	code    string
}

// program collects the uses of released names.
type program struct {
	imports map[string]string // local names by import path
	uses    []use
	helpers int // number of generic functions that were declared
}

func generate(packages []*types.Package) *program {
	p := &program{imports: map[string]string{}}
	for _, pkg := range packages {
		for _, name := range pkg.Scope().Names() {
			if object := pkg.Scope().Lookup(name); object.Exported() {
				p.useObject(object)
			}
		}
	}
	return p
}

// source returns the program. The compiler reports the position of a use as "uses:N", where N is its index plus one.
func (p *program) source() string {
	var b strings.Builder
	b.WriteString("package uses\n")
	for _, path := range slices.Sorted(maps.Keys(p.imports)) {
		fmt.Fprintf(&b, "import %s %q\n", p.imports[path], path)
	}
	b.WriteString("//line uses:1\n")
	for _, u := range p.uses {
		b.WriteString(u.code + "\n")
	}
	return b.String()
}

func (p *program) add(subject, format string, args ...any) {
	p.uses = append(p.uses, use{subject, fmt.Sprintf(format, args...)})
}

// qualified returns the name by which the program refers to a top-level object.
func (p *program) qualified(object types.Object) string {
	if object.Pkg() == nil {
		return object.Name()
	}
	path := object.Pkg().Path()
	if p.imports[path] == "" {
		p.imports[path] = fmt.Sprintf("%s_%d", object.Pkg().Name(), len(p.imports))
	}
	return p.imports[path] + "." + object.Name()
}

func (p *program) useObject(object types.Object) {
	subject := strings.TrimPrefix(object.Pkg().Path(), module+"/") + "." + object.Name()
	name := p.qualified(object)
	switch object := object.(type) {
	case *types.Const:
		p.useConstant(subject, name, object)
	case *types.Var:
		p.useAs(subject, "", "&"+name, types.NewPointer(object.Type()))
	case *types.Func:
		p.useFunction(subject, name, object.Signature())
	case *types.TypeName:
		p.useType(subject, name, object.Type())
	}
}

func (p *program) useConstant(subject, name string, c *types.Const) {
	basic, isBasic := c.Type().(*types.Basic)
	if isBasic && basic.Info()&types.IsUntyped != 0 {
		p.add(subject+": type", "func _() { type other %s; const _ other = %s }", types.Default(basic), name)
	} else {
		p.useAs(subject, "", "new("+name+")", types.NewPointer(c.Type()))
	}
	value := c.Val().ExactString()
	if c.Val().Kind() == constant.Float {
		value = "1.0*" + value // the exact form is a fraction
	}
	// The compiler rejects a map literal that has the key false twice.
	p.add(subject+": value", "var _ = map[bool]int{false: 0, %s == %s: 1}", name, value)
}

func (p *program) useFunction(subject, name string, signature *types.Signature) {
	scope, arguments := p.typeParameters(signature.TypeParams())
	p.useAs(subject, scope+"()", name+arguments, signature)
}

func (p *program) useType(subject, name string, t types.Type) {
	var scope, arguments string
	if named, ok := t.(*types.Named); ok {
		scope, arguments = p.typeParameters(named.TypeParams())
	}
	name += arguments
	scope += "(v " + name + ")"
	p.add(subject+": type", "func _%s {}", scope)
	if types.Comparable(t) {
		p.add(subject+": comparable", "func _%s { _ = v == v }", scope)
	}
	switch underlying := t.Underlying().(type) {
	case *types.Struct:
		p.useFields(subject, scope, t, underlying)
	case *types.Interface:
		p.useInterface(subject, scope, underlying)
	default:
		if spelled, ok := p.spellExactly(underlying); ok {
			p.add(subject+": underlying type", "func _%s { _ = (*%s)(&v) }", scope, spelled)
		}
	}
	p.useMethods(subject, scope, name, t)
}

// useFields uses the exported fields of a struct, including those that are promoted from embedded structs.
func (p *program) useFields(subject, scope string, outer types.Type, inner *types.Struct) {
	for field := range inner.Fields() {
		selected, _, _ := types.LookupFieldOrMethod(outer, true, field.Pkg(), field.Name())
		if field.Exported() && selected == field {
			p.useAs(subject+"."+field.Name(), scope, "&v."+field.Name(), types.NewPointer(field.Type()))
		}
		if embedded, ok := field.Type().Underlying().(*types.Struct); ok && field.Embedded() {
			p.useFields(subject, scope, outer, embedded)
		}
	}
}

// useInterface checks that an implementation of the released interface still implements it.
func (p *program) useInterface(subject, scope string, released *types.Interface) {
	if spelled, ok := p.spellExactly(released); ok {
		p.add(subject+": implementations", "func _%s { v = (%s)(nil) }", scope, spelled)
	}
}

func (p *program) useMethods(subject, scope, name string, t types.Type) {
	receiver := t
	if !types.IsInterface(t) {
		receiver = types.NewPointer(t)
	}
	ofValues := types.NewMethodSet(t)
	for method := range types.NewMethodSet(receiver).Methods() {
		if !method.Obj().Exported() {
			continue
		}
		selector := "." + method.Obj().Name()
		p.useAs(subject+selector, scope, "v"+selector, method.Type())
		if ofValues.Lookup(nil, method.Obj().Name()) != nil {
			p.add(subject+selector+": value receiver", "func _%s { _ = %s }", scope, name+selector)
		}
	}
}

// useAs checks that an expression has a type. scope has the type parameters and parameters that the expression refers to.
//
// Other programs cannot name internal or unexported types. In their place the check has type parameters that the compiler
// infers, so that the rest of the type is still compared.
func (p *program) useAs(subject, scope, expression string, t types.Type) {
	if scope == "" {
		scope = "()"
	}
	s := speller{program: p}
	spelled := s.spell(t)
	if len(s.inferred) == 0 {
		p.add(subject+": type", "func _%s { var _ %s = %s }", scope, spelled, expression)
		return
	}
	p.helpers++
	helper := fmt.Sprintf("infer%d", p.helpers)
	p.add(subject+": type", "func %s[%s](%s) {}; func _%s { %s(%s) }", helper, strings.Join(s.inferred, ", "), spelled, scope, helper, expression)
}

// spellExactly returns a type as source code, or false if other programs cannot name a part of it.
func (p *program) spellExactly(t types.Type) (string, bool) {
	imports := maps.Clone(p.imports)
	s := speller{program: p}
	spelled := s.spell(t)
	if len(s.inferred) > 0 {
		p.imports = imports // an unused import would not compile
		return "", false
	}
	return spelled, true
}

// typeParameters returns a list such as "[K comparable, V any]" and its arguments, "[K, V]". Both are empty without parameters.
func (p *program) typeParameters(list *types.TypeParamList) (declaration, arguments string) {
	if list.Len() == 0 {
		return "", ""
	}
	s := speller{program: p}
	var declared, names []string
	for parameter := range list.TypeParams() {
		names = append(names, parameter.Obj().Name())
		declared = append(declared, parameter.Obj().Name()+" "+s.spell(parameter.Constraint()))
	}
	return "[" + strings.Join(declared, ", ") + "]", "[" + strings.Join(names, ", ") + "]"
}
