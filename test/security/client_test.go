package security

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/dynamicpb"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// nodeClient calls any method and route of one node, without a client certificate. An empty token is not sent.
type nodeClient struct {
	node *harness.Node
	web  *http.Client
	conn *grpc.ClientConn
}

func newNodeClient(t *testing.T, c *harness.Cluster, n *harness.Node) *nodeClient {
	t.Helper()
	conn, err := grpc.NewClient(n.GRPC, grpc.WithTransportCredentials(credentials.NewTLS(c.TLS(harness.Credentials{}))))
	if err != nil {
		t.Fatal(err)
	}
	web := &http.Client{Transport: &http.Transport{TLSClientConfig: c.TLS(harness.Credentials{}), MaxIdleConnsPerHost: 64}}
	t.Cleanup(web.CloseIdleConnections)
	t.Cleanup(func() { conn.Close() })
	return &nodeClient{node: n, web: web, conn: conn}
}

// call returns all responses and the error as text, and the error.
func (c *nodeClient) call(ctx context.Context, token string, method protoreflect.MethodDescriptor, request proto.Message) (string, error) {
	if token != "" {
		ctx = metadata.AppendToOutgoingContext(ctx, "authorization", "Bearer "+token)
	}
	name := fmt.Sprintf("/%s/%s", method.Parent().FullName(), method.Name())
	stream, err := c.conn.NewStream(ctx, &grpc.StreamDesc{ServerStreams: true}, name)
	if err == nil {
		err = stream.SendMsg(request)
	}
	var text strings.Builder
	for err == nil {
		response := dynamicpb.NewMessage(method.Output())
		err = stream.RecvMsg(response)
		fmt.Fprintln(&text, response, err)
	}
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return text.String(), err
}

// send sends a request such as "GET /ogc".
func (c *nodeClient) send(ctx context.Context, token, line, body string) (*http.Response, error) {
	method, path, _ := strings.Cut(line, " ")
	request, err := http.NewRequestWithContext(ctx, method, "https://"+c.node.HTTP+path, strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	if token != "" {
		request.Header.Set("Authorization", "Bearer "+token)
	}
	return c.web.Do(request)
}

// readResponse returns the headers and the body as text, and closes the body.
func readResponse(response *http.Response) string {
	defer response.Body.Close()
	content, _ := io.ReadAll(response.Body) // a watch ends with an error
	return fmt.Sprint(response.Header, string(content))
}

// consoleRequest returns the request by which the console calls a method.
func consoleRequest(method protoreflect.MethodDescriptor) string {
	return fmt.Sprintf("POST /ui/api/%s/%s", method.Parent().Name(), method.Name())
}
