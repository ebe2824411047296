package author

import "strings"

// repeatedString is a string flag that can be repeated. The help keeps showing its released type.
type repeatedString []string

func (r *repeatedString) Set(value string) error {
	*r = append(*r, value)
	return nil
}

func (r *repeatedString) String() string { return strings.Join(*r, ", ") }

func (*repeatedString) Type() string { return "string" }
