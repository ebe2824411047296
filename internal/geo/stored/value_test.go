package stored

import (
	"math"
	"testing"
)

func TestNumbersThatAreDays(t *testing.T) {
	for number, want := range map[int64]bool{
		20200131: true, 1000_01_01: true, 9999_12_31: true, 999_12_31: false, 10000_01_01: false, 2020_00_31: false, 2020_13_01: false, 2020_01_00: false, 2020_01_32: false,
	} {
		if isWrittenDay(number) != want {
			t.Errorf("%d is a day: %t", number, !want)
		}
	}
	if got := Value("number", math.Inf(1)); got != nil {
		t.Errorf("infinity is shown as %v", got)
	}
}
