// Package filled makes messages and records in which every field has a different value, and compares the two. So a
// test notices a field that a conversion forgets or mixes up with another one.
package filled

import (
	"fmt"
	"reflect"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/timestamppb"
)

// Message sets every field of a message and of the messages inside it; lists get two elements.
func Message(m proto.Message) { (&filler{}).message(m.ProtoReflect()) }

// Record sets every field of the struct that it is given a pointer to, and of those inside it; lists get two elements.
func Record(pointer any) { (&filler{}).record(reflect.ValueOf(pointer).Elem(), "") }

// filler numbers the values. All numbers have the same number of digits, so that texts sort in the order in which
// they were made.
type filler struct{ n int }

func (f *filler) next() int {
	f.n++
	return 1000 + f.n
}

func (f *filler) message(m protoreflect.Message) {
	fields := m.Descriptor().Fields()
	for i := range fields.Len() {
		field := fields.Get(i)
		switch {
		case field.IsMap():
			key := protoreflect.ValueOfString(fmt.Sprint("key ", f.next())).MapKey()
			m.Mutable(field).Map().Set(key, f.value(field.MapValue(), m.NewField(field).Map().NewValue))
		case field.IsList():
			list := m.Mutable(field).List()
			for range 2 {
				list.Append(f.value(field, list.NewElement))
			}
		default:
			m.Set(field, f.value(field, func() protoreflect.Value { return m.NewField(field) }))
		}
	}
}

func (f *filler) value(field protoreflect.FieldDescriptor, empty func() protoreflect.Value) protoreflect.Value {
	n := f.next()
	switch field.Kind() {
	case protoreflect.BoolKind:
		return protoreflect.ValueOfBool(true)
	case protoreflect.EnumKind:
		values := field.Enum().Values()
		return protoreflect.ValueOfEnum(values.Get(values.Len() - 1).Number())
	case protoreflect.StringKind:
		return protoreflect.ValueOfString(fmt.Sprintf("%s %d", field.Name(), n))
	case protoreflect.BytesKind:
		return protoreflect.ValueOfBytes(fmt.Appendf(nil, "%s %d", field.Name(), n))
	case protoreflect.Int32Kind:
		return protoreflect.ValueOfInt32(int32(n))
	case protoreflect.Int64Kind:
		return protoreflect.ValueOfInt64(int64(n))
	case protoreflect.Uint64Kind:
		return protoreflect.ValueOfUint64(uint64(n))
	case protoreflect.Uint32Kind:
		return protoreflect.ValueOfUint32(uint32(n))
	case protoreflect.MessageKind:
		value := empty()
		if at, ok := value.Message().Interface().(*timestamppb.Timestamp); ok {
			at.Seconds = int64(n)
			return value
		}
		f.message(value.Message())
		return value
	default:
		panic("filled does not know the kind of " + string(field.FullName()))
	}
}

func (f *filler) record(v reflect.Value, name string) {
	switch v.Kind() {
	case reflect.String:
		v.SetString(fmt.Sprintf("%s %d", name, f.next()))
	case reflect.Bool:
		v.SetBool(true)
	case reflect.Uint8:
		v.SetUint(1) // the first named value of every enumeration
	case reflect.Uint32, reflect.Uint64:
		v.SetUint(uint64(f.next()))
	case reflect.Int64:
		v.SetInt(int64(f.next()))
	case reflect.Struct:
		for i := range v.NumField() {
			if field := v.Type().Field(i); field.IsExported() || field.Anonymous {
				f.record(v.Field(i), field.Name)
			}
		}
	case reflect.Array:
		for i := range v.Len() {
			f.record(v.Index(i), name)
		}
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		f.record(v.Elem(), name)
	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 2, 2))
		for i := range v.Len() {
			f.record(v.Index(i), name)
		}
	default:
		panic("filled does not know " + v.Type().String())
	}
}

// Names maps fields of a message to their names in the record. A field needs an entry only if the names differ by
// more than case, underscores and a unit at the end. Other marks a field that is not compared.
type Names map[string]string

// Other marks a field that the record has in another form.
const Other = "-"

// Differences lists the fields of a message that a record does not have, or has with another value.
func Differences(m proto.Message, record any, names Names) []string {
	var found []string
	v := reflect.Indirect(reflect.ValueOf(record))
	fields := m.ProtoReflect().Descriptor().Fields()
	for i := range fields.Len() {
		field := fields.Get(i)
		name := string(field.Name())
		if names[name] == Other {
			continue
		}
		in := counterpart(v, name, names[name])
		value := m.ProtoReflect().Get(field)
		switch {
		case !in.IsValid():
			found = append(found, name+" has no counterpart")
		case !same(field, value, in, names):
			found = append(found, fmt.Sprintf("%s is %v in the message and %v in the record", name, value, in))
		}
	}
	return found
}

// counterpart returns the field of a record that corresponds to a field of a message.
func counterpart(v reflect.Value, name, renamed string) reflect.Value {
	if renamed != "" {
		return v.FieldByName(renamed)
	}
	for _, suffix := range []string{"", "_ms", "_at"} {
		plain := strings.ReplaceAll(strings.TrimSuffix(name, suffix), "_", "")
		if in := v.FieldByNameFunc(func(s string) bool { return strings.EqualFold(s, plain) }); in.IsValid() {
			return in
		}
	}
	return reflect.Value{}
}

func same(field protoreflect.FieldDescriptor, value protoreflect.Value, in reflect.Value, names Names) bool {
	switch {
	case field.IsMap():
		return value.Map().Len() == in.Len()
	case field.IsList():
		if in.Kind() != reflect.Slice || in.Len() != value.List().Len() {
			return false
		}
		for i := range in.Len() {
			if !equal(field, value.List().Get(i), in.Index(i), names) {
				return false
			}
		}
		return true
	}
	return equal(field, value, in, names)
}

func equal(field protoreflect.FieldDescriptor, value protoreflect.Value, in reflect.Value, names Names) bool {
	if field.Kind() == protoreflect.MessageKind {
		if at, ok := value.Message().Interface().(*timestamppb.Timestamp); ok && in.Kind() == reflect.Int64 {
			return at.AsTime().UnixMilli() == in.Int()
		}
		return (in.Kind() != reflect.Pointer || !in.IsNil()) && len(Differences(value.Message().Interface(), in.Interface(), names)) == 0
	}
	if in.CanUint() {
		return fmt.Sprint(value.Interface()) == fmt.Sprint(in.Uint())
	}
	if in.CanInt() {
		return fmt.Sprint(value.Interface()) == fmt.Sprint(in.Int())
	}
	if field.Kind() == protoreflect.BytesKind {
		return fmt.Sprintf("%x", value.Bytes()) == fmt.Sprintf("%x", in.Interface())
	}
	return fmt.Sprint(value.Interface()) == fmt.Sprint(in.Interface())
}
