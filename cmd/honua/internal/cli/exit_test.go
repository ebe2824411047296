package cli

import (
	"context"
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"strings"
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/honua-io/honua-gitops/api/client"
)

func TestExitCodes(t *testing.T) {
	answered := func(code codes.Code) error {
		return &client.Error{Reason: client.ErrRefused, Cause: status.Error(code, "no")}
	}
	tests := []struct {
		err  error
		want int
	}{
		{nil, ExitDone},
		{errors.New("anything"), ExitError},
		{ErrReported, ExitError},
		{ErrPending, ExitPending},
		{fmt.Errorf("%w after 5m", ErrTimeout), ExitTimeout},
		{context.DeadlineExceeded, ExitTimeout},
		{context.Canceled, ExitError},
		{&client.Error{Reason: client.ErrTimeout}, ExitTimeout},
		{&client.Error{Reason: client.ErrNoLeader, Cause: status.Error(codes.Unavailable, "no quorum")}, ExitNoLeader},
		{&client.Error{Reason: client.ErrUnreachable}, ExitError},
		{&client.Error{Reason: client.ErrCanceled}, ExitError},
		{&client.Error{Reason: client.ErrGap, Cause: status.Error(codes.OutOfRange, "gone")}, ExitError},
		{&client.Error{Reason: client.ErrFailed, Cause: status.Error(codes.Internal, "bug")}, ExitError},
		{&client.Error{Reason: client.ErrTimeout, Outcome: client.Unknown}, ExitUnknown},
		{&client.Error{Reason: client.ErrNoLeader, Outcome: client.Unknown}, ExitUnknown},
		{&client.Error{Reason: client.ErrCanceled, Outcome: client.Unknown}, ExitUnknown},
		{&client.Error{Reason: client.ErrUndecided, Cause: status.Error(codes.InvalidArgument, "too old"), Outcome: client.Unknown}, ExitUnknown},
		{fmt.Errorf("wrapped: %w", answered(codes.PermissionDenied)), ExitDenied},
		{answered(codes.Unauthenticated), ExitDenied},
		{answered(codes.FailedPrecondition), ExitError},
		{answered(codes.NotFound), ExitError},
		{answered(codes.InvalidArgument), ExitError},
		{fmt.Errorf("%w: an address", client.ErrConfig), ExitError},
	}
	for _, test := range tests {
		if got := ExitCode(test.err); got != test.want {
			t.Errorf("%v: %d, not %d", test.err, got, test.want)
		}
	}
}

// Every error variable of the client has an exit code.
func TestExitTableIsTotal(t *testing.T) {
	rows := map[string]bool{"ErrRefused": true}
	names := map[error]string{
		client.ErrNoLeader: "ErrNoLeader", client.ErrTimeout: "ErrTimeout", client.ErrUnreachable: "ErrUnreachable",
		client.ErrCanceled: "ErrCanceled", client.ErrFailed: "ErrFailed", client.ErrTrust: "ErrTrust", client.ErrGap: "ErrGap", client.ErrConfig: "ErrConfig",
		client.ErrUndecided: "ErrUndecided", client.ErrClosed: "ErrClosed",
	}
	for _, row := range exitRows() {
		rows[names[row.err]] = true
	}
	for _, file := range []string{"errors.go", "config.go"} {
		parsed, err := parser.ParseFile(token.NewFileSet(), "../../../../api/client/"+file, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range sentinels(parsed) {
			if !rows[name] {
				t.Errorf("client.%s has no exit code", name)
			}
		}
	}
	for code := codes.OK; code <= codes.Unauthenticated; code++ {
		if got := refusalCode(code); got < ExitDone || got > ExitUnknown || (got == ExitDone) != (code == codes.OK) {
			t.Errorf("%v: %d", code, got)
		}
	}
}

func sentinels(file *ast.File) []string {
	var names []string
	for _, declaration := range file.Decls {
		group, ok := declaration.(*ast.GenDecl)
		if !ok || group.Tok != token.VAR {
			continue
		}
		for _, spec := range group.Specs {
			for _, name := range spec.(*ast.ValueSpec).Names {
				if strings.HasPrefix(name.Name, "Err") {
					names = append(names, name.Name)
				}
			}
		}
	}
	return names
}
