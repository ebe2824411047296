package auth

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/honua-io/honua-gitops/api/admin"
	"github.com/honua-io/honua-gitops/api/auth"
	"github.com/honua-io/honua-gitops/api/client"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
	"github.com/honua-io/honua-gitops/internal/view"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// NewTokenCommand returns `honua token`.
func NewTokenCommand(s *cli.Session) *cobra.Command {
	return cli.NewGroup("token", "Create and revoke access tokens",
		newTokenCreateCommand(s), newTokenListCommand(s), newTokenRevokeCommand(s))
}

// These are the default and the longest lifetime of a token.
const (
	tokenLife    = 30 * day
	tokenLongest = 366 * day
)

func newTokenCreateCommand(s *cli.Session) *cobra.Command {
	var request pb.CreateTokenRequest
	var roles, environments []string
	var life time.Duration
	command := &cobra.Command{
		Use: "create", Short: "Create a token, and print it once", Args: cobra.NoArgs,
		Long: `Create an access token, and print it once. The cluster stores only its hash. The token acts as --identity, or as you.

The reader role can only read private layers. You can limit it to one service: reader@production/staff.
The backup role can only save backups.`,
		Example: "  honua token create --role approver --environment production --ttl 720h\n" +
			"  honua token create --identity ci --role deployer@staging --role viewer -o json",
		Annotations: cli.MarkChangesCluster(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			grants, err := readGrants(roles, environments)
			if err != nil {
				return err
			}
			if len(grants) == 0 {
				return errors.New("--role is required: reader, " + strings.Join(auth.RoleNames(), ", ") + " or backup")
			}
			if life <= 0 || life > tokenLongest {
				return fmt.Errorf("--ttl %s: more than 0 and at most %dh", life, int(tokenLongest.Hours()))
			}
			request.ExpiresAt = timestamppb.New(time.Now().Add(life))
			request.Grants = admin.Identity{Roles: grants}.Grants()
			return createToken(cmd.Context(), s, &request)
		},
	}
	command.Flags().StringVar(&request.Identity, "identity", "", "name under which the token acts (default you)")
	command.Flags().StringVar(&request.Description, "description", "", "what the token is for")
	command.Flags().DurationVar(&life, "ttl", tokenLife, "how long the token is valid")
	roleFlags(command, &roles, &environments)
	command.Flag("role").Usage = "reader, " + command.Flag("role").Usage
	return command
}

func createToken(ctx context.Context, s *cli.Session, request *pb.CreateTokenRequest) error {
	secret, err := auth.NewToken()
	if err != nil {
		return err
	}
	hash, err := auth.HashToken(secret)
	if err != nil {
		return err
	}
	request.Hash = hash[:]
	request.RequestId = client.NewRequestID(time.Now())
	answer, err := pb.NewTokenServiceClient(s).CreateToken(ctx, request)
	if err != nil {
		return err
	}
	shown := view.NewToken(answer.GetToken())
	shown.Secret = secret
	err = s.Print(shown, func(w io.Writer) error {
		_, err := fmt.Fprintf(w, "%s\n", secret)
		fmt.Fprintf(s.Err, "Token %s of %s, %s, expires %s. It is not shown again.\n", shown.ID, terminal.Sanitize(shown.Identity), grantText(shown.Roles), cli.UTC(shown.ExpiresAt))
		return err
	})
	if err != nil {
		return fmt.Errorf("token %s was created, but not printed: %w\n"+
			"Create another one, and revoke this one with: honua token revoke %[1]s", shown.ID, err)
	}
	return nil
}

func grantText(grants []view.Grant) string {
	texts := make([]string, len(grants))
	for i, g := range grants {
		texts[i] = g.Role + "@" + g.Environment
		if g.Service != "" {
			texts[i] += "/" + g.Service
		}
	}
	return strings.Join(texts, " ")
}

func newTokenListCommand(s *cli.Session) *cobra.Command {
	var read cli.ReadFlags
	command := &cobra.Command{
		Use: "list", Short: "List the tokens, without their secrets", Args: cobra.NoArgs,
		Example: "  honua token list\n  honua token list -o json",
		RunE: func(cmd *cobra.Command, _ []string) error {
			answer, err := pb.NewTokenServiceClient(s).ListTokens(cmd.Context(), &pb.ListTokensRequest{Consistency: read.Consistency()})
			if err != nil {
				return err
			}
			list := view.NewTokenList(answer)
			return s.Print(list, func(w io.Writer) error { return tokenTable(s, w, list.Tokens) })
		},
	}
	read.Register(command.Flags())
	return command
}

func tokenTable(s *cli.Session, w io.Writer, tokens []view.Token) error {
	const narrow = 5
	t := cli.NewTable(w, s.Columns(narrow, "ID", "IDENTITY", "ROLES", "EXPIRES", "DESCRIPTION", "CREATED", "BY")...)
	for _, token := range tokens {
		t.Row(s.Columns(narrow, token.ID, terminal.Sanitize(token.Identity), grantText(token.Roles), cli.UTC(token.ExpiresAt),
			s.Clip(token.Description, 60), cli.UTC(token.CreatedAt), terminal.Sanitize(token.CreatedBy))...)
	}
	return t.Flush()
}

// revokedView is the answer of `token revoke`.
type revokedView struct {
	ID           string `json:"id"`
	AppliedIndex uint64 `json:"appliedIndex"`
}

func newTokenRevokeCommand(s *cli.Session) *cobra.Command {
	var requestID, reason string
	command := &cobra.Command{
		Use: "revoke ID", Short: "Revoke a token on every node", Args: cobra.ExactArgs(1),
		Example: "  honua token revoke 4f1d2a9c0b7e8831 --reason 'left the team'",
		RunE: func(cmd *cobra.Command, args []string) error {
			write := cli.WriteFlags{RequestID: requestID}
			request := &pb.RevokeTokenRequest{RequestId: write.ID(), Id: args[0], Reason: reason}
			answer, err := pb.NewTokenServiceClient(s).RevokeToken(cmd.Context(), request)
			if err != nil {
				return err
			}
			shown := revokedView{ID: args[0], AppliedIndex: answer.GetAppliedIndex()}
			return s.Print(shown, func(w io.Writer) error {
				_, err := fmt.Fprintf(w, "Token %s is revoked at index %d\n", terminal.Sanitize(shown.ID), shown.AppliedIndex)
				return err
			})
		},
	}
	command.Flags().StringVar(&requestID, "request-id", "", "request id for retrying a change whose outcome was unknown")
	command.Flags().StringVar(&reason, "reason", "", "why, for the record")
	return command
}
