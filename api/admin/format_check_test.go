package admin

import (
	"context"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// The node's store lacks the entry that enabled the format, until a linearizable read waits for it.
func TestNodeThatIsCatchingUpRefusesNothingForItsFormat(t *testing.T) {
	settings := someSettings()
	settings.Directory = "gis"
	token := &pb.CreateTokenRequest{
		Hash: make([]byte, 32), Identity: "ann", Grants: []*pb.Grant{{Role: pb.Role_ROLE_READER}},
		ExpiresAt: timestamppb.New(epoch.Add(time.Hour)),
	}
	for name, call := range map[string]func(*api) error{
		"a reader's token": func(a *api) error {
			_, err := pb.NewTokenServiceClient(a.conn).CreateToken(t.Context(), token)
			return err
		},
		"a forced resume": func(a *api) error {
			a.node.Call(&pb.Payload{Command: &pb.Payload_Pause{Pause: &pb.PauseCommand{All: true, Reason: "work"}}})
			_, err := a.environments.ResumeEnvironment(t.Context(), &pb.ResumeEnvironmentRequest{All: true, Force: true})
			return err
		},
		"settings": func(a *api) error {
			_, err := pb.NewSettingsServiceClient(a.conn).ApplySettings(t.Context(), &pb.ApplySettingsRequest{Settings: settings})
			return err
		},
	} {
		reader := &catchingUp{}
		a := serve(t, func(c *Config) { c.Reader = reader })
		reader.node = a.node
		if err := call(a); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

type catchingUp struct{ node *oneNode }

func (c *catchingUp) Linearize(ctx context.Context) (*fsm.State, error) {
	if !c.node.Store().State().FormatEnabled(fsm.FormatVersion) {
		c.node.Raise(fsm.FormatVersion)
	}
	return c.node.Linearize(ctx)
}
