package layeredit

import (
	"strings"
	"testing"
)

func TestChoiceOfIDs(t *testing.T) {
	t.Parallel()
	for _, test := range []struct{ file, rows, want string }{
		{"wards", "AREA_SFT,WARD|26600173,1|28781293,2", "WARD"},
		{"stops", "stop_name,district_code,zone_id,stopId|Mill,M1,7,1|Church,C2,9,2", "stopId"},
		{"stops", "id,stop_code|1,M1|2,C2", "stop_code"},
		{"trees", "OBJECTID,ref|5,M1|9,C2", "ref"},
		{"trees", "OBJECTID,height|5,12|9,14", "OBJECTID"},
		{"trees", "u|0b9e6e5c-7c55-4c0e-8a0c-0d5d0a8f2d11|1b9e6e5c-7c55-4c0e-8a0c-0d5d0a8f2d11", "u"},
		{"parks", "park,visitors,description,no_of_trees|Mill,1200,Old,4|Lake,900,New,7", ""},
		{"prices", "price|12|14", ""},
		{"clinics", "phone_number,email_id|5550101,a|5550102,b", ""},
		{"clinics", "id|a@example.org|b@example.org", ""},
		{"clinics", "ref,key|555-0101,+49 351 1234|555-0102,+49 351 1235", ""},
		{"clinics", "ref|next to the mill|behind the church", ""},
		{"clinics", "id,code|7,|7,b", ""},
	} {
		rows := strings.Split(test.rows, "|")
		content := rows[0] + ",lat,lon\n" + strings.Join(rows[1:], ",48.1,11.5\n") + ",48.1,11.5\n"
		got := newRepository(t).add(test.file+".csv", content, Options{})
		if got.IDColumn != test.want {
			t.Errorf("%s: the id is %q", test.rows, got.IDColumn)
		}
	}
}
