package filediff

import (
	"fmt"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/datachange"
	"github.com/honua-io/honua-gitops/internal/model"
)

// spellSigns checks the codes of Options.Expected, and returns them in lower case.
func spellSigns(codes []string) (spelled []string, err error) {
	for _, code := range codes {
		known := model.Spelled(strings.TrimSpace(code), model.SignCodes())
		if known == "" {
			return nil, fmt.Errorf("--expect: %q is no sign; the codes are %s", code, strings.Join(model.SignCodes(), ", "))
		}
		spelled = append(spelled, known)
	}
	return spelled, nil
}

// allSigns returns the signs of the files and folders.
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

// accept marks the signs with some codes as expected.
func (r *Report) accept(codes []string) {
	for _, sign := range r.allSigns() {
		if model.ExpectsSign(codes, sign.Code) {
			sign.Status = datachange.SignExpected
		}
	}
}

// HasSigns reports whether any file shows a sign of a broken export that is not expected.
func (r *Report) HasSigns() bool {
	return slices.ContainsFunc(r.allSigns(), func(sign *datachange.Sign) bool { return sign.Status != datachange.SignExpected })
}

// signCode returns the code of a sign for people.
func signCode(sign datachange.Sign) string {
	if sign.Status == datachange.SignExpected {
		return sign.Code + ", expected"
	}
	return sign.Code
}
