package author

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/internal/change/policy"
	"github.com/honua-io/honua-gitops/internal/config"
	"github.com/honua-io/honua-gitops/internal/parser"
)

// schemas returns the JSON Schemas of the files that people write. They come from the same tables that the program uses
// to read the files.
func schemas() map[string]func() parser.Schema {
	return map[string]func() parser.Schema{
		"metadata":    parser.MetadataSchema,
		"datasources": parser.DataSourcesSchema,
		"policy":      policy.Schema,
		"appsettings": settingsSchema,
	}
}

// settingsSchema describes both kinds of appsettings.json: that of a node, and that of an environment in the
// repository.
func settingsSchema() parser.Schema {
	whole := config.Schema()
	maps.Copy(whole["properties"].(map[string]any), parser.SettingsSchema()["properties"].(parser.Schema))
	return whole
}

// NewSchemaCommand returns `honua schema`.
func NewSchemaCommand(s *cli.Session) *cobra.Command {
	names := slices.Sorted(maps.Keys(schemas()))
	return &cobra.Command{
		Use:   "schema " + strings.Join(names, "|"),
		Short: "Print the JSON Schema of a file, for editors",
		Long: `Print the JSON Schema of a configuration file, for completion and validation in editors: metadata and datasources for
an environment's files, policy for .gitops/deployment-policy.yaml, and appsettings for the settings of a node or an
environment. A schema cannot express every rule; honua validate checks them all.`,
		Example:   "  honua schema metadata > metadata.schema.json",
		Args:      cobra.MatchAll(cobra.ExactArgs(1), cobra.OnlyValidArgs),
		ValidArgs: names,
		RunE: func(_ *cobra.Command, args []string) error {
			schema := schemas()[args[0]]()
			schema["$schema"] = parser.SchemaDraft
			schema["title"] = fmt.Sprintf("Honua GitOps: %s", args[0])
			return cli.WriteJSON(s.Out, schema)
		},
	}
}
