package connection

import (
	"fmt"
	"regexp"
)

var contextNamePattern = regexp.MustCompile(`^[\pL\pN\[][\pL\pN._:@\]-]*$`)

// CheckContextName fails for a name that a context cannot have.
func CheckContextName(name string) error {
	if !contextNamePattern.MatchString(name) {
		return fmt.Errorf("%q cannot name a context: use letters, digits, '.', '_' and '-'", name)
	}
	return nil
}
