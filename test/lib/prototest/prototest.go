// Package prototest compares Protobuf messages with what a test expects, written in the text format.
package prototest

import (
	"fmt"
	"testing"

	"google.golang.org/protobuf/encoding/prototext"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// Equal fails the test if got differs from the expected message. fmt.Sprintf makes its text from format and args.
func Equal(t testing.TB, got proto.Message, format string, args ...any) {
	t.Helper()
	if want := parse(t, got, format, args); !proto.Equal(got, want) {
		t.Errorf("got  %v\nwant %v", got, want)
	}
}

// Has is like Equal, but compares only the fields that are set in the expected message. Lists must have the same length.
func Has(t testing.TB, got proto.Message, format string, args ...any) {
	t.Helper()
	if want := parse(t, got, format, args); !contains(got.ProtoReflect(), want.ProtoReflect()) {
		t.Errorf("got           %v\nwant at least %v", got, want)
	}
}

func parse(t testing.TB, like proto.Message, format string, args []any) proto.Message {
	t.Helper()
	m := like.ProtoReflect().Type().New().Interface()
	if err := prototext.Unmarshal(fmt.Appendf(nil, format, args...), m); err != nil {
		t.Fatalf("the expected %T: %v", like, err)
	}
	return m
}

func contains(got, want protoreflect.Message) bool {
	for field, value := range want.Range {
		have := got.Get(field)
		switch {
		case field.Message() == nil || field.IsMap():
			if !have.Equal(value) {
				return false
			}
		case field.IsList():
			if have.List().Len() != value.List().Len() {
				return false
			}
			for i := range value.List().Len() {
				if !contains(have.List().Get(i).Message(), value.List().Get(i).Message()) {
					return false
				}
			}
		case !got.Has(field) || !contains(have.Message(), value.Message()):
			return false
		}
	}
	return true
}
