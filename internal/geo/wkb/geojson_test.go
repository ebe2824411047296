package wkb

import (
	"fmt"
	"strconv"
	"testing"
)

func TestEveryGroupOfDecimals(t *testing.T) {
	for group := range 10_000 {
		for _, text := range []string{fmt.Sprintf("-179.%d%04d%04d", group%10, group, 9999-group), fmt.Sprintf("7.0%04d", group)} {
			value, _ := strconv.ParseFloat(text, 64)
			if got := string(AppendNumber(nil, value)); got != strconv.FormatFloat(value, 'f', -1, 64) {
				t.Fatalf("%s is written as %s", text, got)
			}
		}
	}
}
