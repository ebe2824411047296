//go:build slow

package security

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/dynamicpb"

	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// outcome is how a request has ended.
type outcome struct {
	// request has the method or route, and the body. text has everything that came back.
	request, text     string
	changes, overGRPC bool
	succeeded, waited bool
	code              codes.Code
}

// find returns one of the texts that the response has, and the request does not.
func (o outcome) find(texts []string) string {
	for _, text := range texts {
		if strings.Contains(o.text, text) && !strings.Contains(o.request, text) {
			return text
		}
	}
	return ""
}

// quietTime is how long no request must end before the others count as waiting.
const quietTime = 250 * time.Millisecond

// sendAll sends a request for each route and method at once. It calls release when only waiting requests are left, and
// returns when all have ended. A watch ends because its token is revoked.
func (r *replay) sendAll(n *harness.Node, token string, release func()) (outcomes []outcome) {
	client := newNodeClient(r.t, r.Cluster, n)
	defer client.web.CloseIdleConnections()
	defer client.conn.Close()
	ctx, cancel := context.WithTimeout(r.t.Context(), harness.DeployWithin)
	defer cancel()
	var running sync.WaitGroup
	var released atomic.Bool
	sent := 0
	ended := make(chan outcome)
	end := func(o outcome) {
		o.waited = released.Load()
		ended <- o
	}
	send := func(line, body string, changes bool) {
		sent++
		running.Go(func() {
			o := outcome{request: line + " " + body, changes: changes}
			defer func() { end(o) }()
			response, err := client.send(ctx, token, line, body)
			if err != nil {
				r.t.Errorf("%s: %v", line, err)
				return
			}
			o.succeeded = response.StatusCode < http.StatusBadRequest
			o.text = readResponse(response)
		})
	}
	call := func(method protoreflect.MethodDescriptor, changes bool) {
		for _, request := range r.requestsFor(method) {
			body := protojson.MarshalOptions{}.Format(request)
			send(consoleRequest(method), body, changes)
			sent++
			running.Go(func() {
				text, err := client.call(ctx, token, method, request)
				end(outcome{
					request: fmt.Sprint(method.FullName(), " ", body), text: text, changes: changes, overGRPC: true,
					succeeded: err == nil, code: status.Code(err),
				})
			})
		}
	}

	fill := strings.NewReplacer("{env}", development, "{layer}", "people", "{deployment}", r.draft)
	for _, template := range everyRequest(r.t) {
		body := ""
		if template == "POST /ui/api/session" {
			body = fmt.Sprintf(`{"token":%q}`, token)
		}
		send(fill.Replace(template), body, false)
	}
	reading, changing := everyMethod(r.t)
	for _, method := range slices.Concat(reading, changing) {
		call(method, slices.Contains(changing, method))
	}

	for quiet := false; !quiet && len(outcomes) < sent; {
		select {
		case o := <-ended:
			outcomes = append(outcomes, o)
		case <-time.After(quietTime):
			quiet = len(outcomes) >= sent/4 // on a busy machine, the first responses take longer than that
		}
	}
	released.Store(true)
	release()
	for len(outcomes) < sent {
		outcomes = append(outcomes, wait.Receive(r.t, ended))
	}
	wait.Done(r.t, running.Wait)
	if ctx.Err() != nil {
		r.t.Error("a request with a revoked token did not end")
	}
	return outcomes
}

// requestsFor returns valid requests for a method, one for each consistency that it offers.
func (r *replay) requestsFor(method protoreflect.MethodDescriptor) (requests []proto.Message) {
	digest := strings.Repeat("a", 64)
	common := fmt.Sprintf(`{"environment":%[1]q,"name":%[1]q,"id":%q,"commit":%q,"reason":"a test","layer":"people"}`, development, r.draft, r.commit)
	special := map[protoreflect.Name]string{
		"AddServer":          fmt.Sprintf(`{"address":%q}`, r.node.GRPC),
		"RemoveServer":       fmt.Sprintf(`{"id":%q}`, r.node.ID),
		"TransferLeadership": `{}`,
		"ChangeGossipKey":    `{"operation":"GOSSIP_KEY_OPERATION_INSTALL","key":"` + strings.Repeat("A", 32) + `"}`,
		"RestoreSnapshot":    fmt.Sprintf(`{"header":{"digest":%q,"size":1,"reason":"a test"}}`, digest),
		"RemoveDataFile":     fmt.Sprintf(`{"sha256":%q,"reason":"a test"}`, digest),
		"TestNotification":   `{"name":"hook"}`,
		"OpenDataSource":     fmt.Sprintf(`{"id":%q,"dataSource":"staff"}`, r.draft),
		"ImportEnvironment":  fmt.Sprintf(`{"environment":%q,"source":"a test","sourceDigest":%q}`, development, digest),
		"RollbackDeployment": fmt.Sprintf(`{"environment":%q,"reason":"a test"}`, development),
		"RevokeToken":        `{"id":"0123456789abcdef","reason":"a test"}`,
		"CreateToken": fmt.Sprintf(`{"hash":"%s=","identity":"another","grants":[{"role":"ROLE_ADMIN"}],"expiresAt":%q}`,
			strings.Repeat("A", 43), time.Now().Add(48*time.Hour).UTC().Format(time.DateOnly)+"T00:00:00Z"),
	}
	text, isSpecial := special[method.Name()]
	if !isSpecial {
		text = common
	}
	request := dynamicpb.NewMessage(method.Input())
	r.must(protojson.UnmarshalOptions{DiscardUnknown: !isSpecial}.Unmarshal([]byte(text), request))
	field := method.Input().Fields().ByName("consistency")
	if field == nil {
		return []proto.Message{request}
	}
	for i := range field.Enum().Values().Len() {
		request.Set(field, protoreflect.ValueOfEnum(field.Enum().Values().Get(i).Number()))
		requests = append(requests, proto.Clone(request))
	}
	return requests
}
