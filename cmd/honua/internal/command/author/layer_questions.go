package author

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/layeredit"
	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/syntax/shell"
)

// answeringCommand returns the command that the user has typed, for one file or layer, with a placeholder for each open question.
// It suggests no value, because a guess would be pasted unread.
func answeringCommand(cmd *cobra.Command, open *layeredit.QuestionsError, isUpdate bool) string {
	placeholders := map[string]string{"x": "X_COLUMN", "y": "Y_COLUMN", "wkt": "COLUMN", "srid": "EPSG_CODE", "hiddenRows": "PUBLISH_OR_SKIP"}
	var asked, answers []string
	for _, key := range open.Keys {
		flag := flagOf(key)
		asked = append(asked, flag)
		placeholder, found := placeholders[key]
		if !found {
			placeholder = strings.ToUpper(key)
		}
		answers = append(answers, "--"+flag, placeholder)
	}
	if slices.Contains(asked, "x") { // they replace it
		asked = append(asked, "wkt")
	}
	arguments := []string{open.Argument}
	if isUpdate {
		arguments = cmd.Flags().Args()
	}
	words := []string{cmd.CommandPath()}
	for _, argument := range arguments {
		words = append(words, reader.ShellPath(argument))
	}
	cmd.Flags().Visit(func(flag *pflag.Flag) {
		if !slices.Contains(asked, flag.Name) {
			words = append(words, typedWords(flag)...)
		}
	})
	return strings.Join(append(words, answers...), " ")
}

// flagOf returns the flag for a key of the configuration.
func flagOf(key string) string {
	for flag, own := range settingKeys() {
		if own == key {
			return flag
		}
	}
	return key
}

func typedWords(flag *pflag.Flag) (words []string) {
	name := "--" + flag.Name
	values := []string{flag.Value.String()}
	if list, ok := flag.Value.(pflag.SliceValue); ok {
		values = list.GetSlice()
	}
	for _, value := range values {
		switch {
		case flag.NoOptDefVal == "":
			words = append(words, name, shell.QuoteIfNeeded(value))
		case value == flag.NoOptDefVal:
			words = append(words, name)
		default:
			words = append(words, name+"="+shell.QuoteIfNeeded(value))
		}
	}
	return words
}
