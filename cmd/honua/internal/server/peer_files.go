package server

import (
	"context"
	"sync"
	"time"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

const (
	// peerFilesAge is how long the answers serve, so that one search for drift asks once for all environments.
	peerFilesAge     = 5 * time.Second
	peerFilesTimeout = time.Second
)

// peerFiles asks the other members for the hashes of the files in their data directories.
type peerFiles struct {
	server *Server

	mu      sync.Mutex
	asked   time.Time
	answers map[string]map[string]string
}

// get returns the hashes by node and path. A member that does not answer has none.
func (p *peerFiles) get(ctx context.Context) map[string]map[string]string {
	p.mu.Lock()
	defer p.mu.Unlock()
	if time.Since(p.asked) < peerFilesAge {
		return p.answers
	}
	ctx, cancel := context.WithTimeout(ctx, peerFilesTimeout)
	defer cancel()
	status := p.server.cluster.Status()
	files := make([]map[string]string, len(status.Servers))
	var asking sync.WaitGroup
	for i, member := range status.Servers {
		if member.ID != status.NodeID {
			asking.Go(func() { files[i] = p.ask(ctx, member.ID) })
		}
	}
	asking.Wait()
	p.asked = time.Now()
	p.answers = map[string]map[string]string{}
	for i, member := range status.Servers {
		if member.ID != status.NodeID {
			p.answers[member.ID] = files[i]
		}
	}
	return p.answers
}

func (p *peerFiles) ask(ctx context.Context, id string) map[string]string {
	conn, err := p.server.cluster.Conn(id)
	if err != nil {
		return nil
	}
	answer, err := pb.NewNodeServiceClient(conn).GetNodeStatus(ctx, &pb.GetNodeStatusRequest{SettingsDigest: p.server.sharedSettings().digest, IncludeLayerFiles: true})
	if err != nil {
		return nil
	}
	return answer.GetLayerFiles()
}
