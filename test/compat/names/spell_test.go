//go:build unix

package names

import (
	"fmt"
	"go/types"
	"strings"
)

// speller writes types as another module's source code would.
type speller struct {
	program *program
	// inferred are the type parameters that stand for types which another module cannot name.
	inferred []string
}

func (s *speller) spell(t types.Type) string {
	switch t := t.(type) {
	case *types.Basic:
		return t.Name()
	case *types.TypeParam:
		return t.Obj().Name()
	case *types.Alias:
		if !isNameable(t.Obj()) {
			return s.spell(t.Rhs())
		}
		return s.named(t.Obj(), t.TypeArgs())
	case *types.Named:
		if !isNameable(t.Obj()) {
			return s.infer(t)
		}
		return s.named(t.Obj(), t.TypeArgs())
	case *types.Pointer:
		return "*" + s.spell(t.Elem())
	case *types.Slice:
		return "[]" + s.spell(t.Elem())
	case *types.Array:
		return fmt.Sprintf("[%d]%s", t.Len(), s.spell(t.Elem()))
	case *types.Map:
		return "map[" + s.spell(t.Key()) + "]" + s.spell(t.Elem())
	case *types.Chan:
		keyword := map[types.ChanDir]string{types.SendRecv: "chan", types.SendOnly: "chan<-", types.RecvOnly: "<-chan"}
		return keyword[t.Dir()] + " (" + s.spell(t.Elem()) + ")"
	case *types.Signature:
		return "func" + s.signature(t)
	case *types.Struct:
		return s.structure(t)
	case *types.Interface:
		return s.methodSet(t)
	}
	panic(fmt.Sprintf("cannot spell %T %v", t, t))
}

func isNameable(name *types.TypeName) bool {
	if name.Pkg() == nil {
		return true
	}
	return name.Exported() && !isInternal(name.Pkg().Path())
}

// infer returns a type parameter for a hidden type. It is comparable if that type is, because it may be the key of a map.
func (s *speller) infer(t types.Type) string {
	constraint := "any"
	if types.Comparable(t) {
		constraint = "comparable"
	}
	name := fmt.Sprintf("Hidden%d", len(s.inferred))
	s.inferred = append(s.inferred, name+" "+constraint)
	return name
}

func (s *speller) named(name *types.TypeName, arguments *types.TypeList) string {
	if arguments.Len() == 0 {
		return s.program.qualified(name)
	}
	var spelled []string
	for argument := range arguments.Types() {
		spelled = append(spelled, s.spell(argument))
	}
	return s.program.qualified(name) + "[" + strings.Join(spelled, ", ") + "]"
}

func (s *speller) signature(t *types.Signature) string {
	parameters := s.tuple(t.Params())
	if t.Variadic() {
		last := len(parameters) - 1
		parameters[last] = "..." + strings.TrimPrefix(parameters[last], "[]")
	}
	return "(" + strings.Join(parameters, ", ") + ") (" + strings.Join(s.tuple(t.Results()), ", ") + ")"
}

func (s *speller) tuple(t *types.Tuple) []string {
	var spelled []string
	for variable := range t.Variables() {
		spelled = append(spelled, s.spell(variable.Type()))
	}
	return spelled
}

func (s *speller) structure(t *types.Struct) string {
	for field := range t.Fields() {
		if !field.Exported() {
			return s.infer(t)
		}
	}
	var fields []string
	for i := range t.NumFields() {
		field := s.spell(t.Field(i).Type())
		if !t.Field(i).Embedded() {
			field = t.Field(i).Name() + " " + field
		}
		fields = append(fields, fmt.Sprintf("%s %q", field, t.Tag(i)))
	}
	return "struct{" + strings.Join(fields, "; ") + "}"
}

func (s *speller) methodSet(t *types.Interface) string {
	for method := range t.Methods() {
		if !method.Exported() {
			return s.infer(t)
		}
	}
	var methods []string
	for method := range t.Methods() {
		methods = append(methods, method.Name()+s.signature(method.Signature()))
	}
	return "interface{" + strings.Join(methods, "; ") + "}"
}
