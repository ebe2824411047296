package model

import (
	"encoding/json"
	"strings"
	"testing"
)

func TestRiskLevelsParseAndPrintByName(t *testing.T) {
	for i, name := range RiskLevels() {
		risk, err := ParseRisk(strings.ToLower(name))
		if err != nil || int(risk) != i+1 || risk.String() != name {
			t.Errorf("ParseRisk(%q) = %v, %v", name, risk, err)
		}
	}
	if _, err := ParseRisk("Severe"); err == nil {
		t.Error("Severe is no risk level")
	}
	if _, err := json.Marshal(Risk(0)); err == nil {
		t.Error("the zero value is no risk level")
	}
}
