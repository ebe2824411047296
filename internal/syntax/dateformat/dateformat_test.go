package dateformat

import (
	"testing"
	"time"
)

func TestLayoutReadsDates(t *testing.T) {
	for _, test := range [][3]string{
		{"DD/MM/YYYY", "14/03/2021", "2021-03-14 00:00:00"},
		{"MM/DD/YYYY", "3/4/2021", "2021-03-04 00:00:00"},
		{"YYYY/M/D H:mm", "2024/4/1 4:51", "2024-04-01 04:51:00"},
		{"M/D/YYYY h:mm:ss A", "12/1/2030 7:05:09 PM", "2030-12-01 19:05:09"},
		{"DDMMYYYY", "01122030", "2030-12-01 00:00:00"},
		{"YYYYMMDDHHmm", "203001021504", "2030-01-02 15:04:00"},
		{"YYYY年M月D日", "2024年4月1日", "2024-04-01 00:00:00"},
	} {
		layout, err := Layout(test[0])
		at, parseErr := time.Parse(layout, test[1])
		if got := at.Format(time.DateTime); err != nil || got != test[2] {
			t.Errorf("%s as %s: got %s, %v, %v", test[1], test[0], got, err, parseErr)
		}
	}
}

func TestLayoutRefusesFormatsThatNeedAGuess(t *testing.T) {
	for _, format := range []string{"", "DD/MM/YY", "DD/mm/YYYY", "MM/YYYY", "DD/MM/YYYY hh:mm", "DD/MM/YYYY HH:MM", "%d/%m/%Y"} {
		if layout, err := Layout(format); err == nil {
			t.Errorf("%q is accepted as %q", format, layout)
		}
	}
}
