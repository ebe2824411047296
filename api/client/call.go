package client

import (
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/honua-io/honua-gitops/internal/network/connection"
)

// effect says when a call may be repeated.
type effect int

const (
	// reads may be repeated freely.
	reads effect = iota
	// keyed is for changes that may be repeated with the same request id.
	keyed
	// once is for changes that may be repeated only if it is certain that they were not executed.
	once
)

// call is one method with its argument.
type call struct {
	method    string
	message   any
	effect    effect
	requestID string
	// `repeated` is true if the caller chose the request id, and so may have sent the same request before.
	repeated bool
}

const requestIDField = protoreflect.Name("request_id")

// newCall classifies a call. It adds a request id to a copy of a change that can have one and does not.
func newCall(method string, message any, newID func() string) call {
	c := call{method: method, message: message, effect: once}
	if connection.ReadOnly(method) {
		c.effect = reads
		return c
	}
	m, ok := message.(proto.Message)
	if !ok {
		return c
	}
	field := m.ProtoReflect().Descriptor().Fields().ByName(requestIDField)
	if field == nil || field.Kind() != protoreflect.StringKind {
		return c
	}
	c.effect = keyed
	c.requestID = m.ProtoReflect().Get(field).String()
	c.repeated = c.requestID != ""
	if !c.repeated {
		c.requestID = newID()
		copied := proto.Clone(m)
		copied.ProtoReflect().Set(field, protoreflect.ValueOfString(c.requestID))
		c.message = copied
	}
	return c
}
