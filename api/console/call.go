package console

import (
	"context"
	"errors"
	"io"
	"net/http"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"github.com/honua-io/honua-gitops/api/admin"
)

const (
	apiPackage = "honua.gitops.v1."
	// maxRequest bounds the body of a call, bytes.
	maxRequest = 1 << 20
)

// requestIDHeader is the response header with the request id of a change.
const requestIDHeader = "Honua-Request-Id"

// call passes a request in protojson to a method of the admin services.
func (h *Handler) call(w http.ResponseWriter, r *http.Request) {
	method := findMethod(r.PathValue("service"), r.PathValue("method"))
	switch {
	case method == nil:
		unknownPath(w, r)
		return
	case method.IsStreamingClient() || method.IsStreamingServer():
		fail(w, http.StatusNotFound, string(method.Name())+" streams, so it is available only over gRPC.")
		return
	case r.Method != http.MethodPost:
		w.Header().Set("Allow", http.MethodPost)
		fail(w, http.StatusMethodNotAllowed, "Call this method with POST, and send its request as JSON.")
		return
	}
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxRequest))
	if err != nil {
		if _, ok := errors.AsType[*http.MaxBytesError](err); ok {
			fail(w, http.StatusRequestEntityTooLarge, "The request is larger than 1 MiB.")
		}
		return
	}
	request, response, err := messages(method)
	if err != nil {
		unknownPath(w, r)
		return
	}
	if len(body) > 0 {
		if err := protojson.Unmarshal(body, request); err != nil {
			fail(w, http.StatusBadRequest, "The request is not a valid "+string(method.Input().Name())+": "+err.Error())
			return
		}
	}
	var header metadata.MD
	err = h.config.Conn.Invoke(h.caller(r).Context(r.Context()), fullName(method), request, response, grpc.Header(&header))
	if ids := header.Get(admin.RequestIDHeader); len(ids) > 0 {
		w.Header().Set(requestIDHeader, ids[0])
	}
	if err != nil {
		h.refuse(w, r, err)
		return
	}
	h.send(w, response)
}

// unknownPath responds to a path of the API that does not exist.
func unknownPath(w http.ResponseWriter, _ *http.Request) {
	fail(w, http.StatusNotFound, "There is no such method. GET /ui/api/openapi.json lists the methods.")
}

// findMethod returns a method of a public service, or nil.
func findMethod(service, method string) protoreflect.MethodDescriptor {
	if !admin.IsPublicService(apiPackage + service) {
		return nil
	}
	found, err := protoregistry.GlobalFiles.FindDescriptorByName(protoreflect.FullName(apiPackage + service))
	if err != nil {
		return nil
	}
	described, ok := found.(protoreflect.ServiceDescriptor)
	if !ok {
		return nil
	}
	return described.Methods().ByName(protoreflect.Name(method))
}

func messages(method protoreflect.MethodDescriptor) (request, response proto.Message, err error) {
	in, err := protoregistry.GlobalTypes.FindMessageByName(method.Input().FullName())
	if err != nil {
		return nil, nil, err
	}
	out, err := protoregistry.GlobalTypes.FindMessageByName(method.Output().FullName())
	if err != nil {
		return nil, nil, err
	}
	return in.New().Interface(), out.New().Interface(), nil
}

func fullName(method protoreflect.MethodDescriptor) string {
	return "/" + string(method.Parent().FullName()) + "/" + string(method.Name())
}

func (h *Handler) send(w http.ResponseWriter, message proto.Message) {
	body, err := protojson.Marshal(message)
	if err != nil {
		h.config.Logger.Error("an answer cannot be written as JSON", "error", err)
		fail(w, http.StatusInternalServerError, "The answer could not be made.")
		return
	}
	answerRaw(w, http.StatusOK, body)
}

// refuse answers with a call's error: its status as google.rpc.Status in protojson, with all details.
func (h *Handler) refuse(w http.ResponseWriter, r *http.Request, err error) {
	if errors.Is(r.Context().Err(), context.Canceled) {
		return // the browser has closed the connection
	}
	refused := status.Convert(err)
	body, encodeErr := protojson.Marshal(refused.Proto())
	if encodeErr != nil {
		fail(w, httpStatus(refused.Code()), refused.Message())
		return
	}
	answerRaw(w, httpStatus(refused.Code()), body)
}

// httpStatus returns the HTTP status that is closest in meaning to a gRPC code.
func httpStatus(code codes.Code) int {
	switch code {
	case codes.OK:
		return http.StatusOK
	case codes.InvalidArgument, codes.OutOfRange:
		return http.StatusBadRequest
	case codes.Unauthenticated:
		return http.StatusUnauthorized
	case codes.PermissionDenied:
		return http.StatusForbidden
	case codes.NotFound:
		return http.StatusNotFound
	case codes.AlreadyExists, codes.Aborted, codes.FailedPrecondition:
		return http.StatusConflict
	case codes.ResourceExhausted:
		return http.StatusTooManyRequests
	case codes.Unimplemented:
		return http.StatusNotImplemented
	case codes.Unavailable:
		return http.StatusServiceUnavailable
	case codes.DeadlineExceeded:
		return http.StatusGatewayTimeout
	}
	return http.StatusInternalServerError
}
