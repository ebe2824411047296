package connection

import (
	"fmt"

	"github.com/honua-io/honua-gitops/internal/syntax/lazyregexp"
)

var contextNamePattern = lazyregexp.New(`^[\pL\pN\[][\pL\pN._:@\]-]*$`)

// CheckContextName fails for a name that a context cannot have.
func CheckContextName(name string) error {
	if !contextNamePattern().MatchString(name) {
		return fmt.Errorf("%q cannot name a context: use letters, digits, '.', '_' and '-'", name)
	}
	return nil
}
