package filediff

import (
	"fmt"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/datachange"
)

// spellSigns validates the codes in Options.Expected, each of which must name a sign of a broken export. It returns them
// in their canonical spelling.
func spellSigns(codes []string) (spelled []string, err error) {
	for _, code := range codes {
		if column, isContact := model.ContactColumn(code); isContact && column != "" {
			spelled = append(spelled, model.ContactEntry(column))
			continue
		}
		known := model.Spelled(strings.TrimSpace(code), model.SignCodes())
		if known == "" {
			return nil, fmt.Errorf("--expect: %q is no sign; the codes are %s", code, strings.Join(model.SignCodes(), ", "))
		}
		spelled = append(spelled, known)
	}
	return spelled, nil
}

// allSigns returns the signs of a broken export from all files and folders of the report.
func (r *Report) allSigns() (signs []*datachange.Sign) {
	add := func(list []datachange.Sign) {
		for i := range list {
			signs = append(signs, &list[i])
		}
	}
	for _, f := range r.Files {
		add(f.signs())
	}
	for _, folder := range r.Folders {
		add(folder.Signs)
	}
	return signs
}

// accept marks every sign whose code is in `codes` as expected.
func (r *Report) accept(codes []string) {
	for _, sign := range r.allSigns() {
		if model.ExpectsSign(codes, sign.Code) || slices.Contains(codes, sign.Entry()) {
			sign.Status = datachange.SignExpected
		}
	}
}

// HasSigns reports whether any file shows a sign of a broken export. It ignores the signs that the user accepted with
// --expect, and signs of contact details in a column, which are only warnings.
func (r *Report) HasSigns() bool {
	return slices.ContainsFunc(r.allSigns(), func(sign *datachange.Sign) bool { return isRaised(*sign) })
}

func isRaised(sign datachange.Sign) bool {
	return sign.Status != datachange.SignExpected && !sign.IsContactDetails()
}

// signCode returns the code of a sign for display, with a note if the sign is expected or only a warning.
func signCode(sign datachange.Sign) string {
	if sign.Status == datachange.SignExpected {
		return sign.Code + ", expected"
	}
	if !isRaised(sign) {
		return sign.Code + ", only a warning"
	}
	return sign.Code
}
