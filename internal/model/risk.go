package model

import (
	"errors"
	"fmt"
	"strings"

	"github.com/honua-io/honua-gitops/internal/syntax/excerpt"
)

// ErrUnknownRisk is wrapped by the errors of texts that are no risk level.
var ErrUnknownRisk = errors.New("unknown risk level")

// Risk is the level of risk of a change. Levels are ordered, and the zero value is none.
type Risk int

// The levels of risk. plans.Rules assigns a level to each kind of change.
const (
	RiskLow Risk = iota + 1
	RiskMedium
	RiskHigh
	RiskCritical
)

// RiskLevels returns the names of the levels, the lowest first.
func RiskLevels() []string { return []string{"Low", "Medium", "High", "Critical"} }

// ParseRisk reads the name of a level, in any case.
func ParseRisk(text string) (Risk, error) {
	for i, name := range RiskLevels() {
		if strings.EqualFold(text, name) {
			return Risk(i + 1), nil
		}
	}
	return 0, fmt.Errorf("%w %s (known: %s)", ErrUnknownRisk, excerpt.Quote(text), strings.Join(RiskLevels(), ", "))
}

// String returns the name of the level.
func (r Risk) String() string {
	if r < RiskLow || r > RiskCritical {
		return fmt.Sprintf("Risk(%d)", int(r))
	}
	return RiskLevels()[r-1]
}

// MarshalText writes the name of the level; the zero value has none.
func (r Risk) MarshalText() ([]byte, error) {
	if r < RiskLow || r > RiskCritical {
		return nil, fmt.Errorf("%w %d", ErrUnknownRisk, int(r))
	}
	return []byte(r.String()), nil
}

// UnmarshalText reads the name of a level.
func (r *Risk) UnmarshalText(text []byte) error {
	level, err := ParseRisk(string(text))
	*r = level
	return err
}
