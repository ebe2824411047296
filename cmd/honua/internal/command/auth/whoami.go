package auth

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// NewWhoamiCommand returns `honua whoami`.
func NewWhoamiCommand(s *cli.Session) *cobra.Command {
	return &cobra.Command{
		Use: "whoami", Short: "Show your identity and roles", Example: "  honua whoami", Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			who, err := getIdentity(cmd.Context(), s)
			if err != nil {
				return err
			}
			return s.Print(who, who.print)
		},
	}
}

// identityView is the answer of `whoami` and `login`.
type identityView struct {
	Name           string   `json:"name"`
	Authentication string   `json:"authentication"`
	Roles          []string `json:"roles"`
	Groups         []string `json:"groups"`
	// UnmatchedGroups has the first few groups that the issuer sent, if none of them gives a role.
	UnmatchedGroups []string `json:"unmatchedGroups,omitempty"`
	Context         string   `json:"context"`
	Addresses       []string `json:"addresses"`
}

func getIdentity(ctx context.Context, s *cli.Session) (who identityView, err error) {
	target, err := s.Target()
	if err != nil {
		return who, err
	}
	answer, err := pb.NewIdentityServiceClient(s).GetIdentity(ctx, &pb.GetIdentityRequest{})
	who = identityView{
		Name: answer.GetName(), Authentication: answer.GetAuthentication(), Context: target.Context, Addresses: target.Addresses,
		Roles: append([]string{}, answer.GetRoles()...), Groups: append([]string{}, answer.GetGroups()...),
		UnmatchedGroups: answer.GetUnmatchedGroups(),
	}
	return who, err
}

func (v identityView) print(w io.Writer) error {
	_, err := fmt.Fprintf(w, "Name:     %s (authentication: %s)\nRoles:    %s\nContext:  %s (%s)\n",
		terminal.Sanitize(cmp.Or(v.Name, "anonymous")), terminal.Sanitize(v.Authentication), terminal.Sanitize(cmp.Or(strings.Join(v.Roles, ", "), "none; an administrator can give you one")),
		cmp.Or(v.Context, "none"), strings.Join(v.Addresses, ","))
	if err == nil && len(v.UnmatchedGroups) > 0 {
		_, err = fmt.Fprintf(w, "Groups:   none has a role in Auth.Oidc.Groups; the issuer sent groups such as %q\n", v.UnmatchedGroups)
	}
	return err
}
